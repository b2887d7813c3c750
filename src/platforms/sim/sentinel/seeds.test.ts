/**
 * Seeded Sentinel scenarios with all kinds of fault. `SEEDS` sets the number of seeds. `SEED` runs
 * a single one.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { repetitions } from '../../../common/base/extent.conformance.ts';
import { longTest } from '../../../common/base/slow-test.conformance.ts';
import { playPlainSeed, playSeed } from '../harness/topology.ts';
import { sentinels } from './stage.ts';

const first = Number(process.env.SEED ?? 1);
const count = process.env.SEED === undefined ? Number(process.env.SEEDS ?? repetitions(10)) : 1;

test('under any faults, the invariants hold and the group converges', (context) => {
  const failures: string[] = [];
  let elections = 0;
  let promotions = 0;
  for (let seed = first; seed < first + count; seed++) {
    const outcome = playSeed(sentinels, seed);
    elections += outcome.totals.get('elections') ?? 0;
    promotions += outcome.totals.get('promotions') ?? 0;
    for (const { invariant, text } of outcome.violations) {
      failures.push(`seed ${seed}: ${invariant}: ${text}`);
    }
  }
  context.diagnostic(`${count} seeds, ${elections} elections, ${promotions} promotions`);
  assert.deepEqual(failures, []);
  assert.ok(count === 1 || promotions > 0);
});

longTest('a former primary that waits for a hung successor can be promoted again', () => {
  assert.deepEqual(playPlainSeed(sentinels, 1028).violations, []);
});

longTest('a handover whose result was not seen is detected through INFO', () => {
  assert.deepEqual(playPlainSeed(sentinels, 1076).violations, []);
});

longTest('two simultaneous candidates split the vote, and soon retry', () => {
  assert.deepEqual(playPlainSeed(sentinels, 1_001_749, 'rushes').violations, []);
});

longTest('a replica that returns too late for a failover soon takes over in the next one', () => {
  assert.deepEqual(playPlainSeed(sentinels, 1_003_984, 'accidents').violations, []);
});

longTest('a new primary that an operator makes a replica of its own replica is replaced', () => {
  assert.deepEqual(playPlainSeed(sentinels, 1_008_806, 'accidents').violations, []);
});

longTest('a replica that hung and then lost power is reconnected, and takes over', () => {
  assert.deepEqual(playPlainSeed(sentinels, 1_019_846, 'accidents').violations, []);
});

longTest('a server that the primary now replicates from is not made its replica', () => {
  assert.deepEqual(playPlainSeed(sentinels, 1_025_112, 'accidents').violations, []);
});

longTest('an isolated Sentinel that has lost its file waits for the others', () => {
  assert.deepEqual(playPlainSeed(sentinels, 1_029_026, 'accidents').violations, []);
});

longTest(
  'Sentinels without their files replace a primary that replicates from an unknown node',
  () => {
    assert.deepEqual(playPlainSeed(sentinels, 1_034_758, 'accidents').violations, []);
    assert.deepEqual(playPlainSeed(sentinels, 2_005_294, 'accidents').violations, []);
  },
);

longTest(
  'a Sentinel suspended during two failovers back to the same primary aborts its own',
  () => {
    assert.deepEqual(playPlainSeed(sentinels, 2_002_319, 'rushes').violations, []);
  },
);

longTest('a failover whose epoch equals that of the previous one takes a new epoch', () => {
  assert.deepEqual(playPlainSeed(sentinels, 2_003_201, 'rushes').violations, []);
});

longTest('a machine that is back after nine seconds is found in time to take over', () => {
  assert.deepEqual(playPlainSeed(sentinels, 2_010_118, 'accidents').violations, []);
});

longTest('servers that restart empty and replicate from each other get a primary', () => {
  assert.deepEqual(playPlainSeed(sentinels, 1_049_426, 'accidents').violations, []);
});

longTest('a resumed primary gets no write confirmed by replicas that await reconfiguration', () => {
  assert.deepEqual(playPlainSeed(sentinels, 2_022_571, 'rushes').violations, []);
});

longTest('a primary that only the Sentinels cannot reach gets no write confirmed either', () => {
  for (const seed of [46, 47, 51]) {
    assert.deepEqual(playPlainSeed(sentinels, seed, 'confirmed').violations, [], `seed ${seed}`);
  }
});

longTest(
  'a former primary without the confirmed writes is not promoted, whatever its priority',
  () => {
    for (const seed of [8, 186, 381]) {
      assert.deepEqual(playPlainSeed(sentinels, seed, 'rushes').violations, [], `seed ${seed}`);
    }
  },
);

longTest('two candidates do not wait for the vote of a Sentinel whose disk is full', () => {
  assert.deepEqual(playPlainSeed(sentinels, 3_076_854, 'accidents').violations, []);
});

longTest('a leader does not point a replica at its hung successor after the next failover', () => {
  assert.deepEqual(playPlainSeed(sentinels, 4_041_331, 'rushes').violations, []);
});

longTest('an empty replica that an operator promoted is chosen if there is no other', () => {
  assert.deepEqual(playPlainSeed(sentinels, 4_056_978, 'accidents').violations, []);
});

longTest(
  'a primary that has handed over and is promoted again is not replaced for its old role',
  () => {
    assert.deepEqual(playPlainSeed(sentinels, 5_002_249, 'rushes').violations, []);
  },
);

longTest('Sentinels that lost their files reuse an epoch, and still converge', () => {
  assert.deepEqual(playPlainSeed(sentinels, 5_031_726, 'accidents').violations, []);
});

longTest('a new Sentinel that knows no replica takes no votes from one that does', () => {
  assert.deepEqual(playPlainSeed(sentinels, 6_005_499, 'accidents').violations, []);
});

longTest(
  'a Sentinel that learns of two failovers at once resets its state of the same primary',
  () => {
    assert.deepEqual(playPlainSeed(sentinels, 5_060_217, 'accidents').violations, []);
  },
);

longTest('a Sentinel that lost its file learns the new address of its second primary', () => {
  assert.deepEqual(playPlainSeed(sentinels, 7_005_579, 'accidents').violations, []);
});

test('the same seed gives the same result', () => {
  assert.equal(playSeed(sentinels, first).hash, playSeed(sentinels, first).hash);
});
