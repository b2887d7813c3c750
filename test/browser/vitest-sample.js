/** A user's tests, which `ioredis.test.ts` runs in Vitest's browser mode. */
import { Queue, Worker } from 'bullmq';
import Redis from 'ioredis';
import { open } from 'starling/browser';
import { serverOf } from 'starling/ioredis';
import { expect, test, vi } from 'vitest';

const nextEvent = (emitter, name) =>
  new Promise((resolve) => emitter.once(name, (...values) => resolve(values)));

test('clients of one address share a server, in the order of their calls', async () => {
  const [a, b, other] = [new Redis(), new Redis('redis://user:any@localhost'), new Redis(7000)];
  await b.ping();
  a.set('key', 'value');
  expect([await b.get('key'), await other.get('key')]).toEqual(['value', null]);
  a.defineCommand('echoed', { numberOfKeys: 0, lua: 'return ARGV[1]' });
  expect(await a.multi().incr('n').echoed('é').exec()).toEqual([
    [null, 1],
    [null, 'é'],
  ]);
  const large = Buffer.alloc(3_000_000, 'xyz');
  await a.set('large', large);
  expect((await b.getBuffer('large')).equals(large)).toBe(true);
  expect(() => serverOf(a)).toThrow('not available in a browser');
});

test('TLS is ignored', async () => {
  const clients = [
    new Redis('rediss://localhost'),
    new Redis({ tls: {} }),
    new Redis.Cluster([{ port: 6379 }], { redisOptions: { tls: {} } }),
  ];
  expect(await Promise.all(clients.map((it) => it.ping()))).toEqual(['PONG', 'PONG', 'PONG']);
});

test("ioredis-mock's data is stored before the first command", async () => {
  const scores = new Map([['m', { score: 2, value: 'm' }]]);
  const data = { text: 1, list: ['a'], set: new Set(['b']), hash: { f: 'v' }, scores, none: [] };
  const redis = new Redis({ port: 7001, db: 2, keyPrefix: 'p:', data });
  const replies = await Promise.all([
    redis.get('text'),
    redis.lrange('list', 0, -1),
    redis.smembers('set'),
    redis.hgetall('hash'),
    redis.zscore('scores', 'm').then(Number),
    redis.dbsize(),
  ]);
  expect(replies).toEqual(['1', ['a'], ['b'], { f: 'v' }, 2, 5]);
});

test('fake timers stall nothing, and make keys expire', async () => {
  vi.useFakeTimers();
  try {
    const redis = new Redis(7002);
    await redis.set('session', 1, 'EX', 60);
    vi.advanceTimersByTime(61_000);
    expect(await redis.get('session')).toBeNull();
  } finally {
    vi.useRealTimers();
  }
});

test('a subscriber of an opened database hears it, until it is closed', async () => {
  const db = await open({ directives: { requirepass: 'secret' } });
  const subscriber = new Redis({ ...db.ioredis, retryStrategy: null }).duplicate();
  await subscriber.psubscribe('news:*');
  const received = nextEvent(subscriber, 'pmessage');
  await db.call('PUBLISH', 'news:1', 'hello');
  expect(await received).toEqual(['news:*', 'news:1', 'hello']);
  const ended = nextEvent(subscriber, 'end');
  await db.close();
  await ended;
});

test('bytes are plain but decode as text, and a dump fits into a Blob', async () => {
  const db = await open();
  const ab = new Uint8Array([97, 98]);
  await db.call('SET', 'key', 'ab');
  const bytes = await db.callBuffer('GET', 'key');
  expect(bytes).toEqual(ab);
  expect(bytes).toStrictEqual(ab);
  expect(await db.connection().transactionBuffer([['MGET', 'key']])).toEqual([[ab]]);
  const copy = await open({ rdb: new Blob([await db.dump()]) });
  expect(await copy.call('GET', 'key')).toBe('ab');
});

test('a BullMQ worker processes a job', async () => {
  const connection = new Redis({ port: 7003, maxRetriesPerRequest: null });
  const queue = new Queue('sums', { connection: { port: 7003 } });
  const worker = new Worker('sums', async ({ data }) => data.a + data.b, { connection });
  const completed = nextEvent(worker, 'completed');
  await queue.add('sum', { a: 1, b: 2 });
  expect((await completed)[1]).toBe(3);
  await Promise.all([worker.close(), queue.close()]);
});
