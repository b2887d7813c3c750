/** A fixed sample of the matrix. `main.ts` runs all of it. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runNamed } from './matrix.ts';
import { templatesOf } from './requests.ts';
import { table, unknownExemptions } from './table.ts';

const sample = [
  'shard-target-copied/data1',
  'cluster-target-paused/data2',
  'raft-follower-snapshot/data3',
  'replica-loading/data4',
  'maxmemory-refusing/server',
  'paused-all/flushall',
  'rewriting/swapdb',
  'shard-drained/flushdb',
  'cluster-target-streaming/cluster|flushslot',
  'cluster-source-migrate/ft.dropindex',
];

test('every command has a template or an exemption in test/matrix/templates.ts', () => {
  const missing = table.filter((entry) => templatesOf(entry).length === 0);
  assert.deepEqual([missing.map(({ name }) => name), unknownExemptions], [[], []]);
});

for (const name of sample) {
  test(`the servers behave like a standalone server in ${name}`, () => {
    const { exchanges, problems } = runNamed(name);
    assert.deepEqual(problems, []);
    assert.ok(exchanges.some(({ expected }) => expected !== undefined));
  });
}
