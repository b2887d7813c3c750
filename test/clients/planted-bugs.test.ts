/**
 * Four common application bugs. `lab.explore`, which runs a test many times with different
 * simulated faults, must find each bug with its default options. It must find no failure in the
 * corrected versions.
 */
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { Redis, type RedisOptions } from 'ioredis';
import { type Lab, type LabTest, lab } from '../../src/api/testkit/lab/index.ts';

/** Set STARLING_FIRST_SEED to repeat the searches with other seeds. */
const firstSeed = Number(process.env.STARLING_FIRST_SEED ?? 1);

function connect(options: Omit<RedisOptions, 'replyMapping'>): Redis {
  return new Redis(options).on('error', () => {});
}

const patient = { maxRetriesPerRequest: null };

async function assertFound(application: LabTest, bug: RegExp): Promise<string> {
  const { message } = await lab.explore(application, { firstSeed }).then(
    () => assert.fail('no seed fails'),
    (error: Error) => error,
  );
  assert.match(message.split('\n')[0], bug, message);
  return message;
}

function payments(pay: (redis: Redis, id: number) => Promise<unknown>): LabTest {
  return async ({ startServer, stopFaults }) => {
    const redis = connect((await startServer()).ioredis);
    for (let id = 0; id < 10; id++) {
      await pay(redis, id).catch(() => {});
      await sleep(300);
    }
    stopFaults();
    const paid = Number(await redis.get('paid').catch(() => redis.get('paid')));
    assert.ok(paid <= 100, `${paid} was paid`);
  };
}

test('a double increment after a lost reply', async (t) => {
  const message = await assertFound(
    payments((redis) => redis.incrby('paid', 10)),
    /110 was paid/,
  );
  t.diagnostic(message.split('\n')[0]);
});

test('an idempotent payment passes', async () => {
  const script = `if redis.call('SADD', KEYS[1], ARGV[1]) == 1 then redis.call('INCRBY', KEYS[2], 10) end`;
  const application = payments((redis, id) => redis.eval(script, 2, 'seen', 'paid', id));
  const { faults, warnings } = await lab.explore(application, { firstSeed, seeds: 30 });
  assert.ok(faults['lost-reply'] > 0);
  assert.deepEqual(warnings, []);
});

async function takeTurns({ random, spawn, startSentinel }: Lab): Promise<void> {
  const group = await startSentinel();
  let holders = 0;
  const worker = async (): Promise<void> => {
    const redis = connect({ ...group.ioredis, ...patient });
    for (let turn = 0; turn < 2; turn++) {
      const token = randomUUID();
      // The lock outlasts every fault, so it never simply expires.
      while ((await redis.set('lock', token, 'PX', 90_000, 'NX')) !== 'OK') {
        if ((await redis.get('lock')) === token) break;
        await sleep(500);
      }
      assert.equal(++holders, 1, 'two workers hold the lock');
      await sleep(3000 + random.below(3000));
      holders--;
      if ((await redis.get('lock')) === token) await redis.del('lock');
    }
  };
  await Promise.all([spawn(worker), spawn(worker)]);
}

test('a lock that is held twice', async (t) => {
  const message = await assertFound(takeTurns, /two workers hold the lock/);
  t.diagnostic(message.split('\n')[0]);
});

test('a stale read from a replica', async (t) => {
  const message = await assertFound(async ({ startReplicas }) => {
    const group = await startReplicas();
    const [primary, replica] = group.nodes.map((node) => connect({ ...node.ioredis, ...patient }));
    for (let version = 1; version <= 3; version++) {
      await primary.set('profile', version);
      // The bug: assuming that replication never takes longer than this.
      await sleep(100);
      assert.equal(await replica.get('profile'), `${version}`, 'the replica is stale');
    }
  }, /the replica is stale/);
  t.diagnostic(message.split('\n')[0]);
});

test('a job that is lost in a failover', async (t) => {
  const message = await assertFound(async ({ startSentinel }) => {
    const group = await startSentinel();
    const redis = connect({ ...group.ioredis, ...patient });
    for (let id = 0; id < 5; id++) {
      await redis.rpush('jobs', id);
      await sleep(200);
    }
    const jobs = new Set(await redis.lrange('jobs', 0, -1));
    assert.equal(jobs.size, 5, 'an acknowledged job is lost');
  }, /an acknowledged job is lost/);
  assert.match(message, /is now a primary/);
  t.diagnostic(message.split('\n')[0]);
});
