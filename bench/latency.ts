/**
 * Measures p99 latency at a moderate, fixed rate: on a new server, a promoted replica and a warm
 * server. Also measures how long the first use of some commands delays other clients.
 *
 *   node bench/latency.ts [--only PATTERN] [--rounds 1] [--peers Redis,Valkey]
 *
 * `--only` selects among the names of `situations`. A peer can also be the path of another build's
 * starling-server.js. The client is written in C, so this needs Linux and a compiler.
 */
import { once } from 'node:events';
import { connect } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { untilDespiteErrors } from '../test/until.ts';
import { sized } from './figures/measurement.ts';
import { report } from './figures/summary.ts';
import { runClosedLoop } from './harness/closed-loop.ts';
import { Connection } from './harness/connection.ts';
import { recordJobs } from './harness/job-recording.ts';
import { MixedRequests, mixes } from './harness/mixes.ts';
import { PacedClient, type Sample } from './harness/paced-client.ts';
import { usualPeers } from './harness/peers.ts';
import { exitOnSignals, Server, starlingProgram } from './harness/server.ts';
import { percentile } from './harness/statistics.ts';

const { values: options } = parseArgs({
  options: {
    only: { type: 'string', default: '' },
    rounds: { type: 'string', default: '1' },
    peers: { type: 'string', default: [...usualPeers.keys()].join() },
  },
});
const seconds = sized(3, 0.05);
const idleMs = sized(10_000, 0);
const firstUses = ['INFO', 'COMMAND DOCS', 'EVAL "return 1" 0', 'BGSAVE'];
const firstUseMs = 250;

exitOnSignals();
const mix = new MixedRequests(mixes[1]);
const web = new PacedClient(mix.bytes, 20, 10_000);
// A job takes two scripts. One connection keeps them in their recorded order.
const jobs = new PacedClient(await recordJobs(Math.ceil(500 * seconds)), 1, 1000);

function p99(samples: readonly Sample[]): number {
  return percentile(Float64Array.from(samples, ({ latencyMs }) => latencyMs).sort(), 99);
}

async function ask({ port }: Server, line: string): Promise<string> {
  const connection = await Connection.open(port);
  return connection.ask(line.split(' ')).finally(() => connection.close());
}

async function sendMix({ port }: Server, requests: number): Promise<void> {
  let from = 0;
  const batches = () => mix.batches(1, 7919 * from++);
  const reply = { replies: 1 };
  await runClosedLoop({ port, connections: 20, pipeline: 1, requests, batches, reply });
}

/** Has the servers apply the mix's writes. Starling's RDB format suits all of them. */
async function replicate(replicas: readonly Server[]): Promise<void> {
  const args = ['--repl-diskless-sync-delay', '0'];
  const primary = await Server.start('starling', { args, usesBothCores: true });
  for (const replica of replicas) {
    await ask(replica, `REPLICAOF 127.0.0.1 ${primary.port}`);
    await untilDespiteErrors('the sync', async () => /connected/.test(await ask(replica, 'ROLE')));
  }
  await new PacedClient(mix.bytes, 20, 3000).run(primary.port, sized(idleMs / 1000, seconds));
  await primary.stop();
}

type Results = Record<string, number>;

/** Returns the longest wait of the mix after each command. */
async function useFirst({ port }: Server, when: string): Promise<Results> {
  const socket = connect({ port, host: '127.0.0.1' }).resume();
  const running = web.run(port, ((firstUses.length + 2) * firstUseMs) / 1000);
  const starts: number[] = [];
  for (const line of firstUses) {
    await sleep(firstUseMs);
    starts.push(Number(process.hrtime.bigint()) / 1e6);
    socket.write(`${line}\r\n`);
    const [reply] = await once(socket, 'data');
    if (reply[0] === '-'.charCodeAt(0)) throw new Error(`${line}: ${reply}`);
  }
  const samples = await running;
  socket.destroy();
  const results: Results = {};
  for (const [i, line] of firstUses.entries()) {
    const during = samples.filter(({ sentMs }) => sentMs > starts[i] && sentMs < starts[i] + 100);
    const name = `Longest wait at the first ${line.replace(/ ".*/, '')}, ${when}`;
    results[name] = Math.max(...during.map(({ latencyMs }) => latencyMs));
  }
  return results;
}

