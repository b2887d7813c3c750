/** A migration of single keys with MIGRATE that is interrupted. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { latin1Bytes } from '../../../common/base/bytes.ts';
import { keySlot } from '../../../common/base/crc16.ts';
import { textOf } from '../answer.ts';
import { serverPort } from '../simulation.ts';
import { firstShardKey, isPrimary, TestCluster } from './testing.ts';

/** Opens the slot of `firstShardKey` for a migration to the second shard. */
function opened(replicasEach: number) {
  const cluster = new TestCluster(replicasEach);
  const [source, target] = cluster.members;
  const slot = keySlot(latin1Bytes(firstShardKey), 0, firstShardKey.length);
  cluster.ask(source, 'SET', firstShardKey, 'v');
  cluster.ask(target, 'CLUSTER', 'SETSLOT', slot, 'IMPORTING', source.id ?? '');
  cluster.ask(source, 'CLUSTER', 'SETSLOT', slot, 'MIGRATING', target.id ?? '');
  const migrate = ['MIGRATE', target.machine.address, serverPort, firstShardKey, 0, 60_000];
  return { cluster, migrate, slot, source, target };
}

test('a primary that is replaced during MIGRATE does not report the key as moved', () => {
  const { cluster, migrate, source } = opened(1);
  const replica = cluster.members[3];
  const { engine } = source.server ?? assert.fail();
  let answer = '';
  const client = cluster.patientClient();
  client.ask(source.machine.address, migrate, (reply) => (answer = textOf(reply)));
  cluster.until(() => engine.moving.has(0, latin1Bytes(firstShardKey), 0, 1));
  source.machine.pause();
  cluster.until(() => isPrimary(replica));
  source.machine.resume();
  cluster.until(() => answer !== '');
  assert.match(answer, /^UNBLOCKED/);
  assert.equal(cluster.ask(replica, 'GET', firstShardKey), 'v');
});

test('a node stops importing a slot only when it has given the keys back', () => {
  const { cluster, migrate, slot, source, target } = opened(0);
  const close = ['CLUSTER', 'SETSLOT', slot, 'STABLE'];
  const isOpen = (): boolean => cluster.ask(target, 'CLUSTER', 'NODES').includes(`[${slot}-<-`);
  assert.equal(cluster.ask(source, ...migrate), 'OK');
  assert.equal(cluster.ask(target, ...close), 'OK');
  assert.equal(cluster.ask(source, 'GET', firstShardKey).split(' ')[0], 'ASK');
  assert.equal(cluster.ask(source, ...close), 'OK');
  assert.ok(isOpen());
  assert.match(target.machine.lines.join(), /I have keys for slot/);
  assert.equal(cluster.ask(target, ...migrate.with(1, source.machine.address)), 'OK');
  assert.equal(cluster.ask(target, ...close), 'OK');
  assert.ok(!isOpen());
  assert.equal(cluster.ask(source, 'GET', firstShardKey), 'v');
});
