/** The drop-in clients with `node:test`, and `startServer` on the same transport. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { test } from 'node:test';
import * as realIoredis from 'ioredis';
import * as realRedis from 'redis';
import { startServer } from 'starling';
import * as ioredis from 'starling/ioredis';
import * as redis from 'starling/redis';

const { default: Redis, serverOf } = ioredis;

test('startServer cannot listen here', async () => {
  await assert.rejects(startServer(), /the network is forbidden/);
  process.exitCode = 0;
});

test('startServer with listen: false serves the real clients, also after a fork', async () => {
  const server = await startServer({ listen: false, directives: { requirepass: 'secret' } });
  await new realIoredis.Redis(server.ioredis).set('k', 'v');
  const fork = await server.fork();
  assert.equal(await (await realRedis.createClient(fork.nodeRedis).connect()).get('k'), 'v');
  await assert.rejects(startServer({ listen: false, rest: true }), /rest cannot be used/);
});

test("a server's own options and URL lead the drop-in clients to that server", async () => {
  const named = serverOf('redis://named.invalid');
  await named.load({ k: 'named' });
  assert.equal(await new Redis(named.url).get('k'), 'named');
  assert.equal(await (await realRedis.createClient(named.nodeRedis).connect()).get('k'), 'named');
  for (const [i, server] of [
    named,
    await named.fork(),
    await startServer({ listen: false }),
  ].entries()) {
    await server.load({ k: `server ${i}` });
    const first = new Redis(server.ioredis).duplicate();
    const second = redis.createClient(server.nodeRedis).duplicate({ socket: { noDelay: true } });
    await second.connect();
    assert.deepEqual([await first.get('k'), await second.get('k')], [`server ${i}`, `server ${i}`]);
    assert.ok(serverOf(first) === server && redis.serverOf(second) === server);
  }
});

test("node-redis's classes connect in memory too, and clusters are refused at once", async () => {
  const { RedisClient, RedisClientPool, RedisCluster, RedisSentinel } = redis;
  const options = { url: 'redis://classes.invalid' };
  const clients = [
    RedisClient.create(options),
    RedisClient.factory()(options),
    new RedisClient(options),
  ];
  assert.ok(clients.every((client) => client instanceof RedisClient));
  for (const [i, client] of [...clients, RedisClientPool.create(options)].entries()) {
    await client.connect();
    assert.equal(await client.sendCommand(['INCR', 'n']), i + 1);
  }
  assert.throws(() => RedisCluster.create({ rootNodes: [options] }), /use startCluster/);
  assert.throws(() => RedisSentinel.create({}), /use startSentinel/);
  const undo = ioredis.interceptClients();
  assert.throws(() => new realIoredis.Cluster([options.url]), /use startCluster/);
  undo();
});

test('the modules have every export of the real ones', () => {
  const missing = (real, own) => Object.keys(real.default).filter((name) => !(name in own));
  assert.deepEqual(missing(realRedis, redis), []);
  assert.deepEqual(missing(realIoredis, ioredis), []);
  assert.ok(new Redis() instanceof realIoredis.Redis);
});

test('mock timers move the clock', async (t) => {
  t.mock.timers.enable({ apis: ['Date', 'setTimeout', 'setImmediate'] });
  const client = new Redis();
  await client.set('k', 'v', 'EX', 60);
  const popped = new Redis().brpop('list', 60);
  await client.ping();
  t.mock.timers.tick(60_000);
  assert.deepEqual([await popped, await client.get('k')], [null, null]);
});

test('a paused server makes commands time out, also those of a new client', async () => {
  const server = serverOf('redis://paused');
  await server.pause();
  const client = new Redis({ host: 'paused', commandTimeout: 20 }).on('error', () => {});
  await assert.rejects(client.get('k'), /Command timed out/);
  client.disconnect();
});

test('large values and long pipelines cross the transport', async () => {
  const client = new Redis();
  const value = Buffer.alloc(5_000_000, 'starling');
  await client.set('large', value);
  assert.ok(value.equals(await client.getBuffer('large')));
  const replies = await Promise.all(Array.from({ length: 20_000 }, () => client.incr('n')));
  assert.ok(replies.every((reply, i) => reply === i + 1));
  await client.set('last', 'é');
  const { commands } = serverOf(client);
  assert.deepEqual([commands.length, commands.at(-1)], [10_000, ['SET', 'last', 'é']]);
});

test('a script that never ends can be killed', async () => {
  const client = new Redis({ host: 'busy' });
  const other = client.duplicate();
  await other.config('SET', 'busy-reply-threshold', 10);
  const ended = assert.rejects(client.eval('while true do end', 0), /killed/);
  await assert.rejects(other.get('k'), /BUSY/);
  await other.script('KILL');
  await ended;
});

test('ready waits for a listener that is added many promise jobs later', async () => {
  const clients = [new Redis(), redis.createClient()];
  clients[0].set('k', 'v');
  clients[1].connect();
  for (let i = 0; i < 1000; i++) await null;
  assert.deepEqual([clients[0].status, clients[1].isReady], ['connecting', false]);
  await Promise.all(clients.map((client) => once(client, 'ready')));
});

test('an address refuses connections until that is undone', async () => {
  const url = 'redis://down.invalid:1234';
  const undo = ioredis.refuseConnections(url);
  const client = new Redis(url, { retryStrategy: () => 1 }).on('error', () => {});
  assert.equal((await once(client, 'error'))[0].message, 'connect ECONNREFUSED down.invalid:1234');
  const other = redis.createClient({ url, socket: { reconnectStrategy: false } });
  await assert.rejects(other.on('error', () => {}).connect(), { code: 'ECONNREFUSED' });
  undo();
  assert.equal(await client.ping(), 'PONG');
  assert.throws(() => redis.refuseConnections('localhost:1'), /expected a URL/);
});

test("node-redis's other ways to create a client connect in memory or throw", async () => {
  const duplicate = await redis.createClient().duplicate({ socket: undefined }).connect();
  assert.equal(await duplicate.ping(), 'PONG');
  const url = 'redis://multi.invalid';
  const options = { databases: [{ options: { url } }] };
  const undo = redis.interceptClients();
  assert.throws(() => redis.createMultiDbCluster(options), /use startCluster/);
  const { client } = redis.createMultiDbClient(options);
  await client.connect();
  await client.set('k', 'multi');
  await client.close();
  const direct = await new realRedis.RedisClient({ url }).connect();
  assert.equal(await direct.sendCommand(['GET', 'k']), 'multi');
  undo();
});

test('a real client that is not intercepted causes a warning', async (t) => {
  const warn = t.mock.method(process, 'emitWarning', () => {});
  const attempt = (port) => once(new realIoredis.Redis(port), 'error');
  await attempt(50_000);
  assert.equal(warn.mock.callCount(), 0);
  assert.match((await attempt(6379))[0].message, /the network is forbidden/);
  assert.match(warn.mock.calls[0].arguments[0], /real server at localhost:6379.*interceptClients/);
  process.exitCode = 0;
});
