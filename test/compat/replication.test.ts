/**
 * Tests replication with a real Redis, in both directions and in chains, under a mixed load and
 * with link failures. All nodes must end with the same data and offset, and most failures must not
 * cause a full sync.
 */
import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { Prng } from '../../src/common/base/prng.ts';
import { longTest } from '../../src/common/base/slow-test.conformance.ts';
import { until } from '../until.ts';
import { info, linked, load, type Node, nodeOf, replicateFrom, settled } from './nodes.ts';
import { starling } from './peer.ts';
import { dataSet } from './rdb-data.ts';

const redis = process.env.COMPAT_PEER ?? 'redis-server';
const rounds = 6;
const commandsPerRound = 300;

/** Runs the load on the first node, and kills replication links between rounds. */
async function struggle(nodes: readonly Node[], random: Prng): Promise<void> {
  for (let round = 0; round < rounds; round++) {
    const kill = ['CLIENT', 'KILL', 'TYPE', random.chance(0.5) ? 'replica' : 'master'];
    const commands = load(random, commandsPerRound);
    const at = random.below(nodes.length);
    if (at === 0) commands.splice(random.below(commandsPerRound), 0, ['DISCARD'], kill);
    const work = nodes[0].peer.run(...commands);
    if (at > 0) await nodes[at].peer.run(kill);
    await work;
  }
  for (const node of nodes.slice(1)) await linked(node);
  await settled(nodes);
}

/** The simulator has the same scenarios without Redis. */
const testOf = (kinds: readonly string[]) => (kinds.includes(redis) ? test : longTest);

for (const [seed, kinds] of [
  [1, [starling, starling]],
  [2, [starling, redis]],
  [3, [redis, starling]],
  [4, [redis, starling, redis]],
  [5, [starling, redis, starling]],
  [6, [starling, starling, starling]],
] as const) {
  testOf(kinds)(
    `${kinds.join(' ← ')}: data and offsets match, whichever links are closed`,
    async (t) => {
      const random = new Prng(seed);
      const nodes: Node[] = [];
      for (const kind of kinds) nodes.push(await nodeOf(t, kind));
      await nodes[0].peer.run(...dataSet(seed));
      for (let i = 1; i < nodes.length; i++) await replicateFrom(nodes[i], nodes[i - 1]);
      await settled(nodes);
      await struggle(nodes, random);
      for (const node of nodes.slice(0, -1)) {
        assert.equal(await info(node, 'sync_full'), '1', 'cuts cost no full copy');
      }
    },
  );
}

for (const [primary, promoted, third] of [
  [starling, starling, starling],
  [starling, redis, starling],
  [redis, starling, redis],
  [starling, starling, redis],
]) {
  testOf([primary, promoted, third])(
    `${promoted} is promoted: ${third} and ${primary} resync partially`,
    async (t) => {
      const random = new Prng(9);
      // Avoid replication PINGs. If the old primary sends a PING or expires a key while another
      // node is promoted, their replication streams diverge.
      const quiet = ['--repl-ping-replica-period', '3600'];
      const [first, second, sibling] = [
        await nodeOf(t, primary, quiet),
        await nodeOf(t, promoted, quiet),
        await nodeOf(t, third, quiet),
      ];
      await first.peer.run(...dataSet(3));
      await replicateFrom(second, first);
      await replicateFrom(sibling, first);
      await first.peer.run(...load(random, commandsPerRound));
      await first.peer.text('DEBUG', 'SET-ACTIVE-EXPIRE', '0');
      await settled([first, second, sibling]);
      await second.peer.text('REPLICAOF', 'NO', 'ONE');
      await replicateFrom(sibling, second);
      await replicateFrom(first, second);
      await struggle([second, first, sibling], random);
      assert.equal(await info(second, 'sync_full'), '0');
    },
  );
}

for (const kind of [starling, redis]) {
  test(`a disk-based full sync to ${kind}, shared by several replicas`, async (t) => {
    const primary = await nodeOf(t, starling, ['--repl-diskless-sync', 'no']);
    await primary.peer.run(...dataSet(7));
    const replicas = [await nodeOf(t, kind), await nodeOf(t, kind)];
    await Promise.all(replicas.map((replica) => replicateFrom(replica, primary)));
    await struggle([primary, ...replicas], new Prng(7));
  });
}

for (const mode of ['on-empty-db', 'swapdb']) {
  for (const kind of [starling, redis]) {
    testOf([kind])(`repeated diskless loads from ${kind} (${mode})`, async (t) => {
      const primary = await nodeOf(t, kind);
      await primary.peer.run(...dataSet(8));
      const replica = await nodeOf(t, starling, ['--repl-diskless-load', mode]);
      await replica.peer.text('SET', 'old', 'value');
      if (mode === 'on-empty-db') await replica.peer.text('FLUSHALL');
      await replicateFrom(replica, primary);
      await settled([primary, replica]);
      await primary.peer.text('DEBUG', 'CHANGE-REPL-ID');
      await replica.peer.run(['CLIENT', 'KILL', 'TYPE', 'master']);
      await until('there is a second copy', async () => (await info(primary, 'sync_full')) === '2');
      await linked(replica);
      await struggle([primary, replica], new Prng(8));
      assert.equal(await info(primary, 'sync_full'), '2');
    });
  }
}

