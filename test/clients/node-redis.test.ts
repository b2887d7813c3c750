/**
 * Tests typical uses of node-redis.
 *
 * (1) All tests of a protocol version share one server, which is empty at the start of each.
 */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type TestContext, test } from 'node:test';
import {
  BasicClientSideCache,
  type CommandParser,
  createClient,
  createClientPool,
  defineScript,
  ErrorReply,
  RESP_TYPES,
  WatchError,
} from 'redis';
import { until } from '../until.ts';
import { durable, limit, peer, Server } from './server.ts';

type Version = 2 | 3;

interface ClientOptions {
  readonly password?: string;
  readonly name?: string;
  readonly database?: number;
  readonly clientSideCache?: BasicClientSideCache;
  /** Disables reconnection. */
  readonly triesOnce?: boolean;
}

/** Creates a connected client that is closed after the test. */
type Connect = (options?: ClientOptions) => ReturnType<typeof connected>;

const allBytes = Buffer.from(Array.from({ length: 256 }, (_, code) => code));

/** Decrements a stock count if enough is left. */
const takeBody = `
  local left = tonumber(redis.call('GET', keys[1]) or 0) - args[1]
  if left < 0 then return redis.error_reply('SOLDOUT only ' .. left + args[1] .. ' left') end
  redis.call('SET', keys[1], left)
  return {left, keys[1]}`;
const takeFunction = `#!lua name=shop
  redis.register_function('take', function(keys, args) ${takeBody} end)`;
const take = {
  NUMBER_OF_KEYS: 1,
  parseCommand(parser: CommandParser, key: string, count: number) {
    parser.pushKey(key);
    parser.push(`${count}`);
  },
  transformReply: (reply: unknown) => reply as [left: number, key: string],
};
const takeScript = defineScript({ ...take, SCRIPT: `local keys, args = KEYS, ARGV ${takeBody}` });

async function connected(
  t: TestContext,
  { port, version }: { readonly port: number; readonly version: Version },
  { triesOnce = false, ...options }: ClientOptions = {},
) {
  const redis = createClient({
    RESP: version,
    socket: { port, host: '127.0.0.1', reconnectStrategy: triesOnce ? false : 10 },
    // On a busy host, a long pipeline outlasts the default of 5 seconds.
    commandOptions: { timeout: 60_000 },
    scripts: { take: takeScript },
    functions: { shop: { take } },
    ...options,
  });
  // A client that the server disconnects emits an error and reconnects automatically.
  redis.on('error', () => {});
  t.after(() => {
    if (redis.isOpen) redis.destroy();
  });
  await redis.connect();
  return redis;
}

type Client = Awaited<ReturnType<typeof connected>>;

/** Waits until `count` clients are blocked. */
function clientsWait(redis: Client, count: number): Promise<unknown> {
  return until(async () => (await redis.info('clients')).includes(`\nblocked_clients:${count}\r`));
}

