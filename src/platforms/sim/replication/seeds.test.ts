/**
 * Replication scenarios: a range of seeds, and regression cases. `SEEDS` sets the number of seeds
 * and `SEED` the first.
 */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { extent } from '../../../common/base/extent.conformance.ts';
import type { Outcome } from '../harness/stage.ts';
import { playPlainSeed, playSeed } from '../harness/topology.ts';
import { markNames } from './marks.ts';
import { type Profile, profiles } from './scenario.ts';
import { replication } from './stage.ts';

const first = Number(process.env.SEED ?? 1);
const count = Number(process.env.SEEDS ?? extent(8, 40));

function assertGood({ violations }: Outcome, options: string): void {
  const lines = violations.map(({ invariant, text }) => `${invariant}: ${text}`);
  assert.deepEqual(lines, [], `npm run sim -- ${options}`);
}

test(`no invariant is broken in ${count} scenarios`, () => {
  for (let seed = first; seed < first + count; seed++)
    assertGood(playSeed(replication, seed), `${seed}`);
});

test('seeds that once failed now pass', () => {
  const list = readFileSync(new URL('../../../../test/seeds.txt', import.meta.url), 'latin1');
  for (const line of list.split('\n')) {
    const [seed, profile, environment] = line.split(' ');
    if (line === '' || seed === '#') continue;
    assert.ok(profiles.includes(profile as Profile), line);
    assert.ok(environment === 'plain' || environment === 'drawn', line);
    const [play, option] = environment === 'plain' ? [playPlainSeed, ' --plain'] : [playSeed, ''];
    const outcome = play(replication, Number(seed), profile as Profile);
    assertGood(outcome, `${seed} --profile ${profile}${option}`);
  }
});

test('the same seed twice gives the same hash over all effects', () => {
  for (const profile of profiles) {
    const hashes = [1, 2].map(() => playSeed(replication, 7, profile).hash);
    assert.equal(hashes[0], hashes[1], profile);
  }
});

test('a run of many seeds reaches rare branches of replication', () => {
  const reached = new Set<string>();
  for (let seed = 1; seed <= 12; seed++) {
    const { marks } = playPlainSeed(replication, seed, 'all');
    for (const [name, times] of marks) if (times > 0) reached.add(name);
  }
  assert.ok(reached.size > markNames.length / 2);
});
