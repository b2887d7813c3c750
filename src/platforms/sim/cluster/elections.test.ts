import assert from 'node:assert/strict';
import { test } from 'node:test';
import { extent } from '../../../common/base/extent.conformance.ts';
import { playSeed } from '../harness/topology.ts';
import { Crowd, type CrowdMember, type CrowdOptions } from './crowd.conformance.ts';
import {
  formCrowd,
  membersInZone,
  type Recovery,
  watchRecovery,
} from './crowd-failover.conformance.ts';
import { cluster } from './stage.ts';

const defaults = { shards: 15, replicasEach: 1, nodeTimeoutMs: 15_000, linkMs: 1, fsyncMs: 10 };
const seeds = extent([1, 2], [1, 2, 3, 4, 5, 6]);

function formed(seed: number, changes: Partial<CrowdOptions> = {}): Crowd {
  const crowd = new Crowd({ ...defaults, seed, ...changes });
  formCrowd(crowd, 1000);
  return crowd;
}

function isPromoted({ cluster }: CrowdMember): boolean {
  return cluster.myself.isPrimary;
}

function hasRequested({ cluster }: CrowdMember): boolean {
  return cluster.sent.has('auth-req');
}

function knowsOfFailure({ cluster }: CrowdMember): boolean {
  return cluster.myself.primary?.hasFailed !== false;
}

function assertWithin({ electionsMs, winners }: Recovery, limitMs: number): void {
  assert.ok(electionsMs <= limitMs, `${electionsMs} ms`);
  assert.equal(new Set(winners.map(({ epoch }) => epoch)).size, winners.length);
}

test('the shards of a lost zone hold one election each, in two seconds together', () => {
  for (const seed of seeds) {
    const crowd = formed(seed, { shards: 24 });
    crowd.stop(membersInZone(crowd, 24, 0), 'killed');
    const recovery = watchRecovery(crowd);
    assertWithin(recovery, 2000);
    assert.equal(recovery.winners.length, 8);
  }
});

test('a single failure waits for no turn', () => {
  for (const seed of seeds) {
    const crowd = formed(seed, { shards: 6, fsyncMs: 0 });
    crowd.stop(crowd.members.slice(0, 1), 'killed');
    assertWithin(watchRecovery(crowd), 1200);
  }
});

test('elections on slow disks and long links take seconds', () => {
  for (const seed of seeds) {
    const crowd = formed(seed, { shards: 12, fsyncMs: 200, linkMs: 100 });
    crowd.stop(membersInZone(crowd, 12, 0), 'killed');
    assertWithin(watchRecovery(crowd), 10_000);
  }
});

test('shards without an eligible replica do not delay the others', () => {
  for (const seed of seeds) {
    const crowd = formed(seed, { shards: 30 });
    const zone = membersInZone(crowd, 30, 0);
    const [successor, ...others] = zone.slice(0, 10).map(({ index }) => crowd.members[index + 30]);
    for (const replica of others.slice(0, 5)) replica.isSynced = false;
    crowd.stop([...zone, ...others.slice(5)], 'killed');
    assertWithin(
      watchRecovery(crowd, () => isPromoted(successor)),
      1500,
    );
  }
});

test('shards whose replicas cannot see each other split the vote, and retry within seconds', () => {
  let rounds = 0;
  for (const seed of seeds) {
    const crowd = formed(seed, { fsyncMs: 50 });
    crowd.stop(membersInZone(crowd, 15, 0), 'killed');
    const successors = [15, 18, 21, 24, 27].map((index) => crowd.members[index]);
    assert.ok(crowd.run(25_000, () => successors.every(knowsOfFailure)));
    crowd.isCut = (from, to) => from.index >= 15 && to.index >= 15;
    assert.ok(crowd.run(5000, () => successors.every(hasRequested)));
    crowd.isCut = () => false;
    const recovery = watchRecovery(crowd, () => successors.every(isPromoted));
    assertWithin(recovery, 6000);
    rounds += recovery.rounds;
  }
  assert.ok(rounds > 0);
});

test('siblings that split the vote settle it within seconds, for the one with more data', () => {
  for (const seed of seeds) {
    const crowd = formed(seed, { shards: 5, replicasEach: 2 });
    const [behind, ahead] = [crowd.members[5], crowd.members[10]];
    ahead.offset = 100;
    crowd.stop(crowd.members.slice(0, 1), 'killed');
    crowd.run(14_000);
    // Each sibling reaches half of the voters with its first request, and not the other sibling.
    const half = new Map([
      [behind, [1, 2]],
      [ahead, [3, 4]],
    ]);
    crowd.isCut = (from, to) => half.get(from)?.includes(to.index) === false;
    assert.ok(crowd.run(15_000, () => hasRequested(behind) && hasRequested(ahead)));
    crowd.run(100);
    crowd.isCut = () => false;
    const recovery = watchRecovery(crowd);
    assertWithin(recovery, 5000);
    assert.deepEqual([behind, ahead].map(isPromoted), [false, true]);
  }
});

test('a cluster of servers recovers from the loss of a zone within the time limit', () => {
  for (const seed of extent([3], [1, 2, 3])) {
    assert.deepEqual(playSeed(cluster, seed, 'zones').violations, [], `seed ${seed}`);
  }
});
