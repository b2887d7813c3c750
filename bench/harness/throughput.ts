/**
 * Measures the throughput of one workload on Redis and Starling. Runs come in pairs, one on each
 * server, and the server that goes first alternates. Each server gets an unmeasured warm-up run
 * first. The servers are reused across workloads, so that neither server's code is optimized at run
 * time for just one command.
 */
import { spawn } from 'node:child_process';
import { text } from 'node:stream/consumers';
import { type ClientFigures, parseBenchmarkOutput } from './benchmark-output.ts';
import { type ReplySize, runClosedLoop } from './closed-loop.ts';
import { encode, firstOf, RequestRow, randomSequence, writeDigits } from './commands.ts';
import { Connection } from './connection.ts';
import { type Mix, MixedRequests } from './mixes.ts';
import { cpuSeconds } from './process-stats.ts';
import { authorityPath, onClientCore, type Server } from './server.ts';
import { inPairs, type Pair } from './statistics.ts';
import { connections, keyCount, valueBytes, type Workload } from './workloads.ts';

/** The result of one run on one server. */
export interface Sample extends ClientFigures {
  /** CPU time of the whole server process per request. */
  readonly cpuUs: number;
  /** The server's CPU utilization. Below 0.9, the client is the bottleneck. */
  readonly busy: number;
}

const runDeadlineMs = 180_000;

export async function measureThroughput(
  servers: Pair<Server>,
  workload: Workload,
  pairs: number,
): Promise<Pair<Sample>[]> {
  for (const server of [servers.redis, servers.starling]) await warmUp(server, workload);
  return inPairs(pairs * workload.pairsTimes, (server) => measureRun(servers[server], workload));
}

/**
 * Loads the data, checks that the command does not return an error, and sends the warm-up requests.
 */
export async function warmUp(server: Server, workload: Workload): Promise<void> {
  // Load data for one extra request, because the error check also runs the command.
  await load(server, { ...workload, requests: workload.warmUp + 1 });
  const connection = await Connection.open(server.port);
  await connection.run(firstOf(workload.command));
  connection.close();
  await runClient(server, workload, workload.warmUp);
}

async function load(server: Server, workload: Workload): Promise<void> {
  const connection = await Connection.open(server.port);
  await connection.run(['FLUSHALL']);
  for (const stream of workload.load(workload.requests)) await connection.load(stream);
  connection.close();
}

export async function measureRun(server: Server, workload: Workload): Promise<Sample> {
  if (!workload.isRead) await load(server, workload);
  const cpuBefore = cpuSeconds(server.pid);
  const client = await runClient(server, workload, workload.requests);
  const cpu = cpuSeconds(server.pid) - cpuBefore;
  return {
    ...client,
    cpuUs: (cpu * 1e6) / workload.requests,
    busy: (cpu * client.requestsPerSecond) / workload.requests,
  };
}

function runClient(server: Server, workload: Workload, requests: number): Promise<ClientFigures> {
  const { batches, client, mix, rangeLength } = workload;
  if (batches !== undefined) return runBatches(server, { ...workload, batches, requests });
  if (mix !== undefined) return runMix(server, mix, workload.pipeline, requests);
  if (rangeLength !== undefined) return runRanges(server, workload, { requests, rangeLength });
  if (client === 'loop') return runLoop(server, workload, requests);
  return runBenchmark(server, workload, requests);
}

/**
 * Caches the generated requests of each mixed workload, so that both servers get the same requests.
 */
const mixed = new Map<Mix, MixedRequests>();

function runMix(
  server: Server,
  mix: Mix,
  pipeline: number,
  requests: number,
): Promise<ClientFigures> {
  const cycle = mixed.get(mix) ?? new MixedRequests(mix);
  mixed.set(mix, cycle);
  let opened = 0;
  const batches = () => cycle.batches(pipeline, 7919 * opened++);
  const reply = { replies: pipeline };
  return runClosedLoop({ port: server.port, connections, pipeline, requests, batches, reply });
}

