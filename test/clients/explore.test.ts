/**
 * Runs applications with real client libraries in the simulator. The lock in `examples/lock` has a
 * deliberate bug, which must be found and replayed with each client.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { createSentinel } from 'redis';
import type { RunningSentinelGroup } from 'starling';
import { extent } from '../../src/common/base/extent.conformance.ts';
import { type Lab, lab } from '../shipped.ts';

/** The client operations that a worker needs. */
interface Locks {
  take(token: string): Promise<boolean>;
  give(token: string): Promise<unknown>;
  close(): unknown;
}

type Connect = (group: RunningSentinelGroup) => Promise<Locks>;

/** Longer than any worker holds the lock. */
const limitMs = 5000;
/** Without these timeouts, a client waits on its connection until the network partition heals. */
const timeouts = { connectTimeout: 1000, socketTimeout: 1000 };

async function nodeRedis(group: RunningSentinelGroup): Promise<Locks> {
  const redis = createSentinel({ ...group.nodeRedis, nodeClientOptions: { socket: timeouts } });
  redis.on('error', () => {});
  await redis.connect();
  const options = { expiration: { type: 'PX', value: limitMs }, condition: 'NX' } as const;
  return {
    take: async (token) => (await redis.set('lock', token, options)) === 'OK',
    give: async (token) => (await redis.get('lock')) === token && redis.del('lock'),
    close: () => redis.destroy(),
  };
}

/** Returns false on a network error: the outcome is unknown, so the worker retries. */
async function tried(work: () => Promise<unknown>): Promise<boolean> {
  try {
    return (await work()) === true;
  } catch {
    return false;
  }
}

async function workersTakeTurns(connect: Connect, world: Lab): Promise<void> {
  const group = await world.startSentinel({ replicas: 2 });
  let holders = 0;
  const work = async (): Promise<void> => {
    const locks = await connect(group);
    for (let turn = 0; turn < 3; turn++) {
      const token = String(Math.random());
      while (!(await tried(() => locks.take(token)))) await sleep(100);
      assert.equal(++holders, 1, 'two workers hold the lock');
      await sleep(world.random.below(4000));
      holders--;
      await tried(() => locks.give(token));
    }
    await locks.close();
  };
  await Promise.all([world.spawn(work), world.spawn(work)]);
}

test('a lock that is held twice is found with node-redis, and replays identically', async () => {
  const play = (world: Lab): Promise<void> => workersTakeTurns(nodeRedis, world);
  const faults = ['split'] as const;
  // The search need not repeat the seeds that are known to pass.
  const firstSeed = extent(17, 1);
  const found = await lab.explore(play, { faults, firstSeed, seeds: 1000 }).then(
    () => assert.fail('no seed fails'),
    (error: Error) => error,
  );
  assert.match(found.message, /^seed \d+ fails: two workers hold the lock/);
  assert.match(found.message, /is now a primary/);
  const name = String(/STARLING_SEED=(\S+),/.exec(found.message)?.[1]);
  const journals = [0, 1].map((): string[] => []);
  for (const journal of journals) {
    const trace = (line: string): unknown => journal.push(line);
    await assert.rejects(lab.replay(play, name, { faults, trace }), /two workers hold the lock/);
  }
  assert.match(String(journals[0].at(-1)), /Hash of all effects: [0-9a-f]{16}$/);
  assert.deepEqual(journals[0], journals[1]);
});
