/** Tests what client libraries in other processes see when the owner ends or is suspended. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type TestContext, test } from 'node:test';
import { Queue, QueueEvents, Worker } from 'bullmq';
import { Redis } from 'ioredis';
import { createClient } from 'redis';
import { until } from '../../until.ts';
import { scratchDirectory } from '../program.ts';
import { Application, open } from './application.ts';

const onUnix = { skip: process.platform === 'win32' && 'needs signals' };

/** Starts a process that runs `end` when its input ends. */
async function opener(t: TestContext, directory: string, inline: boolean, end = '') {
  const code = `
    const db = await open(directory, { inline: ${inline} });
    console.log(db.isOwner);
    await once(process.stdin.resume(), 'end');
    ${end}`;
  const application = new Application(t, directory, code);
  await application.line();
  return application;
}

const endings = [
  ['close()', 'await db.close();', false, '0'],
  ['process.exit()', 'process.exit(3);', true, '3'],
  ['the end of the event loop', '', false, '0'],
  [
    'SIGTERM',
    "setInterval(() => {}, 1000); process.kill(process.pid, 'SIGTERM');",
    true,
    'SIGTERM',
  ],
] as const;

for (const [name, end, inline, status] of endings) {
  test(`client libraries do not notice ${name} in the owner`, onUnix, async (t) => {
    const directory = scratchDirectory(t);
    const owner = await opener(t, directory, inline, end);
    await using db = await open(directory, { inline: status !== '3' });
    // None of the clients has a listener for errors.
    const nodeRedis = await createClient({ url: db.url }).connect();
    const subscriber = await createClient(db.nodeRedis).connect();
    const ioredis = new Redis(db.ioredis).on('close', () => closes++);
    const connection = db.ioredis;
    const [queue, events] = [new Queue('q', { connection }), new QueueEvents('q', { connection })];
    const [heard, done]: number[][] = [[], []];
    const worker = new Worker('q', async ({ data }) => done.push(data), { connection });
    let [closes, roundsLeft] = [0, 20];
    await subscriber.subscribe('news', (text) => heard.push(Number(text)));
    const repeat = async (step: (n: number) => Promise<unknown>): Promise<number[]> => {
      const numbers: number[] = [];
      while (roundsLeft > 0 || numbers.length === 0) await step(numbers.push(numbers.length + 1));
      return numbers;
    };
    await events.waitUntilReady();
    const [published, added] = await Promise.all([
      repeat((n) => ioredis.publish('news', `${n}`)),
      repeat(async (n) => {
        await (await queue.add('job', n)).waitUntilFinished(events);
        if (n === 3) owner.child.stdin?.end();
      }),
      repeat(async (n) => assert.equal(await nodeRedis.incr('a'), n)),
      repeat(async (n) => assert.deepEqual(await ioredis.multi().incr('b').exec(), [[null, n]])),
      repeat(async (n) => {
        assert.equal(await db.call('INCR', 'c'), n);
        if (db.isOwner) roundsLeft--;
      }),
    ]);
    await subscriber.ping();
    assert.deepEqual([heard, done, closes], [published, added, 0]);
    assert.deepEqual([await owner.end(), owner.errors], [[status], '']);
    await Promise.all([nodeRedis, subscriber, worker, queue, events].map((one) => one.close()));
    await ioredis.quit();
  });
}

test('a subscriber that returns two owners later has missed no event', onUnix, async (t) => {
  const directory = scratchDirectory(t);
  let db = await open(directory, { inline: true });
  const code = `
    const redis = new Redis((await open(directory, { inline: true })).ioredis);
    await redis.config('SET', 'notify-keyspace-events', 'E$');
    await redis.subscribe('__keyevent@0__:set');
    redis.on('message', (_, key) => console.log(key.slice(0, 1), key.length));
    console.log('subscribed');`;
  const subscriber = new Application(t, directory, code);
  await subscriber.line();
  subscriber.child.kill('SIGSTOP');
  for (const key of ['a'.repeat(1_000_000), 'b', 'c']) {
    await db.call('SET', key, 1);
    await db.close();
    db = await open(directory, { inline: true });
  }
  subscriber.child.kill('SIGCONT');
  for (const line of ['a 1000000', 'b 1', 'c 1']) assert.equal(await subscriber.line(), line);
  assert.equal(subscriber.errors, '');
  await db.close();
});

test('a suspended owner fails commands, but a blocked command has no limit', onUnix, async (t) => {
  const directory = scratchDirectory(t);
  const owner = await opener(t, directory, false);
  await using db = await open(directory, { timeoutMs: 800 });
  const client = await createClient({ socket: { path: db.ioredis.path, reconnectStrategy: false } })
    .on('error', () => {})
    .connect();
  const blocked = client.blPop('none', 0);
  assert.equal(await db.call('BLPOP', 'none', 1), null);
  owner.child.kill('SIGSTOP');
  // The server's thread may answer a few more calls before the signal stops it.
  const pingAlways = async (caller: Pick<typeof db, 'call'>): Promise<never> => {
    for (;;) await caller.call('PING');
  };
  const calls = [blocked, pingAlways(db), pingAlways(db.connection())];
  await Promise.all(calls.map((call) => assert.rejects(call, /has not replied for 800 ms/)));
  owner.child.kill('SIGCONT');
  assert.equal(await db.call('PING'), 'PONG');
});

test('a killed owner closes its connections', onUnix, async (t) => {
  const directory = scratchDirectory(t);
  const owner = await opener(t, directory, true);
  await using db = await open(directory, { inline: true });
  const redis = new Redis(db.ioredis);
  await redis.ping();
  const lost = assert.rejects(db.call('BLPOP', 'none', 0), /may or may not have run/);
  await until(async () => /blocked_clients:1/.test(await redis.info('clients')));
  await Promise.all([owner.kill(), once(redis, 'close'), lost]);
  await redis.quit();
});
