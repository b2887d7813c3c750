/**
 * Tests typical uses of ioredis. The results are the same for both protocol versions, because
 * ioredis converts RESP3 replies to their RESP2 shape.
 *
 * (1) All tests of a protocol version share one server, which is empty at the start of each.
 */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type TestContext, test } from 'node:test';
import { Redis, type RedisOptions } from 'ioredis';
import { until } from '../until.ts';
import { durable, limit, Server } from './server.ts';

type ClientOptions = Omit<RedisOptions, 'replyMapping'>;

/** Creates a client that is closed after the test. */
type Connect = (options?: ClientOptions) => Redis;

const allBytes = Buffer.from(Array.from({ length: 256 }, (_, code) => code));

/** Waits until `count` clients are blocked. */
function clientsWait(redis: Redis, count: number): Promise<unknown> {
  return until(async () => (await redis.info('clients')).includes(`\nblocked_clients:${count}\r`));
}

/** Decrements a stock count if enough is left. */
const takeScript = {
  numberOfKeys: 1,
  lua: `
    local left = tonumber(redis.call('GET', KEYS[1]) or 0) - ARGV[1]
    if left < 0 then return redis.error_reply('SOLDOUT only ' .. left + ARGV[1] .. ' left') end
    redis.call('SET', KEYS[1], left)
    return {left, KEYS[1]}`,
};

interface Shop {
  take(key: string, count: number): Promise<[left: number, key: string]>;
}

function connectShop(connect: Connect, options: ClientOptions = {}): Redis & Shop {
  return connect({ ...options, scripts: { take: takeScript } }) as Redis & Shop;
}

type Entry = [id: string, fields: string[]];

