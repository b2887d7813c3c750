import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Prng } from '../../common/base/prng.ts';
import { ClusterNode } from './node.ts';
import { SlotMap } from './slot-map.ts';

test('the ranges agree with the owners after every change', () => {
  const random = new Prng(1);
  const nodes = ['a', 'b'].map((id) => new ClusterNode(id, id, 0, 0));
  const map = new SlotMap();
  assert.equal(map.ranges.length, 0);
  map.fill(0, 7, nodes[0]);
  for (let step = 0; step < 200; step++) {
    const found = new Array(8).fill(undefined);
    for (const { first, last, owner } of map.ranges) {
      assert.notEqual(found[first - 1], owner);
      found.fill(owner, first, last + 1);
    }
    assert.ok(found.every((owner, slot) => owner === map.owners[slot]));
    const node = nodes[random.below(3)];
    if (node === undefined) map.unassign(random.below(8));
    else map.assign(random.below(8), node);
  }
});
