/**
 * Tests a mixed cluster of Starling and Redis nodes, each in both roles. Cluster clients keep
 * writing during a slot migration, a manual failover and the failure of a primary.
 */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { Cluster } from 'ioredis';
import { createCluster } from 'redis';
import { freePort } from '../system/ports.ts';
import { until } from '../until.ts';
import { linked, type Node, nodeOf } from './nodes.ts';
import { starling } from './peer.ts';

const real = 'redis-server';
/** A write that is acknowledged less than this long before its primary fails can be lost. */
const unsureMs = 500;

interface ClusterNode extends Node {
  readonly busPort: number;
  readonly id: string;
}

async function clusterNodeOf(t: TestContext, kind: string): Promise<ClusterNode> {
  const busPort = await freePort();
  const node = await nodeOf(t, kind, [
    ...['--cluster-enabled', 'yes', '--cluster-port', `${busPort}`],
    ...['--cluster-node-timeout', '1500', '--save', ''],
  ]);
  return { ...node, busPort, id: await node.peer.text('CLUSTER', 'MYID') };
}

async function isWhole(nodes: readonly ClusterNode[]): Promise<boolean> {
  for (const { peer } of nodes) {
    const text = await peer.text('CLUSTER', 'INFO');
    const isGood = text.includes('cluster_state:ok') && text.includes(`nodes:${nodes.length}`);
    if (!isGood) return false;
  }
  return true;
}

/** Creates three primaries. A Starling primary gets a Redis replica, and vice versa. */
async function found(t: TestContext): Promise<readonly ClusterNode[]> {
  const kinds = [starling, real, starling, real, starling, real];
  const nodes: ClusterNode[] = [];
  for (const kind of kinds) nodes.push(await clusterNodeOf(t, kind));
  const ranges = ['0 5460', '5461 10922', '10923 16383'];
  for (const [i, { peer }] of nodes.entries()) {
    await peer.text('CLUSTER', 'SET-CONFIG-EPOCH', `${i + 1}`);
    if (i < 3) await peer.text('CLUSTER', 'ADDSLOTSRANGE', ...ranges[i].split(' '));
  }
  for (const { busPort, port } of nodes.slice(1)) {
    await nodes[0].peer.text('CLUSTER', 'MEET', '127.0.0.1', `${port}`, `${busPort}`);
  }
  await until('all know each other', () => isWhole(nodes));
  for (const [i, node] of nodes.slice(3).entries()) {
    await until('the primary is known', async () => {
      return (await node.peer.text('CLUSTER', 'REPLICATE', nodes[i].id)) === 'OK';
    });
  }
  for (const node of nodes.slice(3)) await linked(node);
  // Redis 7.0 announces its new role only with a later heartbeat. Until then, its primary ignores
  // its CLUSTER FAILOVER and the other primaries deny it their votes.
  for (const { peer } of nodes) {
    await until('the replicas are known', async () => {
      const table = await peer.text('CLUSTER', 'NODES');
      return nodes.slice(0, 3).every(({ id }) => table.includes(`slave ${id}`));
    });
  }
  return nodes;
}

/** Writes until stopped, and records when each value was acknowledged. */
function writer(
  t: TestContext,
  name: string,
  set: (key: string, value: string) => Promise<unknown>,
) {
  const written = new Map<string, number>();
  let isOver = false;
  const run = async (): Promise<void> => {
    for (let i = 0; !isOver; i++) {
      const key = `${name}:${i}`;
      try {
        await set(key, key);
        written.set(key, Date.now());
      } catch {
        // This key's slot is unavailable, but the next key's slot might be available. Yield to the
        // other writers.
        await new Promise(setImmediate);
      }
    }
  };
  const running = run();
  t.after(() => {
    isOver = true;
  });
  return {
    written,
    async stop(): Promise<void> {
      isOver = true;
      await running;
    },
  };
}

async function moveSlot(slot: number, from: ClusterNode, to: ClusterNode): Promise<void> {
  const setSlot = ['CLUSTER', 'SETSLOT', `${slot}`];
  assert.equal(await to.peer.text(...setSlot, 'IMPORTING', from.id), 'OK');
  assert.equal(await from.peer.text(...setSlot, 'MIGRATING', to.id), 'OK');
  for (;;) {
    const [raw] = await from.peer.run(['CLUSTER', 'GETKEYSINSLOT', `${slot}`, '10']);
    const keys = raw.split('\r\n').filter((_, at) => at > 0 && at % 2 === 0);
    if (keys.length === 0 || keys[0] === '') break;
    const place = ['127.0.0.1', `${to.port}`, '', '0', '5000'];
    assert.equal(await from.peer.text('MIGRATE', ...place, 'KEYS', ...keys), 'OK');
  }
  for (const { peer } of [to, from]) assert.equal(await peer.text(...setSlot, 'NODE', to.id), 'OK');
}

test('clients of a mixed cluster keep working while slots move and nodes die', async (t) => {
  const nodes = await found(t);
  const [first, second, third, firstReplica] = nodes;
  const ioredis = new Cluster([{ host: '127.0.0.1', port: first.port }]);
  t.after(() => ioredis.disconnect());
  const nodeRedis = createCluster({ rootNodes: [{ url: `redis://127.0.0.1:${second.port}` }] });
  nodeRedis.on('error', () => {});
  await nodeRedis.connect();
  t.after(() => nodeRedis.destroy());
  const writers = [
    writer(t, 'a{foo}', (key, value) => ioredis.set(key, value)),
    writer(t, 'b', (key, value) => ioredis.set(key, value)),
    writer(t, 'c', (key, value) => nodeRedis.set(key, value)),
  ];
  const acknowledged = (): number => writers.reduce((sum, { written }) => sum + written.size, 0);
  const goOn = async (): Promise<void> => {
    const before = acknowledged();
    await until('clients go on', async () => acknowledged() > before + 100);
  };
  await goOn();
  // {foo} is slot 12182, on the third node. Migrate it to a Redis node and back.
  await moveSlot(12_182, third, second);
  await goOn();
  await moveSlot(12_182, second, third);
  assert.equal(await firstReplica.peer.text('CLUSTER', 'FAILOVER'), 'OK');
  await until('the real node leads', async () => {
    return (await firstReplica.peer.text('CLUSTER', 'NODES')).includes('myself,master');
  });
  await linked(first);
  await goOn();
  const killedMs = Date.now();
  firstReplica.peer.kill();
  await until('ours leads again', async () => {
    return (await first.peer.text('CLUSTER', 'NODES')).includes('myself,master');
  });
  await until('the cluster works', async () => {
    return (await second.peer.text('CLUSTER', 'INFO')).includes('cluster_state:ok');
  });
  await goOn();
  for (const each of writers) await each.stop();
  const missing: string[] = [];
  for (const { written } of writers) {
    for (const [key, atMs] of written) {
      const isUnsure = atMs > killedMs - unsureMs && atMs < killedMs + unsureMs;
      if (!isUnsure && (await ioredis.get(key)) !== key) missing.push(key);
    }
  }
  assert.deepEqual(missing, []);
});
