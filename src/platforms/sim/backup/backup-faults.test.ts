/**
 * Faults among a primary and its replicas must leave no gap in their backups. The environment
 * variables SEEDS and ROUNDS make the test run longer.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Prng } from '../../../common/base/prng.ts';
import { BackupGroup, faultScenarios } from './backup-faults.ts';

const seeds = Number(process.env.SEEDS ?? 1);
const rounds = Number(process.env.ROUNDS ?? 1);
const restores = 6;

/** Injects the faults in order or, with `isHurried`, at random and in quick succession. */
function liveThrough(seed: number, isHurried: boolean): string {
  const random = new Prng(seed);
  const group = new BackupGroup(seed);
  group.live(20);
  const begun: { readonly second: number; readonly name: string }[] = [];
  for (let i = 0; i < rounds * faultScenarios.length; i++) {
    const { happen, name } = isHurried
      ? faultScenarios[random.below(faultScenarios.length)]
      : faultScenarios[i % faultScenarios.length];
    begun.push({ second: Math.floor(group.world.wallMs / 1000), name });
    happen(group);
    group.untilWhole();
    group.live(isHurried ? random.below(8) : 40 + random.below(20));
  }
  // Allow time to upload the changes that the last fault delayed.
  group.live(90);
  const missing = group.missingSeconds();
  const causes = missing.map((second) => {
    const cause = begun.findLast((one) => one.second <= second);
    return `${cause?.name} + ${second - (cause?.second ?? 0)} s`;
  });
  assert.deepEqual(causes, [], `seed ${seed}: seconds are missing`);
  const there = [...group.digests.keys()].slice(5, -10);
  for (let i = 0; i < restores; i++) {
    const second = there[random.below(there.length)];
    const expected = group.digests.get(second);
    assert.equal(group.restoredDigest(second), expected, `seed ${seed}, second ${second}`);
  }
  return `seed ${seed}: ${group.digests.size} seconds, none is missing`;
}

test('the backup has no gap after a fault', (t) => {
  for (let seed = 1; seed <= seeds; seed++) t.diagnostic(liveThrough(seed, false));
});

test('the backup has no gap after consecutive faults', (t) => {
  for (let seed = 1; seed <= seeds; seed++) t.diagnostic(liveThrough(seed, true));
});
