/**
 * Measures how long one client waits while others run slow commands. The client sends a SET and a
 * GET of its own key, a millisecond after each reply.
 *
 *   node bench/slow-commands.ts [--scale 1] [--rounds 3] [--only PATTERN] [--previous]
 *     [--alone]
 *
 * At scale 1 there are 3 million keys, and collections have a million elements. `--previous`
 * compares with the release in STARLING_RELEASED instead of Redis. `--alone` omits the waiting
 * client.
 */
import { once } from 'node:events';
import { connect } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { Prng } from '../src/common/base/prng.ts';
import { record, sized, timelineStepMs } from './figures/measurement.ts';
import { type Command, encode } from './harness/commands.ts';
import { Connection } from './harness/connection.ts';
import { usualPeers } from './harness/peers.ts';
import { table } from './harness/report.ts';
import { exitOnSignals, Server, starlingProgram } from './harness/server.ts';
import { median } from './harness/statistics.ts';

const { values } = parseArgs({
  options: {
    scale: { type: 'string', default: sized('1', '0.002') },
    rounds: { type: 'string', default: sized('3', '1') },
    only: { type: 'string', default: '' },
    alone: { type: 'boolean' },
    previous: { type: 'boolean' },
  },
});
const elements = 1_000_000 * Number(values.scale);
const random = new Prng(1);

function* filled(head: string, element: (i: number) => string, count = elements, atOnce = 500) {
  for (let from = 0; from < count; from += atOnce) {
    const words = Array.from({ length: atOnce }, (_, i) => element(from + i));
    yield `${head} ${words.join(' ')}`;
  }
}

const vector = (): string => Array.from({ length: 128 }, () => random.below(200) - 100).join(' ');
const dataSets = {
  keys: () => [`DEBUG POPULATE ${3 * elements} key 64`],
  expiring: () => filled('SET', (i) => `key:${i} value EX 9999`, 3 * elements, 1),
  hash: () => filled('HSET big', (i) => `field:${i} value:${i}`),
  zset: () => filled('ZADD big', (i) => `${i} member:${i}`),
  stream: () => filled('XADD big *', (i) => `sensor ${i % 100} value ${i}`, elements, 1),
  vectors: () => filled('VADD big VALUES 128', (i) => `${vector()} e${i}`, elements / 200, 1),
};

interface Row {
  readonly name: string;
  readonly data: keyof typeof dataSets;
  /** The pipeline of each slow client. */
  readonly lines: readonly string[];
  readonly clients?: number;
  /** What the measuring client sends instead. */
  readonly probe?: string;
  readonly isCharted?: boolean;
  readonly deletes?: boolean;
  /** For how long to keep measuring after the last reply. */
  readonly afterMs?: number;
}

const keys = ['KEYS key:*999'];
const rows: readonly Row[] = [
  {
    name: 'A pipeline of 300 SCANs with COUNT 10000',
    data: 'keys',
    lines: Array(300).fill('SCAN 0 COUNT 10000'),
  },
  { name: 'KEYS with a pattern', data: 'keys', lines: keys, isCharted: true, afterMs: 300 },
  { name: 'KEYS from ten clients', data: 'keys', lines: keys, clients: 10 },
  { name: 'FLUSHDB', data: 'keys', lines: ['FLUSHDB'], deletes: true },
  { name: 'FLUSHDB of keys with TTLs', data: 'expiring', lines: ['FLUSHDB'], deletes: true },
  { name: 'MEMORY USAGE with SAMPLES 0', data: 'hash', lines: ['MEMORY USAGE big SAMPLES 0'] },
  { name: 'HGETALL', data: 'hash', lines: ['HGETALL big'] },
  {
    name: 'HGETALL, for a writer of that hash',
    data: 'hash',
    lines: ['HGETALL big'],
    probe: 'HSET big a b',
  },
  { name: 'DEL of a hash', data: 'hash', lines: ['DEL big'], deletes: true },
  { name: 'XRANGE', data: 'stream', lines: ['XRANGE big - +'] },
  {
    name: 'Expiry of a sorted set',
    data: 'zset',
    lines: ['PEXPIRE big 1'],
    deletes: true,
    afterMs: 150 + elements / 4000,
  },
  {
    name: 'Ten clients send 20 VSIM each',
    data: 'vectors',
    lines: Array(20).fill('VSIM big ELE e1 COUNT 100 EF 1000'),
    clients: 10,
  },
];

const commandOf = (line: string): Command => line.split(' ');

function* encoded(lines: Iterable<string>): Generator<Buffer> {
  let text = '';
  for (const line of lines) {
    text += encode(commandOf(line));
    if (text.length < 60_000) continue;
    yield Buffer.from(text);
    text = '';
  }
  yield Buffer.from(text);
}

