import assert from 'node:assert/strict';
import { test } from 'node:test';
import { describeNode, nodeJson, slotText } from './description.ts';
import { nodeOf, slotsOf } from './testing.ts';

test('slots are ranges in brackets', () => {
  assert.equal(slotText(slotsOf([0, 5460], [5462, 5462])), '[0-5460],[5462]');
  assert.equal(slotText(slotsOf()), '');
});

test('a node is described as redis-cli does', () => {
  const primary = nodeOf('id', { slots: [[0, 1]], flags: ['myself', 'master'] });
  const lines = ['  M: id id:7000', '     slots:[0-1] (2 slots) master'];
  assert.equal(describeNode(primary, 0, 2), lines.join('\n'));
  assert.match(describeNode(primary, 1), /\n {3}1 additional replica\(s\)$/);
  const replica = nodeOf('r', { flags: ['slave'], primaryId: 'id' });
  assert.equal(
    describeNode(replica, 0),
    'S: r r:7000\n   slots: (0 slots) slave\n   replicates id',
  );
});

test('the entry in a backup is JSON', () => {
  const node = nodeOf('id', {
    slots: [
      [0, 1],
      [5, 5],
    ],
    migrating: new Map([[5, 'other']]),
  });
  assert.deepEqual(JSON.parse(nodeJson(node, 2)), {
    name: 'id',
    host: 'id',
    port: 7000,
    replicate: null,
    slots: [[0, 1], [5]],
    slots_count: 3,
    flags: 'master',
    current_epoch: 1,
    cluster_errors: 2,
    migrating: { 5: 'other' },
  });
});
