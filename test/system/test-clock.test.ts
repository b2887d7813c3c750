/**
 * Tests the wall-clock time that servers and the application see, after waits and after
 * `clock.travel`.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Redis } from 'ioredis';
import { expiring, sortedSet, startCluster, startReplicas, startServer } from 'starling';
import { testBoth } from './both-worlds.ts';

const dayMs = 86_400_000;

test('waiting for a cluster failover does not move the time of day', async (t) => {
  await using cluster = await startCluster();
  cluster.clock.freeze();
  const before = cluster.clock.now();
  await cluster.load({ key: expiring('value', '10 s') });
  await cluster.primaryOf('key').kill();
  await cluster.waitForClusterOk();
  assert.deepEqual(cluster.clock.now(), before);
  const redis = new Redis(cluster.primaryOf('key').ioredis);
  t.after(() => redis.disconnect());
  assert.equal(await redis.pttl('key'), 10_000);

  const lines = cluster.journal().split('\n');
  const times = lines.map((line) => Date.parse(`${line.slice(0, 23)}Z`));
  assert.match(lines[0], /killed$/);
  assert.ok(times[1] - times[0] >= 15_000, `the log shows the node timeout:\n${lines.join('\n')}`);
  assert.ok(new Set(times).size > 2, lines.join('\n'));
});

test('a wait covers the delay before a full sync', async (t) => {
  await using group = await startReplicas({ directives: { 'repl-diskless-sync-delay': 20 } });
  group.clock.freeze();
  const before = group.clock.now().getTime();
  await group.load({ key: 'value' });
  await group.replicas[0].restart({ disk: false });
  await group.waitForReplicas();
  assert.ok(Math.abs(group.clock.now().getTime() - before) <= 1);
  const redis = new Redis(group.replicas[0].ioredis);
  t.after(() => redis.disconnect());
  assert.equal(await redis.get('key'), 'value');
});

testBoth('travel moves Date with the server, and no timer', async (t, { startServer }) => {
  await using server = await startServer();
  const redis = new Redis(server.ioredis);
  const timer = setTimeout(() => assert.fail('the timer ran'), dayMs);
  t.after(() => [redis.disconnect(), clearTimeout(timer)]);
  const daysSince = (ms: number, now = Date.now()): number => Math.round((now - ms) / dayMs);
  const startMs = Date.now();
  await redis.set('key', 1, 'PX', 7 * dayMs);
  await server.clock.travel('7 days');
  assert.equal(await redis.get('key'), null);
  assert.deepEqual(
    [daysSince(startMs), daysSince(startMs, Date.parse(new Date().toISOString()))],
    [7, 7],
  );
  assert.ok(new Date(0) instanceof Date && new Date(0).getTime() === 0);
  server.clock.reset();
  assert.equal(daysSince(startMs), 0);
});

test('closing a server gives the application its own Date back', async () => {
  const original = Date;
  const server = await startServer();
  await server.clock.travel('1 s');
  await server.close();
  assert.equal(Date, original);
});

test('load takes values of an interface type, and refuses what it cannot store', async () => {
  interface User {
    readonly name: string;
    readonly age: number;
  }
  interface Scores {
    readonly ada: number;
  }
  interface Fixtures {
    readonly owner: User;
    readonly visits: number;
  }
  const user: User = { name: 'Ada', age: 36 };
  const scores: Scores = { ada: 1 };
  const fixtures: Fixtures = { owner: user, visits: 1 };
  await using server = await startServer();
  await server.load({ user, session: expiring(user, '1 hour'), scores: sortedSet(scores) });
  await server.load(fixtures);
  assert.equal((await server.snapshot()).keys, 5);
  // @ts-expect-error A hash has no nested objects.
  await assert.rejects(server.load({ nested: { user } }), TypeError);
  // @ts-expect-error Redis has no booleans.
  await assert.rejects(server.load({ flag: true }), TypeError);
  assert.throws(() => expiring('value', 'soon'), /expiring must be given .*got "soon"/);
});

test('timers of the application and the time of the server are advanced side by side', async (t) => {
  await using server = await startServer();
  t.mock.timers.enable({ apis: ['setTimeout', 'setInterval', 'Date'] });
  const redis = new Redis(server.ioredis);
  let cached: string | undefined = 'v';
  setTimeout(() => {
    cached = undefined;
  }, 60_000);
  await redis.set('k', 'v', 'EX', 60);
  t.mock.timers.tick(60_000);
  await server.clock.advance(60_000);
  assert.deepEqual([cached, await redis.get('k')], [undefined, null]);
  redis.disconnect();
});
