/**
 * Checks whether slow commands cause a failover. Twenty clients send one KEYS each to a primary
 * with 5 million keys, while another client writes. The failure timeouts are 5 seconds.
 *
 *   node dist/bench/slow-failover.js [--redis]
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { untilDespiteErrors } from '../test/until.ts';
import { Connection } from './harness/connection.ts';
import { startCluster, startSentinelGroup } from './harness/deployments.ts';
import { usualPeers } from './harness/peers.ts';
import { exitOnSignals, type Server, starlingProgram } from './harness/server.ts';

const program = (process.argv.includes('--redis') && usualPeers.get('Redis')) || starlingProgram;
/** The tag is in a slot of a cluster's first primary. */
const counter = '{b}count';

async function ask({ port }: Server, line: string): Promise<string> {
  const connection = await Connection.open(port, 'PING');
  return connection.ask(line.split(' ')).finally(() => connection.close());
}

async function run(name: string, primary: Server, replicas: readonly Server[]): Promise<void> {
  const writer = await Connection.open(primary.port);
  for (let i = 0; i < 5000; i++) {
    const pairs = Array.from({ length: 1000 }, (_, k) => [`{b}${1000 * i + k}`, '1']);
    await writer.ask(['MSET', ...pairs.flat()]);
  }
  for (const replica of replicas) {
    await untilDespiteErrors('the sync', async () => /5000000/.test(await ask(replica, 'DBSIZE')));
  }
  let [acknowledged, waitMs, isOver] = [0, 0, false];
  const startMs = performance.now();
  const reads = Array.from({ length: 20 }, () => ask(primary, 'KEYS *99999'));
  const reading = Promise.allSettled(reads).then(() => {
    isOver = true;
  });
  while (!isOver) {
    const sentMs = performance.now();
    acknowledged += await writer.ask(['INCR', counter]).then(
      () => 1,
      () => 0,
    );
    waitMs = Math.max(waitMs, performance.now() - sentMs);
    await sleep(2);
  }
  await reading;
  const seconds = (performance.now() - startMs) / 1000;
  await sleep(3000);
  writer.close();
  const roles = await Promise.all(replicas.map((replica) => ask(replica, 'ROLE')));
  const promoted = replicas[roles.findIndex((role) => role.includes('master'))];
  const kept = Number((await ask(promoted ?? primary, `GET ${counter}`)).split('\r\n')[1]);
  console.log(
    `${name}: ${promoted === undefined ? 'no failover' : 'FAILOVER'} in ${seconds.toFixed(1)} s, ` +
      `longest wait ${waitMs.toFixed(0)} ms, ${acknowledged - kept} of ${acknowledged} writes lost`,
  );
}

exitOnSignals();
const group = await startSentinelGroup(program);
for (const one of group.slice(3)) await ask(one, 'SENTINEL SET group down-after-milliseconds 5000');
await run('Sentinel', group[0], group.slice(1, 3));
for (const server of group) await server.stop();

const nodes = await startCluster(program);
for (const node of nodes) await ask(node, 'CONFIG SET cluster-node-timeout 5000');
await run('Cluster', nodes[0], [nodes[3]]);
for (const server of nodes) await server.stop();