const cases: Readonly<Record<string, (connect: Connect) => Promise<void>>> = {
  'reads and writes values of all types': async (connect) => {
    const redis = connect();
    assert.equal(await redis.set('s', 'value', 'EX', 1000), 'OK');
    assert.equal(await redis.get('s'), 'value');
    assert.equal(await redis.get('missing'), null);
    assert.equal(await redis.incrby('n', 5), 5);
    assert.equal(await redis.incrbyfloat('n', 0.5), '5.5');
    assert.equal(await redis.hset('h', { name: 'a', constructor: 'b' }), 2);
    assert.deepEqual(await redis.hgetall('h'), { name: 'a', constructor: 'b' });
    assert.equal(await redis.rpush('l', 'a', 'b', 'c'), 3);
    assert.deepEqual(await redis.lrange('l', 0, -1), ['a', 'b', 'c']);
    assert.equal(await redis.sadd('t', '1', '2', '2'), 2);
    assert.deepEqual((await redis.smembers('t')).sort(), ['1', '2']);
    assert.equal(await redis.zadd('z', '1.5', 'a', '-inf', 'b'), 2);
    assert.deepEqual(await redis.zrange('z', '0', '-1', 'WITHSCORES'), ['b', '-inf', 'a', '1.5']);
    assert.equal(await redis.type('z'), 'zset');
  },

  'keeps every byte of keys and values': async (connect) => {
    const redis = connect();
    await redis.set(allBytes, allBytes);
    assert.deepEqual(await redis.getBuffer(allBytes), allBytes);
    const long = Buffer.alloc(2_000_000, allBytes);
    await redis.set('long', long);
    assert.deepEqual(await redis.getBuffer('long'), long);
    await redis.set('text', 'naïve ✓');
    assert.equal(await redis.get('text'), 'naïve ✓');
  },

  'pipelines, and takes errors one by one': async (connect) => {
    const redis = connect();
    const pipeline = redis.pipeline();
    for (let i = 0; i < 5000; i++) pipeline.incr('n');
    const counted = await pipeline.exec();
    assert.deepEqual(counted?.at(-1), [null, 5000]);
    const replies = await redis.pipeline().set('k', 'x').lpush('k', 'y').get('k').exec();
    assert.deepEqual(replies?.[0], [null, 'OK']);
    assert.match(String(replies?.[1][0]), /WRONGTYPE Operation against a key/);
    assert.deepEqual(replies?.[2], [null, 'x']);
    await assert.rejects(redis.call('NOSUCH', 'a', 'b'), {
      message: "ERR unknown command 'NOSUCH', with args beginning with: 'a' 'b' ",
    });
  },

  'pipelines concurrent commands automatically': async (connect) => {
    const redis = connect({ enableAutoPipelining: true });
    const numbers = Array.from({ length: 1000 }, (_, i) => String(i));
    await Promise.all(numbers.map((number) => redis.set(`k${number}`, number)));
    const values = await Promise.all(numbers.map((number) => redis.get(`k${number}`)));
    assert.deepEqual(values, numbers);
  },

  'runs transactions, and a watched key that changes stops one': async (connect) => {
    const [redis, other] = [connect(), connect()];
    assert.deepEqual(await redis.multi().set('a', 1).incr('a').get('a').exec(), [
      [null, 'OK'],
      [null, 2],
      [null, '2'],
    ]);
    await redis.watch('a');
    await other.set('a', 7);
    assert.equal(await redis.multi().set('a', 3).exec(), null);
    assert.equal(await redis.get('a'), '7');
    await assert.rejects(redis.multi().set('a', 1).call('set', 'a').exec(), /EXECABORT/);
    assert.equal(await redis.get('a'), '7');
  },

  'loses no update when all watch the key they change': async (connect) => {
    const clients = Array.from({ length: 5 }, () => connect());
    const raise = async (redis: Redis): Promise<void> => {
      for (let done = 0; done < 20;) {
        await redis.watch('n');
        const n = Number(await redis.get('n'));
        const replies = await redis
          .multi()
          .set('n', n + 1)
          .exec();
        if (replies !== null) done++;
      }
    };
    await Promise.all(clients.map(raise));
    assert.equal(await clients[0].get('n'), '100');
  },

  'runs scripts as commands of its own': async (connect) => {
    const redis = connectShop(connect, { keyPrefix: 'shop:' });
    await redis.set('tea', 10);
    assert.deepEqual(await redis.take('tea', 3), [7, 'shop:tea']);
    await assert.rejects(redis.take('tea', 8), /^ReplyError: SOLDOUT only 7 left/);
    assert.equal(await redis.script('FLUSH'), 'OK');
    assert.deepEqual(await redis.take('tea', 1), [6, 'shop:tea']);
    const pipeline = redis.pipeline() as unknown as Shop & ReturnType<Redis['pipeline']>;
    void pipeline.take('tea', 2);
    void pipeline.take('tea', 5);
    const replies = await pipeline.get('tea').exec();
    assert.deepEqual(replies?.[0], [null, [4, 'shop:tea']]);
    assert.match(String(replies?.[1][0]), /SOLDOUT only 4 left/);
    assert.deepEqual(replies?.[2], [null, '4']);
  },

  'shares a stream among the consumers of a group': async (connect) => {
    const [redis, ...workers] = [connect(), connect(), connect()];
    assert.equal(await redis.xgroup('CREATE', 'orders', 'pack', '$', 'MKSTREAM'), 'OK');
    const packed: string[] = [];
    const work = async (worker: Redis, name: string): Promise<void> => {
      while (packed.length < 100) {
        const read = await worker.xreadgroup(
          ...(['GROUP', 'pack', name, 'COUNT', 7, 'BLOCK', 50] as const),
          ...(['STREAMS', 'orders', '>'] as const),
        );
        for (const [, entries] of (read ?? []) as [string, Entry[]][]) {
          packed.push(...entries.map(([, [, n]]) => n));
          await worker.xack('orders', 'pack', ...entries.map(([id]) => id));
        }
      }
    };
    const numbers = Array.from({ length: 100 }, (_, n) => `${n}`);
    const working = workers.map((worker, i) => work(worker, `worker ${i}`));
    await clientsWait(redis, 2);
    await Promise.all(numbers.map((n) => redis.xadd('orders', '*', 'n', n)));
    await Promise.all(working);
    assert.deepEqual(
      packed.toSorted((a, b) => Number(a) - Number(b)),
      numbers,
    );
    assert.deepEqual(await redis.xpending('orders', 'pack'), [0, null, null, null]);
  },

  'takes over what a dead consumer of a group has left': async (connect) => {
    const redis = connect();
    await redis.xgroup('CREATE', 'orders', 'pack', '0', 'MKSTREAM');
    const id = await redis.xadd('orders', 'MAXLEN', '~', 1000, '*', 'n', '1');
    assert(id !== null);
    const readAs = (name: string, from: string) =>
      redis.xreadgroup('GROUP', 'pack', name, 'STREAMS', 'orders', from);
    assert.deepEqual(await readAs('dead', '>'), [['orders', [[id, ['n', '1']]]]]);
    assert.equal(await readAs('heir', '>'), null);
    const claimed = await redis.xautoclaim('orders', 'pack', 'heir', 0, '0');
    assert.deepEqual(claimed, ['0-0', [[id, ['n', '1']]], []]);
    assert.deepEqual(await readAs('heir', '0'), [['orders', [[id, ['n', '1']]]]]);
    const pending = await redis.xpending('orders', 'pack', '-', '+', 10);
    assert.deepEqual((pending[0] as unknown[]).slice(0, 2), [id, 'heir']);
    assert.equal(await redis.xack('orders', 'pack', id), 1);
    assert.deepEqual(await readAs('heir', '0'), [['orders', []]]);
  },

  'notifies another connection that a key it has read changed': async (connect) => {
    const [redis, reader, listener] = [connect(), connect(), connect({ protocol: 2 })];
    await redis.mset('a', 1, 'b', 1);
    const id = await listener.client('ID');
    await listener.subscribe('__redis__:invalidate');
    assert.equal(await reader.client('TRACKING', 'ON', 'REDIRECT', id, 'NOLOOP'), 'OK');
    assert.deepEqual(await reader.mget('a', 'b'), ['1', '1']);
    const reported = once(listener, 'message');
    await reader.set('a', 2);
    await redis.set('b', 2);
    assert.deepEqual(await reported, ['__redis__:invalidate', 'b']);
  },

  'publishes and subscribes': async (connect) => {
    const [redis, listener] = [connect(), connect()];
    assert.equal(await listener.subscribe('news', 'other'), 2);
    assert.equal(await listener.psubscribe('n*'), 3);
    const message = once(listener, 'message');
    const byPattern = once(listener, 'pmessage');
    assert.equal(await redis.publish('news', 'hello'), 2);
    assert.deepEqual(await message, ['news', 'hello']);
    assert.deepEqual(await byPattern, ['n*', 'news', 'hello']);
    // ioredis completes an UNSUBSCRIBE without arguments only when no subscription remains. If a
    // pattern subscription remained, the call would hang, as it does with Redis.
    assert.equal(await listener.punsubscribe('n*'), 2);
    assert.equal(await listener.unsubscribe(), 0);
    assert.equal(await listener.ping(), 'PONG');
    assert.equal(await redis.publish('news', 'nobody'), 0);
    assert.equal(await listener.unsubscribe(), 0);
    assert.equal(await listener.punsubscribe(), 0);
    assert.equal(await listener.get('k'), null);
  },

  'waits for elements': async (connect) => {
    const [redis, waiting] = [connect(), connect()];
    const popped = waiting.blpop('q', 'r', 0);
    await clientsWait(redis, 1);
    await redis.rpush('r', 'job');
    assert.deepEqual(await popped, ['r', 'job']);
    const least = waiting.bzpopmin('z', 0);
    await clientsWait(redis, 1);
    await redis.zadd('z', 3, 'least');
    assert.deepEqual(await least, ['z', 'least', '3']);
    const moved = waiting.blmove('todo', 'doing', 'RIGHT', 'LEFT', 0);
    await clientsWait(redis, 1);
    await redis.lpush('todo', 'task');
    assert.equal(await moved, 'task');
    assert.deepEqual(await redis.lrange('doing', 0, -1), ['task']);
    assert.equal(await waiting.blpop('q', 0.01), null);
  },

  'scans keys and collections in streams': async (connect) => {
    const redis = connect();
    const names = Array.from({ length: 1000 }, (_, i) => `key:${i}`);
    await redis.mset(names.flatMap((name) => [name, '1']));
    await redis.sadd('set', ...names);
    const keys = new Set<string>();
    for await (const some of redis.scanStream({ match: 'key:*', count: 100 })) {
      for (const key of some) keys.add(key);
    }
    assert.deepEqual([...keys].sort(), [...names].sort());
    const members = new Set<string>();
    for await (const some of redis.sscanStream('set', { count: 50 })) {
      for (const member of some) members.add(member);
    }
    assert.deepEqual([...members].sort(), [...names].sort());
  },

  'comes back after its connection was closed': async (connect) => {
    const [admin, redis] = [connect(), connect({ retryStrategy: () => 10 })];
    await redis.set('k', 'v');
    const id = await redis.client('ID');
    const ready = once(redis, 'ready');
    assert.equal(await admin.client('KILL', 'ID', id), 1);
    await ready;
    assert.equal(await redis.get('k'), 'v');
    assert.notEqual(await redis.client('ID'), id);
  },

  'gives its password, its database and its name': async (connect) => {
    const admin = connect();
    await admin.config('SET', 'requirepass', 'secret');
    const redis = connect({ password: 'secret', db: 3, connectionName: 'me' });
    await redis.set('k', 'v');
    assert.equal(await redis.client('GETNAME'), 'me');
    assert.match(String(await redis.client('INFO')), / name=me .* db=3 /);
    const stranger = connect({ password: 'wrong', retryStrategy: () => null });
    const failed = once(stranger, 'error');
    await assert.rejects(stranger.get('k'));
    assert.match(String((await failed)[0]), /WRONGPASS/);
    await admin.config('SET', 'requirepass', '');
  },
};

