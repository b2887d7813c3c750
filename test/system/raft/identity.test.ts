/**
 * Copied, emptied, moved and lost directories, with real processes. The simulator plays the same
 * scenarios in every run.
 */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { describe, type TestContext, test } from 'node:test';
import { longTest } from '../../../src/common/base/slow-test.conformance.ts';
import { defaultTlsOptions } from '../../../src/tools/client/tls-options.ts';
import { until } from '../../until.ts';
import { freePort } from '../ports.ts';
import {
  balanced,
  configure,
  type Installation,
  inSync,
  installGroup,
  installShards,
  route,
  startAll,
  stopAll,
} from './installation.ts';

/** Keys in slots 3300 and 15495. The first shard keeps the low slots. */
const [low, high] = ['b', 'a'];

async function startCluster(t: TestContext, count: number): Promise<Installation[]> {
  const shards = await installShards(t, count);
  await startAll(shards);
  await balanced(shards);
  for (const key of [low, high]) assert.equal(await route(shards, `INCR ${key}`), '1');
  return shards;
}

function copy(originals: readonly Installation[], copies: Installation[]): Installation[] {
  for (const [i, one] of copies.entries()) one.copyFrom(originals[i]);
  return copies;
}

function logs(server: Installation, pattern: RegExp): Promise<boolean> {
  return until(`${server.address} logs ${pattern}`, () => pattern.test(server.log));
}

/** RAFT REKEY succeeds only if a shard can open a new connection to each of the others. */
async function connected(shards: readonly Installation[]): Promise<void> {
  await balanced(shards);
  for (const shard of shards) await shard.replies('RAFT REKEY', /^OK/);
}