const cases: Readonly<Record<string, (connect: Connect, version: Version) => Promise<void>>> = {
  'reads and writes values of all types': async (connect) => {
    const redis = await connect();
    assert.equal(await redis.set('s', 'value', { EX: 1000 }), 'OK');
    assert.equal(await redis.get('s'), 'value');
    assert.equal(await redis.get('missing'), null);
    assert.equal(await redis.incrBy('n', 5), 5);
    assert.equal(await redis.hSet('h', { name: 'a', other: 'b' }), 2);
    assert.deepEqual({ ...(await redis.hGetAll('h')) }, { name: 'a', other: 'b' });
    assert.equal(await redis.rPush('l', ['a', 'b', 'c']), 3);
    assert.deepEqual(await redis.lRange('l', 0, -1), ['a', 'b', 'c']);
    assert.equal(await redis.sAdd('t', ['1', '2', '2']), 2);
    assert.deepEqual([...(await redis.sMembers('t'))].sort(), ['1', '2']);
    const scored = [
      { score: Number.NEGATIVE_INFINITY, value: 'b' },
      { score: 1.5, value: 'a' },
    ];
    assert.equal(await redis.zAdd('z', scored), 2);
    const members = await redis.zRangeWithScores('z', 0, -1);
    assert.deepEqual(
      members.map((one) => ({ ...one })),
      scored,
    );
    assert.equal(await redis.zScore('z', 'a'), 1.5);
    assert.equal(await redis.type('z'), 'zset');
  },

  'lets fields of hashes expire': async (connect) => {
    // Requires Redis 8.0.
    if (peer !== undefined) return;
    const redis = await connect();
    const expiration = { type: 'PX', value: 1 } as const;
    assert.equal(await redis.hSetEx('h', { soon: 'a' }, { expiration }), 1);
    assert.equal(await redis.hSet('h', { later: 'b', never: 'c' }), 2);
    assert.deepEqual(await redis.hExpire('h', ['later', 'missing'], 100, 'NX'), [1, -2]);
    await until(async () => (await redis.hLen('h')) === 2);
    const [left, ...others] = (await redis.hTTL('h', ['later', 'never', 'soon'])) ?? [];
    assert.ok(left > 0 && left <= 100);
    assert.deepEqual(others, [-1, -2]);
    assert.deepEqual(await redis.hGetEx('h', 'later', { expiration: 'PERSIST' }), ['b']);
    assert.deepEqual(await redis.hGetDel('h', ['later', 'soon']), ['b', null]);
    assert.deepEqual((await redis.hScanNoValues('h', '0')).fields, ['never']);
  },

  'keeps every byte of keys and values': async (connect) => {
    const redis = await connect();
    const binary = redis.withTypeMapping({ [RESP_TYPES.BLOB_STRING]: Buffer });
    await redis.set(allBytes, allBytes);
    assert.deepEqual(await binary.get(allBytes), allBytes);
    const long = Buffer.alloc(2_000_000, allBytes);
    await redis.set('long', long);
    assert.deepEqual(await binary.get('long'), long);
  },

  'pipelines, and takes errors one by one': async (connect) => {
    const redis = await connect();
    const counted = await Promise.all(Array.from({ length: 5000 }, () => redis.incr('n')));
    assert.equal(counted.at(-1), 5000);
    await redis.set('k', 'x');
    const [pushed, got] = await Promise.allSettled([redis.lPush('k', 'y'), redis.get('k')]);
    assert(pushed.status === 'rejected');
    assert.match(String(pushed.reason), /WRONGTYPE Operation against a key/);
    assert(got.status === 'fulfilled');
    assert.equal(got.value, 'x');
    await assert.rejects(redis.sendCommand(['NOSUCH', 'a']), ErrorReply);
  },

  'runs transactions, and a watched key that changes stops one': async (connect) => {
    const [redis, other] = [await connect(), await connect()];
    assert.deepEqual(await redis.multi().set('a', 1).incr('a').get('a').exec(), ['OK', 2, '2']);
    await redis.watch('a');
    await other.set('a', '7');
    await assert.rejects(redis.multi().set('a', 3).exec(), WatchError);
    assert.equal(await redis.get('a'), '7');
  },

  'loses no update when all watch the key they change': async (connect, version) => {
    const redis = await connect();
    const { port } = redis.options.socket as { port: number };
    const pool = createClientPool({ RESP: version, socket: { port, host: '127.0.0.1' } });
    await pool.connect();
    const raise = async (): Promise<void> => {
      const raised = pool.execute(async (client) => {
        await client.watch('n');
        const n = Number(await client.get('n'));
        await client
          .multi()
          .set('n', n + 1)
          .exec();
      });
      await raised.catch((error) => {
        assert(error instanceof WatchError);
        return raise();
      });
    };
    try {
      await Promise.all(Array.from({ length: 100 }, raise));
    } finally {
      pool.destroy();
    }
    assert.equal(await redis.get('n'), '100');
  },

  'runs scripts and functions as commands of its own': async (connect) => {
    const redis = await connect();
    await redis.set('tea', 10);
    assert.deepEqual(await redis.take('tea', 3), [7, 'tea']);
    assert.equal(await redis.scriptFlush(), 'OK');
    await assert.rejects(redis.take('tea', 8), /SOLDOUT only 7 left/);
    assert.equal(await redis.functionLoad(takeFunction, { REPLACE: true }), 'shop');
    assert.deepEqual(await redis.shop.take('tea', 2), [5, 'tea']);
    await assert.rejects(redis.shop.take('tea', 8), /SOLDOUT only 5 left/);
    const replies = await redis.multi().take('tea', 1).shop.take('tea', 1).get('tea').exec();
    assert.deepEqual(replies, [[4, 'tea'], [3, 'tea'], '3']);
  },

  'shares a stream among the consumers of a group': async (connect) => {
    const [redis, ...workers] = [await connect(), await connect(), await connect()];
    await redis.xGroupCreate('orders', 'pack', '$', { MKSTREAM: true });
    const packed: number[] = [];
    const work = async (worker: Client, name: string): Promise<void> => {
      const from = { key: 'orders', id: '>' };
      while (packed.length < 100) {
        const read = await worker.xReadGroup('pack', name, from, { COUNT: 7, BLOCK: 50 });
        for (const { id, message } of read?.[0].messages ?? []) {
          packed.push(Number(message.n));
          await worker.xAck('orders', 'pack', id);
        }
      }
    };
    const numbers = Array.from({ length: 100 }, (_, n) => n);
    const working = workers.map((worker, i) => work(worker, `worker ${i}`));
    await clientsWait(redis, 2);
    await Promise.all(numbers.map((n) => redis.xAdd('orders', '*', { n: `${n}` })));
    await Promise.all(working);
    assert.deepEqual(
      packed.toSorted((a, b) => a - b),
      numbers,
    );
    assert.equal((await redis.xPending('orders', 'pack')).pending, 0);
  },

  'takes over what a dead consumer of a group has left': async (connect) => {
    const redis = await connect();
    await redis.xGroupCreate('orders', 'pack', '0', { MKSTREAM: true });
    const id = await redis.xAdd('orders', '*', { n: '1' });
    const [read] = (await redis.xReadGroup('pack', 'dead', { key: 'orders', id: '>' })) ?? [];
    assert.equal(read.messages[0].id, id);
    const claimed = await redis.xAutoClaim('orders', 'pack', 'heir', 0, '0');
    assert.deepEqual({ ...claimed.messages[0]?.message }, { n: '1' });
    const [pending] = await redis.xPendingRange('orders', 'pack', '-', '+', 10);
    assert.deepEqual([pending.id, pending.consumer], [id, 'heir']);
    assert.equal(await redis.xAck('orders', 'pack', id), 1);
    const [group] = await redis.xInfoGroups('orders');
    assert.deepEqual([group.pending, group.lag, group['entries-read']], [0, 0, 1]);
  },

  'caches a value until another client changes it': async (connect, version) => {
    // The client needs RESP3 push messages for this.
    if (version === 2) return;
    const cache = new BasicClientSideCache();
    const [redis, reader] = [await connect(), await connect({ clientSideCache: cache })];
    await redis.mSet({ a: '1', b: '1' });
    for (let i = 0; i < 3; i++) assert.equal(await reader.get('a'), '1');
    assert.deepEqual([cache.stats().hitCount, cache.stats().missCount], [2, 1]);
    const reported = once(cache, 'invalidate');
    await redis.set('a', '2');
    assert.deepEqual(String((await reported)[0]), 'a');
    assert.equal(await reader.get('a'), '2');
    await redis.hSet('h', 'f', 'v');
    assert.equal(await reader.hGet('h', 'f'), 'v');
    await redis.flushAll();
    await until(async () => cache.size() === 0);
    assert.equal(await reader.hGet('h', 'f'), null);
  },

  'publishes and subscribes': async (connect, version) => {
    const [redis, listener] = [await connect(), await connect()];
    const received: string[] = [];
    const all = new Promise<void>((done) => {
      const note = (message: string, channel: string): void => {
        received.push(`${channel}: ${message}`);
        if (received.length === 3) done();
      };
      void listener.subscribe(['news', 'other'], note);
      void listener.pSubscribe('n*', note);
      void listener.sSubscribe('shard', note);
    });
    // The PING is queued after the three subscriptions.
    assert.equal(await listener.ping(), version === 2 ? 'pong' : 'PONG');
    assert.equal(await redis.publish('news', 'hello'), 2);
    assert.equal(await redis.sPublish('shard', 'hello'), 1);
    await all;
    assert.deepEqual(received, ['news: hello', 'news: hello', 'shard: hello']);
    await listener.unsubscribe();
    await listener.pUnsubscribe();
    await listener.sUnsubscribe();
    assert.equal(await redis.publish('news', 'nobody'), 0);
    // In RESP2, a node-redis client that has ever subscribed returns Buffers, even with Redis.
    assert.equal(String(await listener.ping()), 'PONG');
    assert.equal(String(await listener.set('k', 'v')), 'OK');
  },

  'waits for elements': async (connect) => {
    const [redis, waiting] = [await connect(), await connect()];
    const popped = waiting.blPop(['q', 'r'], 0);
    await clientsWait(redis, 1);
    await redis.rPush('r', 'job');
    assert.deepEqual({ ...(await popped) }, { key: 'r', element: 'job' });
    const least = waiting.bzPopMin('z', 0);
    await clientsWait(redis, 1);
    await redis.zAdd('z', { score: 3, value: 'least' });
    assert.deepEqual({ ...(await least) }, { key: 'z', value: 'least', score: 3 });
    assert.equal(await waiting.blPop('q', 0.01), null);
  },

  'iterates over keys and collections': async (connect) => {
    const redis = await connect();
    const names = Array.from({ length: 1000 }, (_, i) => `key:${i}`);
    await redis.mSet(names.map((name): [string, string] => [name, '1']));
    await redis.hSet('hash', Object.fromEntries(names.map((name) => [name, '1'])));
    const keys = new Set<string>();
    for await (const some of redis.scanIterator({ MATCH: 'key:*', COUNT: 100 })) {
      for (const key of some) keys.add(key);
    }
    assert.deepEqual([...keys].sort(), [...names].sort());
    const fields = new Set<string>();
    for await (const some of redis.hScanIterator('hash', { COUNT: 50 })) {
      for (const { field } of some) fields.add(field);
    }
    assert.deepEqual([...fields].sort(), [...names].sort());
  },

  'comes back after its connection was closed': async (connect) => {
    const [admin, redis] = [await connect(), await connect()];
    await redis.set('k', 'v');
    const id = await redis.clientId();
    const ready = new Promise((done) => redis.once('ready', done));
    assert.equal(await admin.clientKill({ filter: 'ID', id }), 1);
    await ready;
    assert.equal(await redis.get('k'), 'v');
    assert.notEqual(await redis.clientId(), id);
  },

  'gives its password, its database and its name': async (connect, version) => {
    const admin = await connect();
    await admin.configSet('requirepass', 'secret');
    const redis = await connect({ password: 'secret', name: 'me', database: 3 });
    const { db, libName, name } = await redis.clientInfo();
    assert.deepEqual({ db, name }, { db: 3, name: 'me' });
    // `CLIENTS_PEER` might name Redis 7.0, which does not record library names.
    if (peer === undefined) assert.equal(libName, 'node-redis');
    const { proto } = await redis.hello(version);
    assert.equal(proto, version);
    await assert.rejects(connect({ password: 'wrong', triesOnce: true }), /WRONGPASS/);
    await assert.rejects(redis.auth({ password: 'wrong' }), /WRONGPASS/);
    await admin.configSet('requirepass', '');
  },
};

