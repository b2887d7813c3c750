/**
 * Measures the peak anonymous memory of a full cache (`allkeys-lru`), divided by its `maxmemory`,
 * and prints a Markdown table. The memory includes a forked child's. Linux only.
 *
 *   node bench/peak-memory.ts                 the published rows
 *     --megabytes 1000                             maxmemory, in MiB
 *     --limit 2048                                 a cgroup limit that Starling sees; needs root
 *     --servers starling,redis,valkey,other        `other` is the build that --other names
 *     --other PATH/starling-server.js              by default, STARLING_RELEASED
 *     --shapes strings,hashes,queues,collections
 *     --situations idle,growth,growth-defrag,JOB@RATE
 *     --flags='--hz 100'                           more directives for every server
 *     --members 1                                  the size of the Raft group
 *     --probe 'SET probe 1'                        the command whose waits are timed
 *     --fresh                                      a new server for every row
 *
 * JOB is `save`, `rewrite`, `sync`, `raft`, or `writes` for no job. RATE is write commands a
 * second, or `max`. The column "Net" leaves out the memory of the empty server, which dominates
 * small runs. A server is reused for the next row if its memory returns to the level after the
 * fill.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { bundleIfOld } from '../scripts/bundle.ts';
import { record, sized } from './figures/measurement.ts';
import { Connection } from './harness/connection.ts';
import { usualPeers } from './harness/peers.ts';
import { table } from './harness/report.ts';
import { exitOnSignals, starlingProgram } from './harness/server.ts';
import { percentile } from './harness/statistics.ts';
import { blockItems, Cache, infoOf, limited } from './peak-memory/cache.ts';
import { Requests, shapes } from './peak-memory/shapes.ts';
import { type Situation, situationOf } from './peak-memory/situations.ts';

interface Result {
  readonly ratio: number;
  readonly cells: readonly string[];
}

const { values: options } = parseArgs({
  options: {
    megabytes: { type: 'string', default: sized('1000', '20') },
    servers: { type: 'string', default: 'starling,redis,valkey' },
    other: { type: 'string', default: process.env.STARLING_RELEASED ?? '' },
    limit: { type: 'string' },
    shapes: { type: 'string' },
    situations: { type: 'string' },
    flags: { type: 'string', default: '' },
    members: { type: 'string', default: '1' },
    probe: { type: 'string', default: 'SET probe 1' },
    fresh: { type: 'boolean', default: false },
  },
});
const limitBytes = Number(options.megabytes) * 1024 * 1024;
const flags = options.flags.match(/\S+/g) ?? [];
const programs = new Map([
  [
    'Starling',
    options.limit === undefined
      ? starlingProgram
      : limited(starlingProgram, Number(options.limit) * 1024 * 1024),
  ],
  ['Other', [process.execPath, options.other]],
  ...usualPeers,
]);
const stringRows = 'idle,save@5000,save@30000,sync@30000,save@max,growth,growth-defrag,raft@max';
const otherRows = 'idle,save@30000';
const sampleMs = 10;
const probeMs = 2;
const settleMsMax = 3000;
/** By row and then by server. */
const results = new Map<string, Map<string, Result>>();

exitOnSignals();
if (options.servers.includes('starling')) await bundleIfOld();
const usualShapes = options.situations === undefined ? Object.keys(shapes) : ['strings'];
for (const shape of options.shapes?.split(',') ?? usualShapes) {
  for (const word of options.servers.split(',')) {
    await measureRows(word[0].toUpperCase() + word.slice(1), shape);
  }
}
report();
process.exit();

async function measureRows(server: string, shape: string): Promise<void> {
  const program = programs.get(server);
  if (program === undefined || !(shape in shapes)) throw new Error('unknown server or shape');
  const names = options.situations ?? (shape === 'strings' ? stringRows : otherRows);
  let cache: Cache | undefined;
  let isReusable = false;
  for (const name of names.split(',')) {
    const situation = situationOf(name);
    const members = name.startsWith('raft') ? Number(options.members) : 0;
    if (members > 0 && usualPeers.has(server)) continue;
    // The Valkey that CI installs is built without active defragmentation.
    if (name === 'growth-defrag' && server === 'Valkey') continue;
    if (cache === undefined || !isReusable || members > 0 || !(await settles(cache))) {
      await cache?.stop();
      cache = await Cache.start({ program, flags, limitBytes, shape: shapes[shape], members });
    }
    isReusable = !options.fresh && !situation.isFinal;
    const result = await measure(cache, situation);
    const row = `${situation.title} (${shape})`;
    results.getOrInsert(row, new Map()).set(server, result);
    console.error([row, server, ...result.cells].join(' | '));
  }
  await cache?.stop();
}

