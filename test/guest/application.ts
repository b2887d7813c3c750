/**
 * An application with a queue, sessions, locks and a cache in one embedded database. It fails if it
 * loses anything but cache keys. Run it in a container:
 *
 *   node application.ts DIRECTORY [--seconds N] [--times N] [--inline] [--cache] [--reopen]
 *
 * The run lasts until the cache has also been offered `--times` the container's memory. With
 * `--cache`, no write may be refused. Without it, writes must be refused, and the application then
 * deletes some pages, so that it keeps writing at the limit. `--reopen` checks the directory of an
 * earlier run, and deletes its cache.
 */
import assert from 'node:assert/strict';
import { randomBytes, randomInt } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { Queue, Worker } from 'bullmq';
import { Redis } from 'ioredis';
import type * as Embedded from '../../src/api/embedded/index.ts';

const { open }: typeof Embedded = await import('starling/embedded' as string);
const { positionals, values } = parseArgs({
  allowPositionals: true,
  options: {
    seconds: { type: 'string', default: '600' },
    times: { type: 'string', default: '10' },
    inline: { type: 'boolean', default: false },
    cache: { type: 'boolean', default: false },
    reopen: { type: 'boolean', default: false },
  },
});
const sessions = 2000;
const delayedJobs = 50;
const dayMs = 86_400_000;
const limitBytes = process.constrainedMemory();
assert.ok(limitBytes > 0 && limitBytes < 2 ** 32, 'run this in a small container');

const db = await open(positionals[0], {
  inline: values.inline,
  ...(values.cache && { cache: ['page:'] }),
});
const problems: string[] = [];
db.on('error', ({ message }) => problems.push(message));
const redis = new Redis(db.ioredis);
const queue = new Queue('mail', { connection: db.ioredis });
const counts = { offeredBytes: 0, refusals: 0, added: 0, completed: 0 };
const sessionOf = (id: number): string => `${id}`.padEnd(500, 's');

function refused(error: Error): void {
  if (!values.cache && /\bOOM\b/.test(error.message)) counts.refusals++;
  else throw error;
}

/** The size of the pages drifts, so that their gaps do not fit their successors. */
async function cachePage(): Promise<void> {
  const key = `page:${randomInt(1_000_000)}`;
  const bytes = randomInt(2000, 10_000) * (1 + (Math.floor(counts.offeredBytes / limitBytes) % 5));
  if ((await redis.get(key)) !== null) return;
  counts.offeredBytes += bytes;
  try {
    await redis.set(key, randomBytes(bytes / 2).toString('hex'));
  } catch (error) {
    refused(error as Error);
    const [, keys] = await redis.scan(randomInt(2 ** 32), 'MATCH', 'page:*', 'COUNT', 20);
    if (keys.length > 0) await redis.del(keys);
  }
}

async function handleRequest(): Promise<void> {
  const id = randomInt(sessions);
  assert.equal(await redis.get(`session:${id}`), sessionOf(id));
  await redis.pexpire(`session:${id}`, dayMs);
  assert.equal(await redis.set('lock:request', 'mine', 'PX', dayMs, 'NX'), 'OK');
  try {
    await queue.add('send', { id }, { removeOnComplete: true });
    counts.added++;
  } finally {
    assert.equal(await redis.del('lock:request'), 1);
  }
}

async function run(): Promise<void> {
  for (let id = 0; id < sessions; id++)
    await redis.set(`session:${id}`, sessionOf(id), 'PX', dayMs);
  await redis.set('lock:idle', 'mine', 'PX', dayMs);
  for (let i = 0; i < delayedJobs; i++) await queue.add('remind', {}, { delay: dayMs });
  const worker = new Worker('mail', async () => {}, { connection: db.ioredis });
  worker.on('completed', () => counts.completed++).on('error', refused);
  const endMs = performance.now() + 1000 * Number(values.seconds);
  const isDue = (): boolean => counts.offeredBytes < Number(values.times) * limitBytes;
  const repeat = async (work: () => Promise<void>): Promise<void> => {
    while (performance.now() < endMs || isDue()) await work().catch(refused);
  };
  await Promise.all([handleRequest, ...Array(8).fill(cachePage)].map(repeat));
  // A worker that a full database has refused needs some room.
  if (!values.cache) await redis.del((await redis.keys('page:*')).slice(0, 300));
  const lateMs = performance.now() + 120_000;
  while (counts.completed < counts.added && performance.now() < lateMs) await sleep(100);
  await worker.close();
  assert.equal(counts.completed, counts.added);
  assert.equal(counts.refusals > 0, !values.cache);
  assert.equal(problems.length, values.cache ? 0 : 1, problems.join('\n'));
}

async function deleteCache(): Promise<void> {
  for await (const keys of redis.scanStream({ match: 'page:*', count: 500 })) {
    if (keys.length > 0) await redis.del(keys);
  }
  await redis.set('page:new', 'fits');
}

await (values.reopen ? deleteCache() : run());
for (let id = 0; id < sessions; id++) assert.equal(await redis.get(`session:${id}`), sessionOf(id));
assert.equal(await redis.get('lock:idle'), 'mine');
assert.equal(await queue.getDelayedCount(), delayedJobs);
const shown = /^(?:used_memory_human|evicted_cache_keys|aof_rewrites|snapshot_\w+):\S+/gm;
const peak = /^VmHWM:\s+(\d+)/m.exec(readFileSync('/proc/self/status', 'latin1'))?.[1];
console.log(
  JSON.stringify(counts),
  ...((await redis.info()).match(shown) ?? []),
  `peak_kb:${peak}`,
);
await queue.close();
await redis.quit();
await db.close();
