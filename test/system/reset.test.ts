/** Checks that `reset()` removes all the state that one test could leave behind for the next. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { Cluster, Redis, type RedisOptions } from 'ioredis';
import type { RunningGroup, RunningServer } from 'starling';
import { type After, testBoth } from './both-worlds.ts';

function clientOf(t: After, options: Omit<RedisOptions, 'replyMapping'>): Redis {
  const retry = { retryStrategy: () => 1, sentinelRetryStrategy: () => 1 };
  const redis = new Redis({ ...options, ...retry, maxRetriesPerRequest: null });
  redis.on('error', () => {});
  t.after(() => redis.disconnect());
  return redis;
}

function assertRealTime({ clock }: RunningServer | RunningGroup): void {
  const [before, now, after] = [Date.now(), clock.now().getTime(), Date.now()];
  assert.ok(now >= before - 1000 && now <= after + 1000, `${now - after} ms ahead`);
}

const faults: Readonly<Record<string, (server: RunningServer) => unknown>> = {
  failNext: async (server) => {
    await server.failNext('INCR', 'ERR first', 2);
    await server.failNext('INCR', 'ERR second');
  },
  loseNextReply: (server) => server.loseNextReply('INCR'),
  fillDisk: (server) => server.fillDisk(),
  pause: (server) => server.pause(),
  kill: (server) => server.kill(),
  delay: (server) => server.delay('10 s'),
  freeze: ({ clock }) => clock.freeze(),
  set: ({ clock }) => clock.set('2040-01-01'),
  travel: ({ clock }) => clock.travel('2 s'),
};

testBoth('reset removes every fault, the clock and the log', async (t, { startServer }) => {
  await using server = await startServer();
  const redis = clientOf(t, server.ioredis);
  const sha = String(await redis.script('LOAD', 'return 1'));
  const { Date: original } = globalThis;
  for (const [name, inject] of Object.entries(faults)) {
    await redis.set('count', 10);
    await inject(server);
    await server.reset();
    assert.deepEqual([server.commands, server.journal()], [[], ''], name);
    assertRealTime(server);
    assert.equal(globalThis.Date, original, name);
    assert.equal(await redis.incr('count'), 1, name);
    assert.equal(await redis.evalsha(sha, 0), 1, name);
    assert.equal(await redis.blpop('none', 0.001), null, `the clock runs after ${name}`);
  }
});

testBoth('requests that a fault held back do not outlive reset', async (t, { startServer }) => {
  await using server = await startServer();
  const redis = clientOf(t, server.ioredis);
  for (const inject of [faults.pause, faults.delay]) {
    await redis.ping();
    await inject(server);
    const held = redis.set('late', 1);
    await server.clock.advance(100);
    await server.reset();
    assert.equal(await held, 'OK');
    assert.equal(await redis.dbsize(), 0);
  }
});

testBoth('reset undoes SAVE and REPLICAOF', async (t, { startServer }) => {
  await using server = await startServer({ directives: { save: [3600, 1] } });
  await using other = await startServer();
  const redis = clientOf(t, server.ioredis);
  await redis.set('saved', 1);
  await redis.save();
  await redis.replicaof(other.host, other.port);
  await server.reset();
  assert.equal(await redis.set('unsaved', 1), 'OK');
  await server.kill();
  await server.restart();
  assert.deepEqual(await redis.keys('*'), []);
});

testBoth('a group keeps its clients if no role has changed', async (t, { startSentinel }) => {
  await using group = await startSentinel({ replicas: 2 });
  const [primary, killed, isolated] = group.nodes;
  const redis = clientOf(t, primary.ioredis);
  const replica = clientOf(t, isolated.ioredis);
  const id = await redis.client('ID');
  await redis.set('key', 1);
  await replica.config('SET', 'hz', '50');
  await killed.kill();
  await group.cut(isolated);
  await group.sentinels[0].pause();
  await group.clock.advance('5 s');
  await group.reset();
  assert.equal(await redis.client('ID'), id);
  assert.equal(group.journal(), '');
  assert.doesNotMatch(group.state(), /killed|paused|cut off|disconnected|down/);
  assert.equal(await clientOf(t, killed.ioredis).dbsize(), 0);
  assert.deepEqual(await replica.config('GET', 'hz'), ['hz', '10']);
  assertRealTime(group);
});

testBoth('reset gives a Sentinel group its first primary back', async (t, { startSentinel }) => {
  await using group = await startSentinel();
  const [first, second] = group.nodes;
  const redis = clientOf(t, group.ioredis);
  for (let round = 0; round < 2; round++) {
    assert.equal(await redis.incr('count'), 1);
    await group.waitForReplicas();
    await first.kill();
    assert.equal(await group.waitForPrimary(), second);
    assert.equal(await redis.incr('count'), 2);
    const closed = once(redis, 'close').catch(() => {});
    await group.reset();
    await closed;
    assert.equal(group.primary, first);
    assert.equal(group.journal(), '');
  }
});

testBoth('reset gives a cluster its first primaries back', async (t, { startCluster }) => {
  await using cluster = await startCluster({ directives: { 'cluster-node-timeout': 2000 } });
  const first = cluster.primaryOf('key');
  for (let round = 0; round < 2; round++) {
    await cluster.load({ key: 'old' });
    await first.kill();
    await cluster.waitForClusterOk();
    assert.notEqual(cluster.primaryOf('key'), first);
    await cluster.reset();
    assert.deepEqual([...cluster.primaries, ...cluster.replicas], cluster.nodes);
    assert.equal(cluster.primaryOf('key'), first);
  }
  const redis = new Cluster(cluster.ioredis);
  t.after(() => redis.disconnect());
  assert.equal(await redis.get('key'), null);
});