// The servers spend most of their time waiting for elections, so the tests overlap.
describe('the identity of a directory', { concurrency: 3 }, () => {
  test('copies of a group change neither its members nor its password', async (t) => {
    const group = await installGroup(t, 3);
    await startAll(group);
    await inSync(group);
    const copies = copy(group, await installGroup(t, 3));
    configure(copies, { requirepass: 'staging' });
    for (const one of copies) one.password = 'staging';
    await startAll(copies);
    for (const one of copies) await logs(one, /This directory is a copy/);
    assert.equal(await group[0].run('INCR n'), '1');
    const members = await group[0].run('RAFT MEMBERS');
    for (const { address } of copies) assert.ok(!members.includes(address));
  });

  test('copies of a cluster stay out of it, and raft-clone makes them independent', async (t) => {
    const shards = await startCluster(t, 2);
    const copies = copy(shards, await installShards(t, 2));
    configure(copies, { 'raft-wait-timeout': '1000' });
    await startAll(copies);
    for (const one of copies) await logs(one, /This directory is a copy/);
    assert.match(await copies[1].run(`INCR ${high}`), /^-NOLEADER.* is a copy/);
    assert.equal(await route(shards, `INCR ${high}`), '2');

    await stopAll(copies);
    configure(copies, { 'raft-clone': 'staging' });
    await startAll(copies);
    await balanced(copies);
    assert.equal(await route(copies, `INCRBY ${high} 10`), '11');
    assert.equal(await route(shards, `INCR ${high}`), '3');
  });

  longTest(
    'a new password and RAFT REKEY lock out an earlier copy whose original is down',
    async (t) => {
      const shards = await startCluster(t, 2);
      const [a, b] = shards;
      const [stale] = copy([b], await installShards(t, 1));
      assert.equal(await a.run('CONFIG SET requirepass rotated'), 'OK');
      for (const shard of shards) shard.password = 'rotated';
      for (const shard of shards) await shard.replies('RAFT REKEY', /^OK/);
      await b.stop();
      await a.replies('SHARD STATUS', /unreachable/);
      stale.password = stale.config.requirepass = 'staging';
      await stale.start();
      await stale.replies('SHARD RECOVER FORCE', /^OK/);
      await logs(stale, /# .*the password or the \w+ key is different/);
      assert.equal(await a.run('CONFIG GET requirepass'), 'requirepass,rotated');
      assert.equal(await a.run(`GET ${high}`), `-MOVED 15495 ${b.address}`);
    },
  );

  longTest('a first shard that restarts empty serves nothing, and is replaced', async (t) => {
    const [a, b] = await startCluster(t, 2);
    const id = await a.shardId();
    await a.stop();
    a.empty();
    await a.start();
    await logs(a, /is new, and has the address of a shard/);
    for (const one of [a, b]) assert.match(await one.run(`SET ${low} 2 NX`), /^-CLUSTERDOWN/);
    await b.replies(`SHARD REMOVE ${id} FORCE`, /^OK/);
    await a.stop();
    a.empty();
    a.config['cluster-join'] = b.address;
    await a.start();
    await balanced([a, b]);
    assert.equal(await route([a, b], `INCR ${high}`), '2');
  });

  longTest('shards meet at new addresses, and a former machine takes no write', async (t) => {
    const former = await startCluster(t, 2);
    await stopAll(former);
    const moved = copy(former, await installShards(t, 2));
    configure(moved, { 'raft-wait-timeout': '2000' });
    await moved[1].start();
    await moved[1].replies('CLUSTER INFO', /cluster_state:fail/);
    await moved[0].start();
    await connected(moved);
    for (const key of [low, high]) assert.equal(await route(moved, `INCR ${key}`), '2');

    await former[1].start();
    await former[1].replies('SHARD STATUS', /lists other members/);
    assert.match(await former[1].run(`INCR ${high}`), /^-CLUSTERDOWN/);
    assert.equal(await route(moved, `INCR ${high}`), '3');
  });

  longTest('a shard at a new address takes over only once it is confirmed', async (t) => {
    const [a, b] = await startCluster(t, 2);
    await b.stop();
    const [moved] = copy([b], await installShards(t, 1));
    await moved.start();
    await moved.replies('SHARD STATUS', /run SHARD RECOVER FORCE/);
    assert.equal(await a.run(`GET ${high}`), `-MOVED 15495 ${b.address}`);
    assert.equal(await moved.run('SHARD RECOVER FORCE'), 'OK');
    await balanced([a, moved]);
    assert.equal(await route([a, moved], `INCR ${high}`), '2');
  });

  longTest('lost shards and one that was never admitted are removed together', async (t) => {
    const [a, b, c] = await startCluster(t, 3);
    const [late] = await installShards(t, 1);
    await stopAll([a, b]);
    late.config['cluster-join'] = c.address;
    await late.start();
    await c.replies('SHARD STATUS', RegExp(late.address));
    await late.stop();
    await c.replies(`SHARD REMOVE ${a.address} ${b.address} ${late.address} FORCE`, /^OK/);
    assert.equal(await c.run(`INCR ${low}`), '1');
    await a.start();
    const [reply] = await a.replies(`INCR ${low}`, /^(?!-NOLEADER|-LOADING).*/);
    assert.equal(reply, `-MOVED 3300 ${c.address}`);
  });

  longTest('TLS is turned on in a cluster whose shards have different ports', async (t) => {
    const shards = await startCluster(t, 2);
    const [caFile, certificate, key] = ['authority.crt', 'server.crt', 'server.key'].map((name) =>
      join(import.meta.dirname, `../../certificates/${name}`),
    );
    const files = { 'tls-ca-cert-file': caFile, 'tls-cert-file': certificate, 'tls-key-file': key };
    const tls = { ...defaultTlsOptions(), isOn: true, caFile, certificate, key };
    const restart = async (shard: Installation, change: Record<string, string>): Promise<void> => {
      await shard.stop('SIGTERM');
      configure([shard], change);
      await shard.start();
      await connected(shards);
    };
    // One shard keeps its port, and the other gets a new one.
    const [a, b] = shards;
    const port = await freePort();
    await restart(a, { ...files, 'raft-tls': 'optional' });
    await restart(b, { ...files, 'raft-tls': 'optional', 'tls-port': `${port}` });
    await a.replies('INFO raft', /clear_text_links:[1-9]/);
    a.target = { ...a.target, tls };
    await restart(a, { port: '0', 'tls-port': a.config.port });
    b.target = { ...b.target, port, tls };
    await restart(b, { 'raft-members': `127.0.0.1:${port}` });
    for (const shard of shards) await shard.replies('INFO raft', /clear_text_links:0/);
    for (const shard of shards) assert.equal(await shard.run('CONFIG SET raft-tls yes'), 'OK');
    await connected(shards);
    for (const one of [low, high]) assert.equal(await route(shards, `INCR ${one}`), '2');
  });

  longTest('a slot that does not fit evicts nothing, and moves once there is room', async (t) => {
    const [a, b] = await startCluster(t, 2);
    const lines = (line: (i: number) => string): string[] =>
      Array.from({ length: 100 }, (_, i) => line(i));
    await a.run(...lines((i) => `SET {${low}}session${i} x EX 9999`));
    await b.run(...lines((i) => `SETRANGE {${high}}${i} 60000 x`));
    const [, used] = await a.replies('INFO memory', /allocator_allocated:(\d+)/);
    const limit = `maxmemory-policy volatile-lru maxmemory ${Number(used) + 3_000_000}`;
    assert.equal(await a.run(`CONFIG SET ${limit}`), 'OK');
    assert.equal(await a.run(`SHARD REMOVE ${b.address}`), 'OK');
    await a.replies('SHARD STATUS', /^1 slots? .*too close to maxmemory/);
    assert.equal(await a.run('CONFIG SET maxmemory 0'), 'OK');
    await b.replies('SHARD STATUS', /can be stopped/);
    assert.equal(await a.run('DBSIZE'), '202');
  });
});
