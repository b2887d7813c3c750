/**
 * One seed of each topology, for `npm test`. Many planted bugs are known to fail these runs. The
 * topologies' own tests play more seeds, in drawn environments.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { playPlainSeed } from './harness/topology.ts';
import { topologies } from './topologies.ts';

for (const [option, topology] of topologies) {
  test(`no invariant is violated in npm run sim -- 1 ${option} --plain`, () => {
    assert.deepEqual(playPlainSeed(topology, 1).violations, []);
  });
}
