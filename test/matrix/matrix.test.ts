/** A fixed sample of the matrix. `main.ts` runs all of it. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runNamed } from './matrix.ts';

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

for (const name of sample) {
  test(`the servers behave like a standalone server in ${name}`, () => {
    const { exchanges, problems } = runNamed(name);
    assert.deepEqual(problems, []);
    assert.ok(exchanges.some(({ expected }) => expected !== undefined));
  });
}
