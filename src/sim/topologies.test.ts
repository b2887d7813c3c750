/** One seed of each topology, for `npm test`. The topologies' own tests play many more. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { playSeed } from './harness/topology.ts';
import { topologies } from './topologies.ts';

for (const [option, topology] of topologies) {
  test(`no invariant is violated in npm run sim -- 1 ${option}`, () => {
    assert.deepEqual(playSeed(topology, 1).violations, []);
  });
}
