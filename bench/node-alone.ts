/**
 * Measures how much of a request's CPU time is spent in Node and the kernel. Sends SET requests to
 * three servers in turn: a peer (redis-server by default), a stub that only reads and replies, and
 * Starling.
 *
 *   node dist/bench/node-alone.js [RUNS] [PROGRAM]
 *
 * Like Starling, the stub uses Node's internal socket API and writes at the end of each event loop
 * iteration. The stub inspects only the length of each read, so its CPU time is a lower bound for a
 * single-threaded server on Node.
 */
import { fileURLToPath } from 'node:url';
import { nodeNetwork } from '../src/node/network/network.ts';
import { findSocketInternals } from '../src/node/network/socket-internals.ts';
import { Failure } from '../src/platform/failure.ts';
import type { Connection } from '../src/platform/network.ts';
import { encode, firstOf } from './harness/commands.ts';
import { compareWith, moveToClientCore, peerVersion, Server } from './harness/server.ts';
import { median } from './harness/statistics.ts';
import { measureRun, warmUp } from './harness/throughput.ts';
import { workloads } from './harness/workloads.ts';

const rows = workloads
  .filter(({ name, pipeline }) => name === 'SET' && pipeline <= 16)
  .map((row) => ({ ...row, requests: 40_000 * Math.sqrt(row.pipeline) }));
const requestBytes = encode(firstOf(rows[0].command)).length;
const reply = '+OK\r\n';
const repliesMax = 16;
const dollar = 0x24;

const args = process.argv.slice(2);
if (args[0] === '--serve') serve(Number(args[args.indexOf('--port') + 1]));
else await compare(Number(args[0] ?? 7), args[1] ?? 'redis-server');

function serve(port: number): void {
  const network = nodeNetwork(findSocketInternals());
  const replies = Array.from({ length: repliesMax + 1 }, (_, n) => Buffer.from(reply.repeat(n)));
  const waiting: Connection[] = [];
  const answers: Uint8Array[] = [];
  const send = (): void => {
    network.batchWrites(() => {
      for (const [i, bytes] of answers.entries()) waiting[i].write(bytes, 0, bytes.length);
    });
    waiting.length = 0;
    answers.length = 0;
  };
  const accepted = (connection: Connection): void => {
    const received = (bytes: Uint8Array, length: number): void => {
      if (waiting.length === 0) setImmediate(send);
      waiting.push(connection);
      const isRow = length % requestBytes === 0;
      answers.push(isRow ? replies[length / requestBytes] : echo(bytes, length));
    };
    connection.handler = { received, drained() {}, closed() {} };
  };
  network.listen({ host: '127.0.0.1', port, backlog: 511 }, accepted, (result) => {
    if (result instanceof Failure) throw new Error(result.message);
  });
}

/**
 * Returns the last argument of the received requests. The harness ends a series of requests with
 * ECHO, and expects that argument as the reply.
 */
function echo(bytes: Uint8Array, length: number): Uint8Array {
  return bytes.slice(bytes.lastIndexOf(dollar, length - 1), length);
}

async function compare(runs: number, peer: string): Promise<void> {
  moveToClientCore();
  compareWith([peer]);
  const servers = [{ name: peerVersion(), server: await Server.start('redis') }];
  compareWith([process.execPath, fileURLToPath(import.meta.url), '--serve']);
  servers.push({ name: 'Node alone', server: await Server.start('redis') });
  servers.push({ name: 'Starling', server: await Server.start('starling') });
  for (const workload of rows) {
    const cpuUs = servers.map((): number[] => []);
    for (const { server } of servers) await warmUp(server, workload);
    for (let run = 0; run < runs; run++) {
      for (const [i, { server }] of servers.entries()) {
        cpuUs[i].push((await measureRun(server, workload)).cpuUs);
      }
    }
    const figures = servers.map(({ name }, i) => `${name} ${median(cpuUs[i]).toFixed(2)} µs`);
    console.log(`SET, P=${workload.pipeline}: ${figures.join(', ')} a request`);
  }
  for (const { server } of servers) await server.stop();
  process.exit();
}