/** Discards the replies without decoding them, which would delay the measuring client. */
async function runSlowClient(port: number, lines: readonly string[]): Promise<void> {
  const buffer = Buffer.alloc(64 * 1024);
  let first = '';
  const callback = (length: number): boolean => {
    first ||= buffer.toString('latin1', 0, Math.min(length, 200));
    return true;
  };
  const socket = connect({ port, host: '127.0.0.1', onread: { buffer, callback } });
  socket.write(Buffer.concat([...encoded([...lines, 'QUIT'])]));
  await once(socket, 'close');
  if (!/^[*:+]/.test(first)) throw new Error(`${lines[0]}: ${first}`);
}

interface Sample {
  readonly waitMs: number;
  readonly durationMs: number;
  /** For each step, the longest that a request had been waiting. */
  readonly timeline: readonly number[];
}

function addWait(timeline: number[], fromMs: number, toMs: number): void {
  while (timeline.length * timelineStepMs <= toMs) timeline.push(0);
  for (let i = Math.floor(fromMs / timelineStepMs); i < timeline.length; i++) {
    timeline[i] = Math.max(timeline[i], Math.min(toMs, (i + 1) * timelineStepMs) - fromMs);
  }
}

/** Returns the timeline of the median round. */
function timelineOf(samples: readonly Sample[]): readonly number[] {
  return [...samples].sort((a, b) => a.waitMs - b.waitMs)[samples.length >> 1].timeline;
}

async function sample({ port }: Server, connection: Connection, row: Row): Promise<Sample> {
  const probe = [...encoded(row.probe === undefined ? ['SET own 1', 'GET own'] : [row.probe])];
  for (let i = 0; i < sized(3000, 1); i++) await connection.send(probe);
  let waitMs = 0;
  let isOver = values.alone === true;
  const timeline: number[] = [];
  const startMs = performance.now();
  const probing = (async () => {
    while (!isOver) {
      const sentMs = performance.now();
      await connection.send(probe);
      const nowMs = performance.now();
      waitMs = Math.max(waitMs, nowMs - sentMs);
      addWait(timeline, sentMs - startMs, nowMs - startMs);
      await sleep(1);
    }
  })();
  await Promise.all(Array.from({ length: row.clients ?? 1 }, () => runSlowClient(port, row.lines)));
  const durationMs = performance.now() - startMs;
  await sleep(row.afterMs ?? 0);
  isOver = true;
  await probing;
  return { waitMs, durationMs, timeline };
}

async function measure(program: readonly string[], chosen: readonly Row[]): Promise<Sample[][]> {
  const options = { program, args: ['--enable-debug-command', 'yes'], usesBothCores: true };
  const server = await Server.start(program === starlingProgram ? 'starling' : 'redis', options);
  const connection = await Connection.open(server.port);
  const samples = chosen.map((): Sample[] => []);
  let loaded: Row['data'] | undefined;
  for (const [i, row] of chosen.entries()) {
    for (let round = 0; round < Number(values.rounds); round++) {
      if (loaded !== row.data) {
        await connection.run(['FLUSHALL', 'SYNC']);
        await connection.send(encoded(dataSets[row.data]()));
      }
      loaded = row.deletes ? undefined : row.data;
      samples[i].push(await sample(server, connection, row));
    }
  }
  connection.close();
  await server.stop();
  return samples;
}

exitOnSignals();
const chosen = rows.filter(({ name }) => new RegExp(values.only).test(name));
const peerName = values.previous ? 'Previous release' : 'Redis';
const peerProgram = usualPeers.get(peerName) ?? [
  process.execPath,
  `${process.env.STARLING_RELEASED}`,
];
const [own, peer] = [await measure(starlingProgram, chosen), await measure(peerProgram, chosen)];
const cells = chosen.map(({ isCharted, name }, i) => {
  const waits = [own[i], peer[i]].map((samples) => samples.map(({ waitMs }) => waitMs));
  const durations = [own[i], peer[i]].map((samples) => median(samples.map((it) => it.durationMs)));
  const timelines = isCharted
    ? { Starling: timelineOf(own[i]), [peerName]: timelineOf(peer[i]) }
    : undefined;
  record({
    name,
    timelines,
    unit: 'ms',
    better: 'lower',
    own: waits[0],
    peers: { [peerName]: waits[1] },
  });
  const shown = waits.map((all) => all.map((ms) => ms.toFixed(1)).join(' '));
  return [name, ...shown, ...durations.map((ms) => ms.toFixed(0))];
});
console.log(table(['', 'Longest wait, ms', peerName, 'Duration, ms', peerName], cells));
