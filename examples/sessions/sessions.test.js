/** Migrates all slots of one node to another node while users keep using their sessions. */
import assert from 'node:assert/strict';
import { Cluster, Redis } from 'ioredis';
import { startCluster } from 'starling';
import { test } from 'vitest';
import { Sessions } from './sessions.js';

/** Migrates all slots of `from` to `to`, as an operator does before removing a node. */
async function moveAllSlots(from, to) {
  const [source, target] = [from, to].map((node) => new Redis(node.ioredis));
  const [targetId, shards] = await Promise.all([target.cluster('MYID'), source.cluster('SLOTS')]);
  const own = shards.find(([, , [, port]]) => port === from.port);
  const [first, last] = own;
  await source.call('CLUSTER', 'MIGRATESLOTS', 'SLOTSRANGE', first, last, 'NODE', targetId);
  const isOwner = async () => {
    const now = await target.cluster('SLOTS');
    return now.every(([, , [, port]]) => port !== from.port);
  };
  while (!(await isOwner())) await new Promise((resolve) => setTimeout(resolve, 5));
  source.disconnect();
  target.disconnect();
}

test('no session is lost and no visit is missed while slots move', async (t) => {
  const cluster = await startCluster({ replicas: 0 });
  const client = new Cluster(cluster.ioredis);
  t.onTestFinished(async () => {
    client.disconnect();
    await cluster.close();
  });
  const sessions = new Sessions(client);
  const ids = await Promise.all(Array.from({ length: 100 }, (_, i) => sessions.begin(`user${i}`)));
  let isMoving = true;
  const moved = moveAllSlots(cluster.nodes[0], cluster.nodes[1]).then(() => {
    isMoving = false;
  });
  let visits = 0;
  for (; isMoving || visits < 3; visits++) await Promise.all(ids.map((id) => sessions.visit(id)));
  await moved;
  for (const [i, id] of ids.entries()) {
    assert.deepEqual(await sessions.visit(id), { user: `user${i}`, visits: visits + 1 });
  }
  await cluster.clock.advance('2 hours');
  assert.equal(await sessions.visit(ids[0]), undefined);
});
