import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { extent } from '../../../common/base/extent.conformance.ts';
import { longTest } from '../../../common/base/slow-test.conformance.ts';
import { playPlainSeed, playSeed } from '../harness/topology.ts';
import { clusterProfiles } from './scenario.ts';
import { cluster } from './stage.ts';

const seedsEach = Number(process.env.SEEDS ?? extent(1, 4));

describe('a cluster converges under any faults, and its invariants hold', () => {
  for (const profile of clusterProfiles) {
    (profile === 'all' || profile === 'moves' ? test : longTest)(profile, () => {
      for (let seed = 1; seed <= seedsEach; seed++) {
        const { violations } = playSeed(cluster, seed, profile);
        assert.deepEqual(violations, [], `seed ${seed}`);
      }
    });
  }
});

test('atomically migrated slots stay complete, whichever side fails at any step', () => {
  for (let seed = 1; seed <= seedsEach; seed++) {
    const { violations } = playSeed(cluster, seed, 'handovers');
    assert.deepEqual(violations, [], `seed ${seed}`);
  }
});

test('simultaneous manual failovers lose no write, even while the primary hangs', () => {
  for (let seed = 1; seed <= seedsEach; seed++) {
    const { violations } = playSeed(cluster, seed, 'rushes');
    assert.deepEqual(violations, [], `seed ${seed}`);
  }
});

test('keys whose slots moved while their node was partitioned are in its ledger', () => {
  for (const seed of extent([4], [4, 11])) {
    assert.deepEqual(playPlainSeed(cluster, seed, 'losses').violations, [], `plain seed ${seed}`);
  }
  for (let seed = 1; seed <= seedsEach; seed++) {
    const { violations } = playSeed(cluster, seed, 'losses');
    assert.deepEqual(violations, [], `seed ${seed}`);
  }
});

longTest('a replica with an outdated epoch for its primary needs no second election', () => {
  assert.deepEqual(playPlainSeed(cluster, 5).violations, []);
});

longTest('a failed manual failover does not delay the next one', () => {
  assert.deepEqual(playPlainSeed(cluster, 125).violations, []);
});

longTest('a node that briefly lost power is asked for its vote in the next election', () => {
  assert.deepEqual(playPlainSeed(cluster, 1_000_512, 'all').violations, []);
});

test('the same seed gives the same run', () => {
  const hashes = [1, 2].map(() => playSeed(cluster, 7, extent('partitions', 'all')).hash);
  assert.equal(hashes[0], hashes[1]);
});

longTest('two simultaneous candidates split the vote, and one wins later', () => {
  assert.deepEqual(playPlainSeed(cluster, 1_006_444, 'failovers').violations, []);
});

longTest(
  'a replica waits for a new primary whose vote arrived before it was known as a voter',
  () => {
    assert.deepEqual(playPlainSeed(cluster, 1_011_001, 'moves').violations, []);
  },
);

longTest('a node suspended during its replacement and then flushed follows its successor', () => {
  assert.deepEqual(playPlainSeed(cluster, 1_017_477, 'handovers').violations, []);
});

test('no semi-synchronous write is lost', () => {
  for (let seed = 1; seed <= seedsEach; seed++) {
    assert.deepEqual(playSeed(cluster, seed, 'confirmed').violations, [], `seed ${seed}`);
  }
});

longTest("the only replica with an empty shard's data stays when another has just joined", () => {
  assert.deepEqual(playPlainSeed(cluster, 3_000_063, 'losses').violations, []);
});

longTest('votes in flight count even after a manual failover has timed out', () => {
  assert.deepEqual(playPlainSeed(cluster, 3_002_919, 'rushes').violations, []);
});

longTest('a packet long delayed by a partition does not demote a primary', () => {
  assert.deepEqual(playPlainSeed(cluster, 3_021_379, 'losses').violations, []);
});

longTest(
  'slots keep an owner if the migration target crashes and the source takes an epoch',
  () => {
    assert.deepEqual(playPlainSeed(cluster, 3_024_014, 'handovers').violations, []);
  },
);

longTest('siblings that ask for votes in turn do not keep each other from a majority', () => {
  assert.deepEqual(playPlainSeed(cluster, 3_039_656, 'handovers').violations, []);
  assert.deepEqual(playPlainSeed(cluster, 3_033_166, 'failovers').violations, []);
});

longTest('failure reports that a primary made as a replica do not count', () => {
  assert.deepEqual(playPlainSeed(cluster, 3_043_321, 'losses').violations, []);
});

longTest(
  'a primary that only its replicas reach gets no write confirmed that its successor lacks',
  () => {
    for (const seed of [164, 1170]) {
      assert.deepEqual(playPlainSeed(cluster, seed, 'confirmed').violations, [], `seed ${seed}`);
    }
  },
);

longTest('the offset of an earlier pause does not block a manual failover', () => {
  assert.deepEqual(playPlainSeed(cluster, 4_004_140, 'failovers').violations, []);
});

longTest(
  "an importing node learns the slot's new owner, though the old one has a later epoch",
  () => {
    assert.deepEqual(playPlainSeed(cluster, 4_024_726, 'losses').violations, []);
  },
);

longTest('three replicas refused for an old epoch do not split the vote', () => {
  assert.deepEqual(playPlainSeed(cluster, 5_013_628, 'losses').violations, []);
});

longTest(
  'a replica that learns of a failover late follows the winner instead of replacing it',
  () => {
    assert.deepEqual(playPlainSeed(cluster, 7_003_079, 'confirmed').violations, []);
  },
);