for (const kinds of [
  [starling, starling],
  [starling, redis],
  [redis, starling],
]) {
  testOf(kinds)(
    `FAILOVER from ${kinds[0]} to ${kinds[1]} and back, without a full sync`,
    async (t) => {
      const nodes = [await nodeOf(t, kinds[0]), await nodeOf(t, kinds[1])];
      await nodes[0].peer.run(...dataSet(4));
      await replicateFrom(nodes[1], nodes[0]);
      const random = new Prng(4);
      for (let round = 0; round < 4; round++) {
        const [primary, replica] = round % 2 === 0 ? nodes : [...nodes].reverse();
        await primary.peer.run(...load(random, commandsPerRound));
        await primary.peer.text(
          'FAILOVER',
          'TO',
          '127.0.0.1',
          `${replica.port}`,
          'TIMEOUT',
          '10000',
        );
        await until('the failover ends', async () => {
          return (await info(primary, 'master_failover_state')) === 'no-failover';
        });
        assert.equal(await info(replica, 'role'), 'master');
        await linked(primary);
        await settled([replica, primary]);
      }
      const full = await Promise.all(nodes.map((node) => info(node, 'sync_full')));
      assert.deepEqual(full, ['1', '0']);
    },
  );
}

test('the RDB files of full syncs are deleted if so configured', async (t) => {
  const args = ['--rdb-del-sync-files', 'yes', '--repl-diskless-sync', 'no'];
  for (const kind of [redis, starling]) {
    const primary = await nodeOf(t, kind, args);
    const replica = await nodeOf(t, kind, [...args, '--repl-diskless-load', 'disabled']);
    await primary.peer.text('SET', 'key', 'value');
    await replicateFrom(replica, primary);
    await settled([primary, replica]);
    for (const { peer } of [primary, replica]) {
      await until('the file is gone', async () => !existsSync(join(peer.directory, 'dump.rdb')));
    }
  }
});

test('a Redis replica confirms writes, and writes lost by its promotion are saved', async (t) => {
  const former = await nodeOf(t, starling, ['--repl-sync-replicas', '1']);
  const promoted = await nodeOf(t, redis);
  await replicateFrom(promoted, former);
  assert.equal(await former.peer.text('SET', 'kept', '1'), 'OK');
  assert.equal(await promoted.peer.text('GET', 'kept'), '1');
  await promoted.peer.text('REPLICAOF', 'NO', 'ONE');
  await former.peer.text('CONFIG', 'SET', 'repl-sync-replicas', '0');
  await former.peer.run(['SELECT', '3'], ['SET', 'lost', '2'], ['SELECT', '0']);
  await replicateFrom(former, promoted);
  assert.equal(await info(former, 'lost_writes_commands'), '1');
  assert.equal(await info(former, 'lost_writes_missing_bytes'), '0');
});

test('the effect of XNACK replicates to a Redis without that command, and back', async (t) => {
  const [first, second] = [await nodeOf(t, starling), await nodeOf(t, redis)];
  await replicateFrom(second, first);
  await first.peer.run(
    ['XADD', 's', '1-0', 'f', 'v'],
    ['XADD', 's', '2-0', 'f', 'v'],
    ['XGROUP', 'CREATE', 's', 'g', '0'],
    ['XREADGROUP', 'GROUP', 'g', 'c', 'STREAMS', 's', '>'],
    ['XNACK', 's', 'g', 'FATAL', 'IDS', '1', '2-0'],
  );
  await settled([first, second]);
  const [there] = await second.peer.run(['XPENDING', 's', 'g']);
  assert.match(there.replaceAll('\r\n', ' '), /^\*4 :2 .*\*2 \$0 {2}\$1 1 \*2 \$1 c \$1 1 $/);
  await second.peer.text('REPLICAOF', 'NO', 'ONE');
  const third = await nodeOf(t, starling);
  await replicateFrom(third, second);
  await settled([second, third]);
  for (const { peer } of [first, third]) {
    const [pending] = await peer.run(['XPENDING', 's', 'g', '2', '2', '1']);
    assert.equal(pending, '*1\r\n*4\r\n$3\r\n2-0\r\n$0\r\n\r\n:-1\r\n:9223372036854775807\r\n');
  }
});

test('stream producer state survives files and full syncs, and Redis accepts it', async (t) => {
  const first = await nodeOf(t, starling, ['--appendonly', 'yes', '--aof-use-rdb-preamble', 'no']);
  const send = ['XADD', 's', 'IDMP', 'p', 'm', '*', 'f', 'v'];
  const id = await first.peer.text(...send);
  await first.peer.text('BGREWRITEAOF');
  await until('the log is rewritten', async () => {
    return (await info(first, 'aof_rewrite_in_progress')) === '0';
  });
  for (const how of [
    ['DEBUG', 'RELOAD'],
    ['DEBUG', 'LOADAOF'],
  ]) {
    await first.peer.text(...how);
    assert.equal(await first.peer.text(...send), id, how.join(' '));
  }
  for (const kind of [redis, starling]) {
    const replica = await nodeOf(t, kind);
    await replicateFrom(replica, first);
    await first.peer.run(['XADD', 's', 'IDMP', 'p', kind, '*', 'f', 'v']);
    await settled([first, replica]);
    if (kind === redis) continue;
    await replica.peer.text('REPLICAOF', 'NO', 'ONE');
    assert.equal(await replica.peer.text(...send), id);
    const later = ['XADD', 's', 'IDMP', 'p', kind, '*', 'f', 'v'];
    assert.equal(await replica.peer.text(...later), await first.peer.text(...later));
  }
});