async function settles(cache: Cache): Promise<boolean> {
  for (let waitedMs = 0; waitedMs < settleMsMax; waitedMs += sampleMs) {
    if ((await cache.anonymousBytes()) < cache.filledBytes + 0.04 * limitBytes) return true;
    await sleep(sampleMs);
  }
  return false;
}

async function measure(cache: Cache, { rate, run }: Situation): Promise<Result> {
  const { writer } = cache;
  const requests = new Requests(cache.setup.shape.change);
  const [startMs, sentBefore] = [performance.now(), writer.sent];
  const elapsed = (): number => (performance.now() - startMs) / 1000;
  let seconds = 0;
  const isRunning = (): boolean => seconds === 0;
  const write = async (): Promise<void> => {
    while (rate > 0 && isRunning()) {
      const due = (rate * elapsed() - (writer.sent - sentBefore)) / requests.commandsPerItem;
      const items = Math.min(blockItems, Math.floor(due));
      if (items > 0) await writer.send(requests, items, () => Math.random() * cache.items);
      if (items < blockItems) await sleep(2);
    }
  };
  const running = run(cache).finally(() => {
    seconds = elapsed();
  });
  const observers = [peakBytes(cache, isRunning), probe(cache, isRunning)] as const;
  const [note, bytes, waitsMs] = await Promise.all([running, ...observers, write()]);
  await writer.drain();
  const cancelled = Number((await infoOf(cache.control)).snapshot_memory_cancellations ?? 0);
  const cells = [
    ...[bytes, bytes - cache.emptyBytes].map((part) => (part / limitBytes).toFixed(2)),
    seconds.toFixed(1),
    Math.round((writer.sent - sentBefore) / seconds).toLocaleString('en'),
    ...[percentile(waitsMs, 99), waitsMs[waitsMs.length - 1]].map((ms) => ms.toFixed(1)),
    [note, cancelled && `${cancelled} cancelled`, writer.refusal && `${writer.refusal} errors`]
      .filter(Boolean)
      .join('; '),
  ];
  writer.refusal = undefined;
  return { ratio: bytes / limitBytes, cells };
}

async function peakBytes(cache: Cache, isRunning: () => boolean): Promise<number> {
  let peak = 0;
  do {
    const startMs = performance.now();
    peak = Math.max(peak, await cache.anonymousBytes());
    // The kernel walks a child's page table for each sample, which may take a tenth of one core.
    await sleep(Math.max(sampleMs, 9 * (performance.now() - startMs)));
  } while (isRunning());
  return peak;
}

/** Returns the waits in ascending order. An error reply also ends a wait. */
async function probe(cache: Cache, isRunning: () => boolean): Promise<number[]> {
  const connection = await Connection.open(cache.port);
  const waitsMs: number[] = [];
  do {
    const startMs = performance.now();
    await connection.run(options.probe.split(' ')).catch(() => {});
    waitsMs.push(performance.now() - startMs);
    await sleep(probeMs);
  } while (isRunning());
  connection.close();
  return waitsMs.sort((a, b) => a - b);
}

function report(): void {
  const rows: string[][] = [];
  for (const [name, byServer] of results) {
    for (const [server, { cells }] of byServer) rows.push([name, server, ...cells]);
    const ratios = [...byServer].map(([server, { ratio }]): [string, number[]] => [
      server,
      [ratio],
    ]);
    const { Starling: own = [], ...peers } = Object.fromEntries(ratios);
    record({ name, unit: '× maxmemory', better: 'lower', own, peers });
  }
  const heads = ['Situation', 'Server', 'Peak / maxmemory', 'Net', 'Seconds', 'Commands/s'];
  console.log(table([...heads, 'p99 wait (ms)', 'Longest wait (ms)', 'Notes'], rows));
}
