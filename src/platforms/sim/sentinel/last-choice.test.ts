/** Failovers in which a replica is empty or stalled. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { encodeRequest } from '../../../common/resp/request-writer.ts';
import { serverPort } from '../simulation.ts';
import { type DataMember, Group, primaryName, sentinelPort } from './group.ts';

const isLinked = ({ server }: DataMember): boolean =>
  server?.replication.link?.state === 'connected';

/**
 * Starts the Sentinels once the replicas are attached, and waits until every Sentinel has
 * discovered both replicas.
 */
function watchFromStart(group: Group, isReady: () => boolean): void {
  for (const { machine } of group.sentinels) machine.stop();
  group.until(isReady);
  for (const sentinel of group.sentinels) sentinel.boot();
  group.until(() =>
    group.sentinels.every(({ node }) => {
      return node?.sentinel.state.primaries.get(primaryName)?.replicas.size === 2;
    }),
  );
}

for (const delay of [0, 5]) {
  const when = delay === 0 ? 'just after' : 'before';
  test(`a replica of an empty primary that dies ${when} the first sync is promoted`, () => {
    const group = new Group(1, {
      serverLines: (i) => [`repl-diskless-sync-delay ${delay}`, `replica-priority ${100 - i}`],
    });
    const [old, , preferred] = group.servers;
    watchFromStart(group, () => {
      const areAttached = old.server?.replication.replicas.count === 2;
      return areAttached && (delay > 0 || group.servers.slice(1).every(isLinked));
    });
    assert.equal(preferred.server?.replication.offset, 0);
    old.machine.stop();
    group.until(() => group.isAgreed(), 30_000_000);
    assert.equal(group.primary, preferred);
  });
}

test('a replica that has never received the keys of its primary is not promoted', () => {
  const group = new Group(2, { serverLines: () => ['repl-diskless-sync-delay 5'] });
  const [old] = group.servers;
  for (const { machine } of group.sentinels) machine.stop();
  group.until(() => old.server?.replication.replicas.count === 2);
  group.order(old.machine, serverPort, ['SET', 'k', 'v']);
  watchFromStart(group, () => old.hasKeys);
  old.machine.stop();
  group.advance(30_000);
  assert.ok(!group.servers.some(({ isPrimary }) => isPrimary));
});

test('a replica that was emptied by a restarted primary does not replace one with data', () => {
  const group = new Group(3, {
    serverLines: (i) => [`replica-priority ${i === 1 ? 1 : 100}`, 'replica-on-rollback follow'],
  });
  group.settle();
  const [old, emptied, full] = group.servers;
  group.order(old.machine, serverPort, ['SET', 'k', 'v']);
  group.advance(11_000);
  full.machine.pause();
  old.machine.stop();
  for (const { machine } of group.sentinels) group.world.wire.cut(machine, old.machine);
  old.boot();
  group.until(() => !emptied.hasKeys && isLinked(emptied));
  old.machine.stop();
  group.advance(8000);
  assert.equal(emptied.isPrimary, false);
  full.machine.resume();
  group.until(() => group.isAgreed());
  assert.equal(group.primary, full);
});

for (const hasSibling of [true, false]) {
  const outcome = hasSibling ? 'yields to any other' : 'is promoted if there is no other';
  test(`a stalled replica ${outcome}, and never while the primary answers`, () => {
    const serverLines = (i: number): string[] =>
      i === 1 ? ['replica-priority 1'] : ['propagation-error-behavior ignore'];
    const group = new Group(4, { shards: [hasSibling ? 3 : 2], serverLines });
    group.settle();
    const [{ machine, server }, stalled, healthy] = group.servers;
    group.order(machine, serverPort, ['SET', 'k', 'v']);
    group.advance(100);
    server?.event(() => server.replication.producer.inject(encodeRequest(['NO-SUCH-COMMAND'])));
    group.advance(100);
    if (!hasSibling) {
      group.order(group.sentinels[0].machine, sentinelPort, ['SENTINEL', 'FAILOVER', primaryName]);
      group.advance(500);
      assert.equal(stalled.isPrimary, false);
    }
    machine.stop();
    group.until(() => group.isAgreed(), 30_000_000);
    assert.equal(group.primary, hasSibling ? healthy : stalled);
  });
}
