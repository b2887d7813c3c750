// The typed client with every client library. `lock.js` and `queue.js` are the manual's modules.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createRequire } from 'node:module';
import { after, test } from 'node:test';
import { startCluster, startSentinel } from 'starling';
import { open } from 'starling/embedded';
import DropIn, { loadModules } from 'starling/ioredis';
import { commandsOf, defineModule, ReplyError } from 'starling/module';
import { createClient as createDropIn } from 'starling/redis';
import lockModule from './lock.js';
import queueModule from './queue.js';

const require = createRequire(import.meta.url);
const job = Buffer.from('81a26964cd0100', 'hex');
const values = [
  ...['', '1', '\ufeff\u00e9'.repeat(100), '\udc81', job, Buffer.alloc(0), true, false, null],
  ...[undefined, 1, 1.5, -Infinity, 2 ** 53 - 1, 5n, 2n ** 62n + 1n, new ReplyError('NO \u00e9')],
  [[], [1, ['1']]],
];
const probeModule = defineModule({
  name: 'probe',
  commands: {
    'probe.values': { access: 'read', run: () => values },
    'probe.keys': { access: 'read', restKeys: 'bytes', run: (_, keys) => keys.map(String) },
    'probe.get': { access: 'read', keys: 1, run: (redis, [key]) => redis.call('GET', key) },
    'probe.fail': { access: 'read', run: () => new ReplyError('SOLDOUT none') },
  },
});
const laterProbe = defineModule({
  name: 'probe',
  version: 2,
  commands: { 'probe.fail': { ...probeModule.commands['probe.fail'], compatibleSince: 2 } },
});
const modules = [lockModule, queueModule, probeModule];
const cluster = await startCluster({ modules });
const group = await startSentinel({ modules, sentinels: 1, downAfter: '10 minutes' });
const server = group.primary;
after(() => Promise.all([cluster.close(), group.close()]));
let runs = 0;

async function exercise(client, prefix = '') {
  const [lock, queue, probe] = modules.map((module) => commandsOf(module, client));
  const run = runs++;
  assert.deepEqual(await probe.values(), values);
  await assert.rejects(probe.fail(), /SOLDOUT none/);
  await assert.rejects(probe.fail(), ReplyError);
  await assert.rejects(commandsOf(laterProbe, client).fail(), /version 2 .* version 1/);
  assert.deepEqual(await probe.keys([]), []);
  // Concurrent calls for many slots share ioredis's automatic pipelines.
  const calls = Array.from({ length: 12 }, async (_, i) => {
    const [a, b, waiting, active] = [...'abcd'].map((name) => `{${run}.${i}}${name}`);
    assert.deepEqual(await probe.keys([new TextEncoder().encode(a)]), [prefix + a]);
    assert.equal(await lock.acquire([a, b], ['ada', 600_000]), true);
    assert.equal(await lock.acquire([b], ['bob', undefined]), false);
    assert.equal(await lock.release([a, b], ['ada']), 2);
    assert.equal(await queue.add([waiting], [new Uint8Array(job)]), 1);
    assert.deepEqual(await queue.take([waiting, active], [1]), job);
    assert.equal(await queue.take([waiting, active], [1]), null);
    // Without a hash tag, the prefix changes the slot.
    assert.equal(await lock.acquire([`${run}.${i}`], ['ada']), true);
  });
  await Promise.all(calls);
}

async function exerciseCluster(client, prefix) {
  await exercise(client, prefix);
  for (const node of cluster.nodes) {
    const admin = new (require('ioredis'))(node.ioredis);
    assert.doesNotMatch(await admin.info('errorstats').finally(() => admin.disconnect()), /MOVED/);
  }
}

for (const name of ['ioredis-oldest', 'ioredis', 'ioredis6', 'iovalkey']) {
  const { default: Redis, Cluster } = require(name);
  for (const enableAutoPipelining of [false, true]) {
    test(`${name}, auto-pipelining ${enableAutoPipelining}`, async (t) => {
      const options = { enableAutoPipelining, keyPrefix: `${name}:` };
      const single = new Redis({ ...group.ioredis, ...options, stringNumbers: true });
      const sharded = new Cluster(cluster.ioredis, { ...options, scaleReads: 'all' });
      t.after(() => [single, sharded].map((client) => client.disconnect()));
      await Promise.all([single, sharded].map((client) => once(client, 'ready')));
      // The command keeps its place, even in a pipeline that is older than the typed client.
      const replies = [single.set('k', 'a'), commandsOf(probeModule, single).get(['k'])];
      assert.deepEqual(await Promise.all([...replies, single.set('k', 'b')]), ['OK', 'a', 'OK']);
      await exercise(single, options.keyPrefix);
      await exerciseCluster(sharded, options.keyPrefix);
      await assert.rejects(commandsOf(lockModule, sharded).acquire(['a', 'b'], ['x']), /CROSSSLOT/);
      assert.throws(() => commandsOf(lockModule, single.multi()), /not supported/);
    });
  }
}

