import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { drawCluster, playCluster } from './cluster/main.ts';
import { clusterProfiles } from './cluster/scenario.ts';

const seedsEach = Number(process.env.SEEDS ?? 2);

describe('a cluster comes to one view whatever happens, and keeps its promises', () => {
  for (const profile of clusterProfiles) {
    test(profile, () => {
      for (let seed = 1; seed <= seedsEach; seed++) {
        const { violations } = playCluster(drawCluster(seed, profile));
        assert.deepEqual(violations, [], `seed ${seed}`);
      }
    });
  }
});

test('slots that move in one step stay whole, whatever happens to the two ends at any step', () => {
  for (let seed = 1; seed <= 2 * seedsEach; seed++) {
    const { violations } = playCluster(drawCluster(seed, 'handovers'));
    assert.deepEqual(violations, [], `seed ${seed}`);
  }
});

test('replicas that are told to take over at once lose no write, also while the primary hangs', () => {
  for (let seed = 1; seed <= 2 * seedsEach; seed++) {
    const { violations } = playCluster(drawCluster(seed, 'rushes'));
    assert.deepEqual(violations, [], `seed ${seed}`);
  }
});

test('keys whose slots went elsewhere while their node was cut off are in its ledger', () => {
  for (const seed of [4, 11, ...Array.from({ length: seedsEach }, (_, i) => i + 1)]) {
    const { violations } = playCluster(drawCluster(seed, 'losses'));
    assert.deepEqual(violations, [], `seed ${seed}`);
  }
});

test('a replica whose primary had a later epoch than it knew does not wait for a second election', () => {
  assert.deepEqual(playCluster(drawCluster(5)).violations, []);
});

test('a failover that was asked for in vain does not hold up the next one', () => {
  assert.deepEqual(playCluster(drawCluster(125)).violations, []);
});

test('a node that lost its power for a moment is asked for its vote in the next election', () => {
  assert.deepEqual(playCluster(drawCluster(1_000_512, 'all')).violations, []);
});

test('the same seed gives the same run', () => {
  const hashes = [1, 2].map(() => playCluster(drawCluster(7, 'all')).hash);
  assert.equal(hashes[0], hashes[1]);
});

test('two replicas that ask for votes in the same moment split them, and one wins later', () => {
  assert.deepEqual(playCluster(drawCluster(1_006_444, 'failovers')).violations, []);
});

test('a replica waits for a new primary whose vote came before it was known to have one', () => {
  assert.deepEqual(playCluster(drawCluster(1_011_001, 'moves')).violations, []);
});

test('a node that slept through its replacement and is flushed follows its successor', () => {
  assert.deepEqual(playCluster(drawCluster(1_017_477, 'handovers')).violations, []);
});

test('no semi-synchronous write is lost', () => {
  for (let seed = 1; seed <= 2 * seedsEach; seed++) {
    assert.deepEqual(playCluster(drawCluster(seed, 'confirmed')).violations, [], `seed ${seed}`);
  }
});

test('the only replica with the data of an empty shard stays when another one has just come', () => {
  assert.deepEqual(playCluster(drawCluster(3_000_063, 'losses')).violations, []);
});

test('votes that are on their way count, although the time of a manual failover is over', () => {
  assert.deepEqual(playCluster(drawCluster(3_002_919, 'rushes')).violations, []);
});

test('a packet that a cut has held back for long does not make a primary a replica again', () => {
  assert.deepEqual(playCluster(drawCluster(3_021_379, 'losses')).violations, []);
});

test('slots have an owner where the target of a migration crashes and the source takes an epoch', () => {
  assert.deepEqual(playCluster(drawCluster(3_024_014, 'handovers')).violations, []);
});

test('siblings that ask for votes in turn do not keep each other from a majority', () => {
  assert.deepEqual(playCluster(drawCluster(3_039_656, 'handovers')).violations, []);
  assert.deepEqual(playCluster(drawCluster(3_033_166, 'failovers')).violations, []);
});

test('what a primary doubted while it was a replica does not count as its vote', () => {
  assert.deepEqual(playCluster(drawCluster(3_043_321, 'losses')).violations, []);
});

test('a primary that only its replicas reach gets no write confirmed that its successor lacks', () => {
  for (const seed of [164, 1170]) {
    assert.deepEqual(playCluster(drawCluster(seed, 'confirmed')).violations, [], `seed ${seed}`);
  }
});

test('the offset of an earlier pause does not hold up a failover that is asked for', () => {
  assert.deepEqual(playCluster(drawCluster(4_004_140, 'failovers')).violations, []);
});

test('a node that imports a slot learns who has it now, though the former owner has a later epoch', () => {
  assert.deepEqual(playCluster(drawCluster(4_024_726, 'losses')).violations, []);
});

test('three replicas that are refused for an old epoch do not share the votes', () => {
  assert.deepEqual(playCluster(drawCluster(5_013_628, 'losses')).violations, []);
});

test('a replica that hears of a failover late follows the winner, and does not replace it', () => {
  assert.deepEqual(playCluster(drawCluster(7_003_079, 'confirmed')).violations, []);
});
