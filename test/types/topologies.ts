/** Type conformance: replication, Raft mode, MIGRATE and atomic slot migration. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { until } from '../until.ts';
import { api } from './build.ts';
import { Client, type DataSet, debugging, type Fixture } from './fixture.ts';

export function topologyTests(data: DataSet): void {
  for (const load of ['disabled', 'swapdb']) {
    test(`full and partial sync with repl-diskless-load ${load}`, async (t) => {
      const { client, digest, server } = await data.filled(t, { 'repl-diskless-sync-delay': 0 });
      const { client: replica } = await data.empty(t, { 'repl-diskless-load': load });
      await replica.run('REPLICAOF', server.host, server.port);
      await replica.waitFor('master_link_status', 'up');
      assert.equal(await replica.digest(), digest);
      await replica.run('CLIENT', 'KILL', 'TYPE', 'master');
      const changed = await data.change(client, 1);
      assert.equal(await client.run('WAIT', 1, 0), 1);
      assert.equal(await replica.digest(), changed);
      assert.equal(await client.info('sync_full'), '1');
    });
  }

  test('a Raft group keeps the values in its log and its snapshots', async (t) => {
    // A busy machine must not cause elections.
    const directives = { ...debugging, 'raft-election-timeout': 5000, 'raft-log-size': 4096 };
    const group = await api.startRaft({ directives });
    t.after(() => group.close());
    const [follower, emptied] = group.followers;
    const client = new Client(t, follower);
    await data.fill(client);
    await until(async () => (await client.info('raft_snapshots_taken')) !== '0');
    await emptied.restart({ disk: false });
    await group.waitForReplicas();
    const old = group.leader;
    await client.runAll(data.changes(1));
    const digest = await new Client(t, old).digest();
    await old.kill();
    await group.waitForLeader();
    await old.restart();
    await group.waitForReplicas();
    for (const member of [old, follower, emptied]) {
      const other = new Client(t, member);
      await until(async () => (await other.digest()) === digest);
    }
  });

  test('MIGRATE', async (t) => {
    const { client, digest } = await data.filled(t);
    const { client: target, server } = await data.empty(t);
    await client.run('MIGRATE', server.host, server.port, '', 0, 60_000, 'KEYS', ...data.keys);
    assert.equal(await target.digest(), digest);
    assert.equal(await client.run('DBSIZE'), 0);
  });

  test('atomic slot migration', async (t) => {
    const cluster = await api.startCluster({ primaries: 3, replicas: 0, directives: debugging });
    t.after(() => cluster.close());
    const owner = cluster.primaryOf(data.keys[0]);
    const source = new Client(t, owner);
    const target = new Client(t, cluster.primaries.find((node) => node !== owner)!);
    const digest = await data.fill(source);
    const slot = Number(await source.run('CLUSTER', 'KEYSLOT', data.keys[0]));
    const id = String(await target.run('CLUSTER', 'MYID'));
    await source.run('CLUSTER', 'MIGRATESLOTS', 'SLOTSRANGE', slot, slot, 'NODE', id);
    await until(async () => (await source.run('DBSIZE')) === 0);
    assert.equal(await target.digest(), digest);
  });
}

export function olderReplicaTest(fixture: Fixture): void {
  test('a replica that lacks the type is refused with the reason', async (t) => {
    const { client } = await fixture.filled(t);
    await client.run('REPLCONF', 'capa', 'psync2', 'capa', 'rdb11', 'capa', 'rdb12');
    await assert.rejects(client.run('PSYNC', '?', -1), ({ message }: Error) =>
      message.includes(`(type ${fixture.type.name})`),
    );
  });
}
