/** Generated operations. `SEEDS` sets the number of seeds per layout, and `SEED` the first. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { extent } from '../../../common/base/extent.conformance.ts';
import { longTest } from '../../../common/base/slow-test.conformance.ts';
import { playPlainSeed, playSeed } from '../harness/topology.ts';
import { operations } from './stage.ts';

const first = Number(process.env.SEED ?? 1);
const count = Number(process.env.SEEDS ?? extent(3, 20));

for (const profile of operations.profiles) {
  test(`${profile}: an operator who does not wait breaks no invariant`, () => {
    for (let seed = first; seed < first + count; seed++) {
      const { violations } = playSeed(operations, seed, profile);
      assert.deepEqual(violations, [], `npm run sim -- ${seed} --operations --profile ${profile}`);
    }
  });
}

test('the sequences make replicas ask for a failover, and refuse to sync', () => {
  const goals = [
    ['sentinel', 'rollbacks'],
    ['cluster', 'rollbacks'],
    ['replicas', 'refusals'],
  ] as const;
  const seeds = Array.from({ length: 50 }, (_, i) => 12 + i);
  for (const [profile, total] of goals) {
    const isReached = seeds.some((seed) =>
      playPlainSeed(operations, seed, profile).totals.has(total),
    );
    assert.ok(isReached, `${profile} has no ${total}`);
  }
});

const regressions = {
  'the seeds that break an invariant in 0.3.0 break none': [204, 393, 661, 3988, 5856],
  'no failover undoes a restore that is empty, or that a second restart follows': [
    771230015, 771230106, 771230297,
  ],
  'a replica that is promoted after its restart is not rolled back': [880100153, 880100227],
  'a ledger gives way to the full sync for which it was written': [880101924],
  'the file that FLUSHALL saves allows no partial resync with older data': [990201776],
};

for (const [name, seeds] of Object.entries(regressions)) {
  longTest(name, () => {
    for (const seed of seeds) {
      const { violations } = playPlainSeed(operations, seed);
      assert.deepEqual(violations, [], `npm run sim -- ${seed} --operations --plain`);
    }
  });
}