interface Situation {
  /** The server is confined to one core, and the client to the other. */
  readonly isPinned?: boolean;
  /** What the server does between its start and the measurement. */
  readonly before: 'nothing' | 'idles' | 'replicates';
  measure(server: Server): Promise<Results>;
}

function webSituations(isPinned: boolean): Record<string, Situation> {
  const suffix = isPinned ? ', one core' : '';
  const row = async ({ port }: Server, name: string): Promise<Results> => ({
    [name + suffix]: p99(await web.run(port, seconds, isPinned)),
  });
  return {
    [`start${suffix}`]: {
      isPinned,
      before: 'nothing',
      measure: async (server) => ({
        ...(await row(server, 'New server, traffic at once')),
        ...(isPinned ? {} : await useFirst(server, 'never idle')),
      }),
    },
    [`idle${suffix}`]: {
      isPinned,
      before: 'idles',
      async measure(server) {
        const first = await row(server, 'New server, traffic after 10 s');
        // Redis and Valkey compile nothing.
        await sendMix(server, sized(server.isStarling ? 400_000 : 30_000, 100));
        if (server.isStarling) await web.run(server.port, seconds, isPinned);
        const warm = await row(server, 'Warm server');
        return { ...first, ...warm, ...(isPinned ? {} : await useFirst(server, 'idle before')) };
      },
    },
    [`promoted${suffix}`]: {
      isPinned,
      before: 'replicates',
      measure: (server) => row(server, 'Promoted replica'),
    },
  };
}

const queue = (before: Situation['before'], name: string): Situation => ({
  before,
  measure: async ({ port }) => ({ [name]: p99(await jobs.run(port, seconds)) }),
});

const situations: Readonly<Record<string, Situation>> = {
  ...webSituations(false),
  ...webSituations(true),
  'jobs at start': queue('nothing', 'BullMQ, new server, traffic at once'),
  'jobs promoted': queue('replicates', 'BullMQ, promoted replica'),
};

/** All servers wait at the same time, and are then measured in turn. */
async function measureAll({ before, isPinned, measure }: Situation): Promise<Results[]> {
  const start = (program: readonly string[]): Promise<Server> =>
    Server.start('starling', { program, usesBothCores: isPinned !== true });
  const waiting: Server[] = [];
  for (const program of before === 'nothing' ? [] : programs) waiting.push(await start(program));
  if (before === 'idles') await sleep(idleMs);
  if (before === 'replicates') await replicate(waiting);
  const all: Results[] = [];
  for (const [i, program] of programs.entries()) {
    const server = waiting[i] ?? (await start(program));
    if (before === 'replicates') await ask(server, 'REPLICAOF NO ONE');
    all.push(await measure(server));
    await server.stop();
  }
  return all;
}

const peers = options.peers.split(',').filter((name) => name !== '');
const programs = [
  starlingProgram,
  ...peers.map((name) => usualPeers.get(name) ?? [process.execPath, name]),
];
for (const [key, situation] of Object.entries(situations)) {
  if (!new RegExp(options.only).test(key)) continue;
  const rounds: Results[][] = [];
  while (rounds.length < Number(options.rounds)) rounds.push(await measureAll(situation));
  for (const name of Object.keys(rounds[0][0])) {
    const [own, ...others] = programs.map((_, i) => rounds.map((round) => round[i][name]));
    const byPeer = Object.fromEntries(peers.map((peer, i) => [peer, others[i]]));
    report({ name, unit: 'ms', better: 'lower', own, peers: byPeer });
  }
}
process.exit(0);
