/** `startRaft()`: the faults, data operations and clock of the test kit on a Raft group. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { test } from 'node:test';
import { promisify } from 'node:util';
import { Redis, type RedisOptions } from 'ioredis';
import { createClient } from 'redis';
import { startRaft } from 'starling';
import { extent } from '../../src/common/base/extent.conformance.ts';
import { type After, lab, testBoth } from './both-worlds.ts';

function clientOf(t: After, options: Omit<RedisOptions, 'replyMapping'>): Redis {
  const redis = new Redis({ ...options, retryStrategy: () => 5, maxRetriesPerRequest: null });
  redis.on('error', () => {});
  t.after(() => redis.disconnect());
  return redis;
}

testBoth('one address survives the loss of each leader', async (t, { startRaft }) => {
  await using group = await startRaft({ directives: { requirepass: 'a secret' } });
  const redis = clientOf(t, group.ioredis);
  for (let round = 1; round <= 4; round++) {
    assert.equal(await redis.incr('count'), round);
    const old = group.leader;
    await old.kill();
    assert.notEqual(await group.waitForLeader(), old);
    assert.equal(await redis.get('count'), `${round}`);
    await old.restart({ disk: round % 2 === 1 });
    await group.waitForReplicas();
  }
  assert.equal(
    group.journal().match(/killed\n.*elected leader in term/g)?.length,
    4,
    group.journal(),
  );
  assert.deepEqual(
    group
      .state()
      .match(/leader|follower/g)
      ?.sort(),
    ['follower', 'follower', 'leader'],
  );
  const other = await createClient(group.nodeRedis).connect();
  assert.equal(await other.get('count'), '4');
  other.destroy();
});

testBoth('a paused, partitioned or full leader is replaced', async (t, { startRaft }) => {
  await using group = await startRaft();
  for (const fault of ['pause', 'cut', 'fillDisk'] as const) {
    const old = group.leader;
    const redis = clientOf(t, group.followers[0].ioredis);
    const id = await redis.client('ID');
    await (fault === 'cut' ? group.cut(old) : old[fault]());
    if (fault === 'fillDisk') assert.equal(await redis.set('noticed', 1), 'OK');
    assert.notEqual(await group.waitForLeader(), old, fault);
    assert.equal(await redis.incr('count'), 1, fault);
    await group.reset();
    assert.equal(await redis.client('ID'), id, `the client stays connected after ${fault}`);
  }
});

testBoth('without a majority, commands and waits fail', async (t, { startRaft }) => {
  await using group = await startRaft();
  const redis = clientOf(t, group.leader.ioredis);
  await redis.ping();
  for (const follower of group.followers) await follower.kill();
  await assert.rejects(group.waitForLeader({ timeout: '10 s' }), /no leader.*no majority/s);
  await assert.rejects(redis.set('key', 1), /NOLEADER/);
  await assert.rejects(group.load({ key: 1 }), /not the leader/);
  await group.reset();
  assert.equal(await redis.incr('key'), 1);
});

testBoth('loaded, restored and reset state is that of the group', async (t, { startRaft }) => {
  await using group = await startRaft();
  const redis = clientOf(t, group.ioredis);
  const failOver = async (): Promise<void> => {
    await group.leader.kill();
    await group.waitForLeader();
    await group.nodes.find(({ isRunning }) => !isRunning)?.restart();
    await group.waitForReplicas();
  };
  await group.load({ visits: 41, user: { name: 'Ada' } });
  await redis.call('ACL', 'SETUSER', 'ada', 'on');
  await redis.config('SET', 'maxmemory-policy', 'allkeys-lru');
  const sha = String(await redis.script('LOAD', 'return 7'));
  const snapshot = await group.leader.snapshot();
  await assert.rejects(group.followers[0].restore(snapshot), /not the leader/);
  await assert.rejects(group.leader.reset(), /on the Raft group/);
  const stateIs = async (...expected: unknown[]): Promise<void> => {
    await failOver();
    const [, policy] = (await redis.config('GET', 'maxmemory-policy')) as string[];
    const users = await redis.call('ACL', 'USERS');
    assert.deepEqual([await redis.get('visits'), policy, users], expected);
    assert.equal(await redis.evalsha(sha, 0), 7);
  };
  await stateIs('41', 'allkeys-lru', ['ada', 'default']);
  await group.reset();
  await stateIs(null, 'noeviction', ['default']);
  await redis.script('FLUSH');
  await group.leader.restore(snapshot);
  await stateIs('41', 'allkeys-lru', ['ada', 'default']);
  await using fork = await group.leader.fork();
  assert.equal(await clientOf(t, fork.ioredis).incr('visits'), 42);
});

testBoth('reset undoes a change of the membership', async (t, { startRaft }) => {
  await using group = await startRaft();
  const redis = clientOf(t, group.leader.ioredis);
  const sha = String(await redis.script('LOAD', 'return 7'));
  const [{ host, port }] = group.followers;
  await redis.call('RAFT', 'REMOVE', `${host}:${port}`);
  await group.waitForReplicas();
  await group.reset();
  assert.match(await redis.info('raft'), /raft_voters:3/);
  assert.equal(await redis.evalsha(sha, 0), 7);
});

testBoth('the clock and command faults reach a forwarded client', async (t, { startRaft }) => {
  await using group = await startRaft();
  const { leader, followers } = group;
  const redis = clientOf(t, followers[0].ioredis);
  await redis.ping();
  group.clock.freeze();
  await redis.set('session', 1, 'EX', 2);
  assert.equal(await redis.pttl('session'), 2000);
  await group.clock.advance('2 s');
  assert.equal(await redis.get('session'), null);
  group.clock.resume();
  assert.deepEqual(leader.commands.at(-1), ['GET', 'session']);
  await leader.failNext('GET', 'ERR boom');
  await assert.rejects(redis.get('session'), /boom/);
  await followers[1].failNext('INCR');
  await leader.loseNextReply('INCR');
  assert.equal(await redis.incr('paid'), 2);
  const id = await redis.client('ID');
  await leader.dropConnections();
  await group.waitForReplicas();
  assert.equal(await redis.client('ID'), id, 'only the clients of the leader are dropped');
  const local = clientOf(t, followers[1].ioredis);
  await local.readonly();
  assert.equal(await local.get('paid'), '2');
  assert.equal(group.leader, leader);
});

test('bad options are refused', async () => {
  await assert.rejects(startRaft({ members: 0 }), /members must be an integer from 1 to 15/);
  await assert.rejects(startRaft({ replicas: 2 } as object), /members/);
  await assert.rejects(startRaft({ directives: { dir: '.' } }), /need a single server/);
  await assert.rejects(startRaft({ directives: { 'raft-members': 'a:1' } }), /automatically/);
  await assert.rejects(startRaft({ directives: { 'repl-sync-replicas': 1 } }), /be combined/);
});

test('a group that is left running does not keep the process alive', async () => {
  const script = `const { port } = await (await import('starling')).startRaft({ members: 1 });
    const socket = (await import('node:net')).connect(port, '127.0.0.1');
    socket.once('data', (reply) => console.log(String(reply).trim(), socket.unref().destroyed));
    socket.write('INCR count\\r\\n');`;
  const args = ['--input-type=module', '-e', script];
  assert.equal((await promisify(execFile)(process.execPath, args)).stdout, ':1 false\n');
});

test('lab.explore finds a lost write with Sentinel, and none with Raft', async () => {
  const explore = (start: 'startRaft' | 'startSentinel') =>
    lab.explore(
      async (world) => {
        const group = await world[start]();
        const redis = clientOf({ after() {} }, group.ioredis);
        const acknowledged: string[] = [];
        for (let i = 0; i < 20; i++) {
          if (await redis.sadd('jobs', i).catch(() => 0)) acknowledged.push(`${i}`);
          await new Promise((resolve) => setTimeout(resolve, 50));
        }
        world.stopFaults();
        await group.waitForReplicas();
        const stored = await redis.smembers('jobs');
        const lost = acknowledged.filter((job) => !stored.includes(job));
        assert.deepEqual(lost, [], 'an acknowledged job is lost');
      },
      { seeds: start === 'startRaft' ? extent(10, 25) : 25, log: 'silent' },
    );
  await assert.rejects(explore('startSentinel'), /an acknowledged job is lost/);
  const { failovers, warnings } = await explore('startRaft');
  assert.ok(failovers >= extent(2, 5), `${failovers} failovers`);
  assert.deepEqual(warnings, []);
});
