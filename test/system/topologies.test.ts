/**
 * Tests in-process topologies with client libraries. Each kind is started and closed
 * `STARLING_STARTS` times (3 by default).
 */
import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { queryObjects } from 'node:v8';
import { Cluster, Redis } from 'ioredis';
import { createClient, createCluster, createSentinel } from 'redis';
import { startCluster, startReplicas, startSentinel, startServer } from 'starling';
import { Runtime } from '../../src/server/runtime.ts';

const starts = Number(process.env.STARLING_STARTS ?? 3);
const nodesLeftMax = 2;

/** Counts the nodes that survive a garbage collection. */
function nodesInMemory(): number {
  return Number(queryObjects(Runtime, { format: 'count' }));
}

function descriptors(): number {
  return process.platform === 'linux' ? readdirSync('/proc/self/fd').length : 0;
}

/**
 * Lists the open sockets. Listening sockets are included, so an empty result means that all ports
 * are free.
 */
function sockets(): string[] {
  return process.getActiveResourcesInfo().filter((name) => name.startsWith('TCP'));
}

function isServerDirectory(name: string): boolean {
  return name.startsWith(`starling-${process.pid}-`);
}

const directives = { requirepass: 'secret @/:' };

test('a server provides constructor options for both client libraries', async (t) => {
  const server = await startServer({ directives });
  t.after(server.close);
  for (const redis of [new Redis(server.ioredis), new Redis(server.url)]) {
    t.after(() => redis.disconnect());
    assert.equal(await redis.incr('n'), 1);
    await redis.del('n');
  }
  const client = await createClient(server.nodeRedis).connect();
  t.after(() => client.destroy());
  assert.equal(await client.incr('n'), 1);
});

test('replicas are in sync when they have started, and refuse writes', async (t) => {
  const set = await startReplicas({ replicas: 2, directives });
  t.after(set.close);
  assert.deepEqual(set.nodes, [set.primary, ...set.replicas]);
  const [primary, ...replicas] = set.nodes.map((node) => new Redis(node.ioredis));
  t.after(() => [primary, ...replicas].map((redis) => redis.disconnect()));
  await primary.set('greeting', 'hello');
  assert.equal(await primary.wait(2, 0), 2);
  for (const redis of replicas) {
    assert.equal(await redis.get('greeting'), 'hello');
    await assert.rejects(redis.set('greeting', 'bye'), /READONLY/);
  }
});

test("Sentinels give both client libraries the primary's address", async (t) => {
  const group = await startSentinel({ replicas: 2, directives });
  t.after(group.close);
  const redis = new Redis(group.ioredis);
  t.after(() => redis.disconnect());
  assert.equal(await redis.set('greeting', 'hello'), 'OK');
  const sentinel = await createSentinel(group.nodeRedis).connect();
  t.after(() => sentinel.destroy());
  assert.equal(await sentinel.get('greeting'), 'hello');
  const asked = new Redis({ port: group.sentinels[0].port });
  t.after(() => asked.disconnect());
  assert.match(await asked.info('sentinel'), /status=ok,.*slaves=2,sentinels=3/);
});

test('a cluster provides constructor options for both client libraries', async (t) => {
  const cluster = await startCluster({ replicas: 0, directives });
  t.after(cluster.close);
  const { password } = cluster.ioredis[0];
  const redis = new Cluster(cluster.ioredis, { redisOptions: { password } });
  t.after(() => redis.disconnect());
  assert.equal(await redis.set('greeting', 'hello'), 'OK');
  const client = await createCluster(cluster.nodeRedis).connect();
  t.after(() => client.destroy());
  assert.equal(await client.get('greeting'), 'hello');
});

for (const start of [startServer, startReplicas, startSentinel, startCluster]) {
  test(`${start.name}() leaves nothing behind when it is closed`, async () => {
    await (await start()).close();
    const before = descriptors();
    const nodesBefore = nodesInMemory();
    for (let i = 0; i < starts; i++) await (await start()).close();
    await setImmediate();
    assert.ok(descriptors() <= before, `${descriptors()} descriptors, ${before} before`);
    assert.deepEqual(sockets(), []);
    assert.deepEqual(readdirSync(tmpdir()).filter(isServerDirectory), []);
    // Allow a few nodes to remain, because something can still refer to the last topology.
    const left = nodesInMemory() - nodesBefore;
    assert.ok(left <= nodesLeftMax, `${left} nodes are left`);
  });
}

test('a group that cannot start leaves nothing behind, and says why', async () => {
  const wrong = { directives: { 'no-such-directive': 1 } };
  for (const start of [startServer, startReplicas, startSentinel, startCluster]) {
    await assert.rejects(start(wrong), /could not start[\s\S]*no-such-directive/);
  }
  // Closed sockets are listed until the end of the event loop turn.
  await setImmediate();
  assert.deepEqual(sockets(), []);
  await assert.rejects(startReplicas({ replicas: -1 }), TypeError);
  await assert.rejects(startSentinel({ quorum: 4 }), TypeError);
  await assert.rejects(startSentinel({ name: 'my master' }), TypeError);
});

test('every function refuses unknown options', async () => {
  const wrong = { logg: 'silent' };
  const functions = { startServer, startReplicas, startSentinel, startCluster };
  for (const [name, start] of Object.entries(functions)) {
    const message = `${name} has no option 'logg'. Use log`;
    await assert.rejects(start(wrong as object), { name: 'TypeError', message });
  }
});