const comesBack = 'goes on where it was after the server has been killed and started again';

/** Retries while a restarted server is loading its data. */
async function afterLoading<Value>(run: () => Promise<Value>): Promise<Value> {
  for (;;) {
    try {
      return await run();
    } catch (error) {
      if (!String(error).includes('LOADING')) throw error;
    }
  }
}

async function restart(server: Server, connect: Connect): Promise<void> {
  const [redis, waiting, listener] = [await connect(), await connect(), await connect()];
  await redis.set('tea', 10);
  await redis.take('tea', 1);
  const message = new Promise((done) => void listener.subscribe('news', done));
  await listener.ping();
  // The client does not resend a command that may already have run.
  const rejected = assert.rejects(waiting.blPop('q', 0), /Socket closed unexpectedly/);
  await clientsWait(redis, 1);
  await server.kill();
  await rejected;
  const popped = afterLoading(() => waiting.blPop('q', 0));
  const taken = afterLoading(() => redis.take('tea', 2));
  await server.startAgain();
  assert.deepEqual(await taken, [7, 'tea']);
  await clientsWait(redis, 1);
  await redis.rPush('q', 'job');
  assert.deepEqual({ ...(await popped) }, { key: 'q', element: 'job' });
  await until(async () => (await redis.publish('news', 'back')) === 1);
  assert.equal(await message, 'back');
}

for (const version of [2, 3] as const) {
  test(`node-redis in RESP${version}`, async (t) => {
    const { port } = await Server.start(t);
    for (const [name, run] of Object.entries(cases)) {
      await t.test(name, limit, async (t) => {
        const connect: Connect = (options) => connected(t, { port, version }, options);
        const admin = await connect();
        await admin.flushAll();
        await run(connect, version);
      });
    }
  });

  test(`node-redis in RESP${version} ${comesBack}`, limit, async (t) => {
    const server = await Server.start(t, durable);
    await restart(server, (options) => connected(t, { port: server.port, version }, options));
  });
}
