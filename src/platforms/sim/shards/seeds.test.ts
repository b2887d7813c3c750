import assert from 'node:assert/strict';
import { test } from 'node:test';
import { repetitions } from '../../../common/base/extent.conformance.ts';
import { playSeed } from '../harness/topology.ts';
import { shards } from './stage.ts';

test('a cluster of Raft groups keeps its invariants in drawn environments', () => {
  for (let seed = 1; seed <= repetitions(6); seed++) {
    assert.deepEqual(playSeed(shards, seed).violations, [], `npm run sim -- ${seed} --shards`);
  }
});