function runBatches(
  { port }: Server,
  { batches, pipeline, requests }: Workload & Required<Pick<Workload, 'batches'>>,
): Promise<ClientFigures> {
  let opened = 0;
  return runClosedLoop({
    port,
    connections,
    pipeline,
    requests,
    batches: () => batches(pipeline, opened++),
    reply: { replies: pipeline },
  });
}

async function runBenchmark(
  server: Server,
  workload: Workload,
  requests: number,
): Promise<ClientFigures> {
  const amount = ['-c', connections, '-n', requests, '-P', workload.pipeline].map(String);
  const size = ['-d', valueBytes, '-r', keyCount].map(String);
  const { port, tlsPort } = server;
  const tls = tlsPort === undefined ? [] : ['--tls', '--cacert', authorityPath];
  const options = ['-p', String(tlsPort ?? port), ...tls, ...amount, ...size, '--precision', '3'];
  const words = onClientCore(['redis-benchmark', ...options, ...workload.command]);
  const child = spawn(words[0], words.slice(1), {
    stdio: ['ignore', 'pipe', 'pipe'],
    timeout: runDeadlineMs,
    killSignal: 'SIGKILL',
  });
  const failed = new Promise<never>((_, reject) => child.once('error', reject));
  const printed = Promise.all([text(child.stdout), text(child.stderr)]);
  return parseBenchmarkOutput((await Promise.race([printed, failed])).join('\n'));
}

async function runLoop(
  server: Server,
  workload: Workload,
  requests: number,
): Promise<ClientFigures> {
  const { command, pipeline, port } = { ...workload, port: server.port };
  const random = randomSequence();
  const batches = () => {
    const row = new RequestRow(command, pipeline, random);
    return () => {
      row.number(pipeline, 0);
      return row.bytes;
    };
  };
  const reply = await replySize(server, workload);
  return runClosedLoop({ port, connections, pipeline, requests, batches, reply });
}

/**
 * Returns how the client recognizes that all replies to a batch have arrived. If `replyLines` is
 * not set, every reply is assumed to be as long as one sample reply.
 */
async function replySize(server: Server, workload: Workload): Promise<ReplySize> {
  const { command, pipeline, replyLines } = workload;
  if (replyLines === 'any') return { replies: pipeline };
  if (replyLines !== undefined) return { lines: pipeline * replyLines };
  const connection = await Connection.open(server.port);
  const { length } = await connection.ask(firstOf(command));
  connection.close();
  return { bytes: pipeline * length };
}

/** A reply element is a bulk string of `element:` and 12 digits. */
const elementBytes = '$20\r\nelement:000000000000\r\n'.length;
const rankMin = 100_000;
const rankDigits = 6;

/** Requests ranges of a fixed length at random six-digit ranks. */
function runRanges(
  server: Server,
  workload: Workload,
  options: { readonly requests: number; readonly rangeLength: number },
): Promise<ClientFigures> {
  const { requests, rangeLength } = options;
  const { pipeline } = workload;
  const random = randomSequence();
  const request = encode([...workload.command.slice(0, 2), `${rankMin}`, `${rankMin}`]);
  const lastAt = request.length - rankDigits - 2;
  const startAt = request.indexOf(`${rankMin}`);
  const batches = () => {
    const batch = Buffer.from(request.repeat(pipeline), 'latin1');
    return () => {
      for (let at = 0; at < batch.length; at += request.length) {
        const start = rankMin + Math.floor(random() * 0.89);
        writeDigits(batch, at + startAt, start, rankDigits);
        writeDigits(batch, at + lastAt, start + rangeLength - 1, rankDigits);
      }
      return batch;
    };
  };
  const reply = { bytes: pipeline * (`*${rangeLength}\r\n`.length + rangeLength * elementBytes) };
  return runClosedLoop({ port: server.port, connections, pipeline, requests, batches, reply });
}