for (const [name, options] of [
  ['redis-oldest'],
  ['redis4'],
  ['redis5', { RESP: 2 }],
  ['redis', { RESP: 3, keyPrefix: 'app:' }],
]) {
  test(name, async (t) => {
    const { createClient, createClientPool, createCluster, createSentinel } = require(name);
    const single = createClient({ ...server.nodeRedis, ...options });
    const sharded = createCluster({ ...cluster.nodeRedis, ...options });
    const pool = createClientPool?.({ ...server.nodeRedis, ...options });
    const sentinel = createSentinel?.({ ...group.nodeRedis, ...options });
    for (const client of [single, sharded, pool, sentinel].filter(Boolean)) {
      await client.connect();
      t.after(() => (client.destroy ?? client.disconnect).call(client));
      await (client === sharded ? exerciseCluster : exercise)(client, options?.keyPrefix);
    }
    assert.throws(() => commandsOf(lockModule, single.multi()), TypeError);
    const error = await commandsOf(probeModule, single)
      .fail()
      .catch((thrown) => thrown);
    const plain = await single.sendCommand(['probe.fail']).catch((thrown) => thrown);
    assert.ok(plain instanceof ReplyError && error.constructor === plain.constructor);
    if (single.legacy) assert.throws(() => commandsOf(lockModule, single.legacy()), /legacy\(\)/);
    else {
      const legacy = createClient({ ...server.nodeRedis, legacyMode: true });
      await legacy.connect();
      t.after(() => legacy.disconnect());
      await exercise(legacy);
    }
  });
}

test('the multi-database clients of node-redis', async (t) => {
  const { createMultiDbClient, createMultiDbCluster } = require('redis');
  for (const [create, { nodeRedis }] of [
    [createMultiDbClient, server],
    [createMultiDbCluster, cluster],
  ]) {
    const { client } = create({ databases: [{ options: { ...nodeRedis, keyPrefix: 'db:' } }] });
    await client.connect();
    t.after(() => client.destroy());
    await exercise(client, 'db:');
  }
});

test('a client that lacks a private member is refused, and a minified one works', async (t) => {
  const { createClient, createClientPool, ErrorReply } = require('redis');
  const pool = createClientPool({ keyPrefix: 'p:' });
  delete pool._self._keyPrefix;
  assert.throws(() => commandsOf(lockModule, pool), /not supported, because .* lacks _keyPrefix/);
  const redis = new (require('ioredis'))({ lazyConnect: true, enableAutoPipelining: true });
  delete redis._autoPipelines;
  assert.throws(() => commandsOf(lockModule, redis), /lacks _autoPipelines/);

  const client = await createClient(server.nodeRedis).connect();
  Object.defineProperty(ErrorReply, 'name', { value: 'e' });
  t.after(() => Object.defineProperty(ErrorReply, 'name', { value: 'ErrorReply' }));
  const fail = () =>
    commandsOf(probeModule, client)
      .fail()
      .catch((thrown) => thrown);
  const error = await fail().finally(() => client.destroy());
  assert.ok(error instanceof ReplyError && error instanceof ErrorReply);
  assert.ok(!((await fail()) instanceof ReplyError), 'a closed client is no error reply');
});

test('the drop-in clients', async (t) => {
  loadModules(...modules);
  const clients = [new DropIn({ keyPrefix: 'p:' }), await createDropIn().connect()];
  t.after(() => Promise.all(clients.map((client) => client.disconnect())));
  await exercise(clients[0], 'p:');
  await exercise(clients[1]);
  loadModules(lockModule);
  assert.throws(() => loadModules({ ...lockModule }), /a server has already started/);
});

test('an embedded database', async (t) => {
  await assert.rejects(open('data', { modules }), /modules needs inline: true/);
  const db = await open('data', { inline: true, modules });
  t.after(() => db.close());
  await exercise(db);
  await exercise(db.connection());
  // Hot reloading creates equal objects.
  assert.equal(await open('data', { inline: true, modules: modules.map((m) => ({ ...m })) }), db);
  await assert.rejects(open('data', { inline: true, modules: [lockModule] }), /other options/);

  const lock = commandsOf(lockModule, db);
  await assert.rejects(commandsOf(queueModule, db).add(['a', 'b'], [job]), /got 2 keys/);
  await assert.rejects(lock.acquire('a', ['x']), /expects an array of keys/);
  await assert.rejects(lock.acquire(['a'], [undefined, 1]), /but got undefined/);
  await assert.rejects(lock.acquire(['\udc81'], ['x']), /not valid UTF-8/);
});