const comesBack = 'goes on where it was after the server has been killed and started again';

async function restart(server: Server, connect: Connect): Promise<void> {
  const patient = { retryStrategy: () => 10, maxRetriesPerRequest: null };
  const redis = connectShop(connect, patient);
  const [waiting, listener] = [connect(patient), connect(patient)];
  // The clients emit connection errors while the server is down.
  for (const client of [redis, waiting, listener]) client.on('error', () => {});
  await redis.set('tea', 10);
  await redis.take('tea', 1);
  await listener.subscribe('news');
  const popped = waiting.blpop('q', 0);
  await clientsWait(redis, 1);
  await server.kill();
  const taken = redis.take('tea', 2);
  await server.startAgain();
  assert.deepEqual(await taken, [7, 'tea']);
  await clientsWait(redis, 1);
  await redis.rpush('q', 'job');
  assert.deepEqual(await popped, ['q', 'job']);
  const message = once(listener, 'message');
  await until(async () => (await redis.publish('news', 'back')) === 1);
  assert.deepEqual(await message, ['news', 'back']);
}

for (const protocol of [2, 3] as const) {
  const connector =
    (t: TestContext, port: number): Connect =>
    (options = {}) => {
      const redis = new Redis(port, '127.0.0.1', { protocol, ...options });
      t.after(() => redis.disconnect());
      return redis;
    };

  test(`ioredis in RESP${protocol}`, async (t) => {
    const { port } = await Server.start(t);
    for (const [name, run] of Object.entries(cases)) {
      await t.test(name, limit, async (t) => {
        const connect = connector(t, port);
        await connect().flushall();
        await run(connect);
      });
    }
  });

  test(`ioredis in RESP${protocol} ${comesBack}`, limit, async (t) => {
    const server = await Server.start(t, durable);
    await restart(server, connector(t, server.port));
  });
}
