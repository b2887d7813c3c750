/**
 * Measures `starling/embedded` against its targets, beside Redis over loopback. Both servers write
 * an AOF with `appendfsync everysec`, and neither is pinned to a core. It takes about 150 s.
 *
 *   node bench/embedded.ts [REDIS-SERVER]       default: $STARLING_REDIS_LATEST, redis-server
 */
import { execFileSync } from 'node:child_process';
import { cpSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { monitorEventLoopDelay } from 'node:perf_hooks';
import { setTimeout as sleep } from 'node:timers/promises';
import { Redis } from 'ioredis';
import { bundleIfOld } from '../scripts/bundle.ts';
import { sqliteRows } from './embedded-sqlite.ts';
import { record, sized } from './figures/measurement.ts';
import { amountText, summaryOf, summaryText } from './figures/summary.ts';
import { type Address, JobQueue } from './harness/job-queue.ts';
import { table } from './harness/report.ts';
import { peerVersion, Server, temporaryDirectory } from './harness/server.ts';
import { inPairs, median, medianOf, type Pair, ratios } from './harness/statistics.ts';

const peer = [process.argv[2] ?? process.env.STARLING_REDIS_LATEST ?? 'redis-server'];
const roundMs = sized(400, 10);
const jobsPerStep = sized(500, 20);
const keys = sized(500_000, 1000);
const delayRounds = sized(3, 1);
const value = 'x'.repeat(64);

const firstOpen = `
  const [rssBytes, startMs] = [process.memoryUsage.rss(), performance.now()];
  const db = await (await import(process.argv[2])).open(process.argv[1]);
  console.log(JSON.stringify([performance.now() - startMs, process.memoryUsage.rss() - rssBytes]));
  await db.close();`;

/** Times the import and `open` in new processes. */
function openRows(entry: string, suffix = '', env = process.env): string[][] {
  const cwd = join(import.meta.dirname, '..');
  const samples = Array.from({ length: 9 }, (): number[] => {
    const directory = temporaryDirectory();
    const args = ['--input-type=module', '-e', firstOpen, directory, entry];
    const output = execFileSync(process.execPath, args, { cwd, env, encoding: 'utf8' });
    rmSync(directory, { recursive: true });
    return JSON.parse(output);
  });
  record({ name: `open${suffix}`, unit: 'ms', better: 'lower', own: samples.map(([ms]) => ms) });
  record({
    name: `memory${suffix}`,
    unit: 'MB',
    better: 'lower',
    own: samples.map(([, b]) => b / 1e6),
  });
  const [ms, bytes] = [0, 1].map((i) => median(samples.map((sample) => sample[i])));
  return [
    [`import and open()${suffix}`, `${ms.toFixed(0)} ms`, '', '', 'under 200 ms'],
    [`Resident memory added${suffix}`, `${(bytes / 1e6).toFixed(1)} MB`, '', '', 'under 50 MB'],
  ];
}

function uncachedRows(): string[][] {
  const copy = temporaryDirectory();
  const filter = (path: string): boolean => !path.endsWith('.cache');
  cpSync(new URL('../dist/package', import.meta.url), copy, { filter, recursive: true });
  const rows = openRows(join(copy, 'embedded.js'), ', no cache', {
    ...process.env,
    STARLING_CACHE_DIR: 'off',
  });
  rmSync(copy, { recursive: true });
  return rows;
}

/** Repeats `step`, which does `count` operations, for `ms`. Returns operations per second. */
async function rate(ms: number, count: number, step: () => Promise<unknown>): Promise<number> {
  const startMs = performance.now();
  let done = 0;
  for (; performance.now() - startMs < ms; done += count) await step();
  return (1000 * done) / (performance.now() - startMs);
}

async function rateRow(
  name: string,
  { roundsMs, warmUpMs }: { readonly roundsMs: number; readonly warmUpMs: number },
  run: (server: keyof Pair<unknown>, ms: number) => Promise<number>,
): Promise<string[]> {
  await inPairs(1, (server) => run(server, sized(warmUpMs, 10)));
  const pairs = await inPairs(9, (server) => run(server, roundsMs));
  const peers = { Redis: pairs.map((pair) => pair.redis) };
  record({ name, unit: '/s', better: 'higher', own: pairs.map((pair) => pair.starling), peers });
  const { max, median: ratio, min } = ratios(pairs, (sample) => sample);
  const rates = (['starling', 'redis'] as const).map((server) =>
    medianOf(pairs, server, (sample) => sample).toFixed(0),
  );
  const spread = `${ratio.toFixed(2)} (${min.toFixed(2)}–${max.toFixed(2)})`;
  return [name, ...rates, spread, 'at least 0.9'];
}

async function rateRows(at: Pair<Address>): Promise<string[][]> {
  const clients = { redis: new Redis(at.redis), starling: new Redis(at.starling) };
  const trips = { roundsMs: roundMs, warmUpMs: 1500 };
  const queues = { redis: await JobQueue.at(at.redis), starling: await JobQueue.at(at.starling) };
  const rows = [
    await rateRow('SET, round trips/s', trips, (server, ms) =>
      rate(ms, 1, () => clients[server].set('key', value)),
    ),
    await rateRow('GET, round trips/s', trips, (server, ms) =>
      rate(ms, 1, () => clients[server].get('key')),
    ),
    await rateRow('BullMQ, jobs/s', { roundsMs: 3 * roundMs, warmUpMs: 6000 }, (server, ms) =>
      rate(ms, jobsPerStep, () => queues[server].run(jobsPerStep)),
    ),
  ];
  for (const queue of Object.values(queues)) await queue.close();
  for (const client of Object.values(clients)) client.disconnect();
  return rows;
}

/** Measures the longest delay of this thread's event loop while the server is busy. */
async function delayRows(at: Address): Promise<string[][]> {
  const redis = new Redis(at);
  const fill = "for i = 1, ARGV[1] do redis.call('SET', 'key:' .. i, ARGV[2]) end";
  await redis.eval(fill, 0, keys, value);
  const idle = async (): Promise<void> => {
    const isBusy = /(?:rdb_bgsave_in_progress|aof_rewrite_in_progress|aof_rewrite_scheduled):1/;
    do await sleep(100);
    while (isBusy.test(await redis.info('persistence')));
  };
  const slow =
    "local stop = redis.call('TIME')[1] + 2 while redis.call('TIME')[1] + 0 < stop do end";
  const works = {
    'a slow script': () => redis.eval(slow, 0),
    'a snapshot': () => redis.bgsave().then(idle),
    'an AOF rewrite': () => redis.bgrewriteaof().then(idle),
  };
  const rows: string[][] = [];
  for (const [name, work] of Object.entries(works)) {
    const own: number[] = [];
    while (own.length < delayRounds) {
      await idle();
      const delays = monitorEventLoopDelay({ resolution: 1 });
      delays.enable();
      await work();
      delays.disable();
      own.push(delays.max / 1e6);
    }
    record({ name, unit: 'ms', better: 'lower', own });
    const longest = summaryText(summaryOf(own), amountText, 'ms');
    rows.push([`Longest event-loop delay during ${name}`, longest, '', '', 'under 10 ms']);
  }
  redis.disconnect();
  return rows;
}

await bundleIfOld();
const entry: string = 'starling/embedded';
const rows = [...openRows(entry), ...uncachedRows()];
const { open } = (await import(entry)) as typeof import('../src/api/embedded/index.ts');
const besideSqlite = await sqliteRows(open);
const directory = temporaryDirectory();
const db = await open(directory);
const args = ['--appendonly', 'yes'];
const redis = await Server.start('redis', { program: peer, args, usesBothCores: true });
const at = { redis: { host: '127.0.0.1', port: redis.port }, starling: db.ioredis };
rows.push(...(await rateRows(at)));
await redis.stop();
rows.push(...(await delayRows(db.ioredis)));
await db.close();
rmSync(directory, { recursive: true });
console.log(`Node.js ${process.version}, ${peerVersion(peer)}\n`);
console.log(table(['Measurement', 'Starling', 'Redis', 'Ratio (min–max)', 'Target'], rows));
console.log(`\n${table(['Measurement', 'Starling', 'SQLite', 'Ratio'], besideSqlite)}`);
