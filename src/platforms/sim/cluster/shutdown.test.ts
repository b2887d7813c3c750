/** SHUTDOWN FAILOVER, SHUTDOWN SAFE and the same options for signals. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { SlotJob } from '../../../topologies/cluster/slot-migration/job.ts';
import { textOf } from '../answer.ts';
import { startServer } from '../server.ts';
import { SimServer } from '../testing.ts';
import { firstShardKey, isPrimary, TestCluster } from './testing.ts';

const failed = 'ERR Errors trying to SHUTDOWN. Check logs.';

test('on SIGTERM a primary hands over without losing a write, and restarts as a replica', () => {
  const cluster = new TestCluster(2);
  const [primary, , , unwilling, , , replica] = cluster.members;
  cluster.ask(unwilling, 'CONFIG', 'SET', 'cluster-replica-no-failover', 'yes');
  cluster.ask(primary, 'CONFIG', 'SET', 'shutdown-on-sigterm', 'safe failover');
  cluster.advance(2000);
  let count = 1;
  let reply = cluster.ask(primary, 'SET', firstShardKey, count);
  primary.machine.signal('SIGTERM');
  while (reply === 'OK') reply = cluster.ask(primary, 'SET', firstShardKey, ++count);
  assert.match(reply, /^MOVED /);
  assert.ok(cluster.until(() => !primary.machine.isRunning) < 500);
  assert.equal(cluster.ask(replica, 'GET', firstShardKey), String(count - 1));
  primary.boot();
  cluster.until(() => primary.server !== undefined);
  assert.equal(isPrimary(primary), false);
  cluster.settle();
});

test('a successful SHUTDOWN FAILOVER closes the connection without a reply', () => {
  const cluster = new TestCluster(1);
  const [primary, , , replica] = cluster.members;
  let blocked = '';
  cluster.patientClient().ask(primary.machine.address, ['BLPOP', firstShardKey, 0], (reply) => {
    blocked = textOf(reply);
  });
  cluster.advance(100);
  assert.equal(cluster.ask(primary, 'SHUTDOWN', 'FAILOVER'), '');
  assert.match(blocked, /^(UNBLOCKED|MOVED) /);
  assert.deepEqual([primary.machine.isRunning, isPrimary(replica)], [false, true]);
});

test('SHUTDOWN SAFE stops a replica, and a primary with slots only with FORCE', () => {
  const cluster = new TestCluster(1);
  const [primary, , , replica] = cluster.members;
  assert.equal(cluster.ask(primary, 'SHUTDOWN', 'SAFE'), failed);
  assert.equal(cluster.ask(replica, 'SHUTDOWN', 'SAFE'), '');
  assert.equal(cluster.ask(primary, 'SHUTDOWN', 'SAFE', 'FAILOVER'), failed);
  assert.equal(cluster.ask(primary, 'SET', firstShardKey, 'v'), 'OK');
  assert.equal(cluster.ask(primary, 'SHUTDOWN', 'SAFE', 'FORCE'), '');
  assert.deepEqual([primary.machine.isRunning, replica.machine.isRunning], [false, false]);
});

for (const end of ['exits', 'stays if it is safe', 'is aborted']) {
  test(`a primary whose successor hangs ${end}`, () => {
    const cluster = new TestCluster(1);
    const [primary, , , replica] = cluster.members;
    const flags = end === 'exits' ? 'now failover' : 'safe failover';
    cluster.ask(primary, 'CONFIG', 'SET', 'shutdown-on-sigterm', flags);
    replica.machine.pause();
    primary.machine.signal('SIGTERM');
    cluster.advance(1000);
    if (end === 'is aborted') assert.equal(cluster.ask(primary, 'SHUTDOWN', 'ABORT'), 'OK');
    cluster.advance(5000);
    assert.equal(primary.machine.isRunning, end !== 'exits');
    if (end === 'exits') return;
    // The replica gets the failover request late. Writes accepted in the meantime must survive.
    assert.equal(cluster.ask(primary, 'SET', firstShardKey, 'later'), 'OK');
    replica.machine.resume();
    cluster.advance(1000);
    cluster.settle();
    const owner = isPrimary(primary) ? primary : replica;
    assert.equal(cluster.ask(owner, 'GET', firstShardKey), 'later');
  });
}

test('outside a cluster the command is refused, and the signal option has no effect', () => {
  const server = new SimServer(1);
  server.start(['--shutdown-on-sigterm', 'safe failover']);
  assert.ok(server.isReady());
  const refusal = '-ERR SHUTDOWN FAILOVER is only supported in cluster mode.';
  assert.equal(server.ask('SHUTDOWN', 'FAILOVER'), refusal);
  server.machine.signal('SIGTERM');
  assert.ok(server.world.runUntil(() => !server.machine.isRunning, 1_000_000));
});

test('a replica outside the cluster ignores the request to take over', () => {
  const cluster = new TestCluster(1);
  const [primary, , , replica] = cluster.members;
  const outsider = cluster.world.addMachine('outsider');
  const { lines } = outsider;
  startServer(outsider.boot(), () => {}, ['--replicaof', `${primary.machine.address} 6379`]);
  cluster.advance(2000);
  cluster.ask(primary, 'SHUTDOWN', 'FAILOVER');
  assert.ok(isPrimary(replica));
  assert.ok(lines.some((line) => line.includes('Finished with success')));
  assert.ok(!lines.some((line) => line.includes('Replication stopped')));
});

/** Starts to move slots, including that of `firstShardKey`, and runs until this state. */
function migrateUntil(cluster: TestCluster, state: string): SlotJob {
  const [source, target] = cluster.members;
  const order = ['SLOTSRANGE', 3000, 3999, 'NODE', cluster.ask(target, 'CLUSTER', 'MYID')];
  assert.equal(cluster.ask(source, 'CLUSTER', 'MIGRATESLOTS', ...order), 'OK');
  const [job] = source.cluster?.slotMigrations.jobs ?? [];
  cluster.until(() => job.state === state);
  return job;
}

test('a failover at shutdown begins when the handover of a slot has ended', () => {
  const cluster = new TestCluster(1, 0, ['--shutdown-on-sigterm', 'failover']);
  const [source, target, , replica] = cluster.members;
  const job = migrateUntil(cluster, 'failover-granted');
  target.machine.pause();
  source.machine.signal('SIGTERM');
  cluster.advance(300);
  assert.ok(!source.machine.lines.some((line) => line.includes('Perform auto failover')));
  target.machine.resume();
  assert.ok(cluster.until(() => !source.machine.isRunning) < 1000);
  assert.equal(job.state, 'success');
  assert.ok(isPrimary(replica));
  assert.equal(cluster.ask(target, 'SET', firstShardKey, 'v'), 'OK');
});

for (const waitedMs of [200, 5500]) {
  test(`a primary that has waited ${waitedMs} ms for its successor grants no slots`, () => {
    const cluster = new TestCluster(1, 0, ['--shutdown-on-sigterm', 'failover']);
    const [source, , , replica] = cluster.members;
    replica.machine.pause();
    source.machine.signal('SIGTERM');
    cluster.advance(waitedMs);
    assert.equal(migrateUntil(cluster, 'failed').message, 'The source is shutting down');
  });
}
