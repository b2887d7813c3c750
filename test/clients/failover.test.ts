/**
 * Tests failovers the way an application's tests would: the nodes run in this process, and the
 * client uses the connection options that they provide.
 */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { Cluster, Redis } from 'ioredis';
import { createClient, createCluster, createSentinel } from 'redis';
import { startCluster, startReplicas, startSentinel, startServer } from '../shipped.ts';
import { limit } from './server.ts';

/** The operations common to all the clients. */
interface Client {
  get(key: string): Promise<string | null>;
  set(key: string, value: string): Promise<unknown>;
}

interface Disposable {
  on(event: 'error', received: () => void): unknown;
}

/** Closes the client after the test. Error events are ignored, because the commands reject too. */
function ended<Kind extends Disposable>(t: TestContext, client: Kind, end: () => void): Kind {
  client.on('error', () => {});
  t.after(end);
  return client;
}

/** Retries, because node-redis rejects commands that were sent to a node that fails. */
async function again<Result>(ask: () => Promise<Result>): Promise<Result> {
  for (;;) {
    try {
      return await ask();
    } catch {
      await new Promise((resolve) => setImmediate(resolve));
    }
  }
}

async function assertRecovers(client: Client, fail: () => Promise<unknown>): Promise<void> {
  await client.set('greeting', 'hello');
  await fail();
  assert.equal(await again(() => client.get('greeting')), 'hello');
  await client.set('greeting', 'again');
  assert.equal(await client.get('greeting'), 'again');
}

test('clients reconnect to a restarted server', limit, async (t) => {
  await using server = await startServer();
  const redis = new Redis(server.ioredis);
  await assertRecovers(
    ended(t, redis, () => redis.disconnect()),
    () => server.restart(),
  );
  const client = createClient(server.nodeRedis);
  await ended(t, client, () => client.destroy()).connect();
  await assertRecovers(client, () => server.restart());
});

test('clients of Sentinels follow them to the new primary', limit, async (t) => {
  await using group = await startSentinel({ replicas: 2 });
  const fail = async (): Promise<void> => {
    await group.waitForReplicas();
    await group.primary.kill();
    await group.waitForPrimary();
  };
  const redis = new Redis(group.ioredis);
  await assertRecovers(
    ended(t, redis, () => redis.disconnect()),
    fail,
  );
  const sentinel = createSentinel(group.nodeRedis);
  await ended(t, sentinel, () => sentinel.destroy()).connect();
  await assertRecovers(sentinel, fail);
});

test('clients of a cluster find the successor of a node', limit, async (t) => {
  await using cluster = await startCluster({ directives: { 'cluster-node-timeout': 1000 } });
  const fail = async (): Promise<void> => {
    await cluster.waitForReplicas();
    await cluster.primaryOf('greeting').kill();
    await cluster.waitForClusterOk();
  };
  const redis = new Cluster(cluster.ioredis);
  await assertRecovers(
    ended(t, redis, () => redis.disconnect()),
    fail,
  );
  await Promise.all(cluster.nodes.map((node) => node.isRunning || node.restart()));
  await cluster.waitForClusterOk();
  const client = createCluster({
    ...cluster.nodeRedis,
    // Without this, the client takes several seconds to refresh the topology after a failure.
    topologyRefreshOnReconnectionAttemptStrategy: 10,
  });
  await ended(t, client, () => client.destroy()).connect();
  await assertRecovers(client, fail);
});

test('a client that may read from replicas does so', limit, async (t) => {
  await using set = await startReplicas();
  const redis = new Redis(set.primary.ioredis);
  ended(t, redis, () => redis.disconnect());
  await redis.set('greeting', 'hello');
  await set.waitForReplicas();
  const reader = createClient(set.replicas[0].nodeRedis);
  await ended(t, reader, () => reader.destroy()).connect();
  assert.equal(await reader.get('greeting'), 'hello');
  assert.deepEqual(set.replicas[0].commands, [['GET', 'greeting']]);
});
