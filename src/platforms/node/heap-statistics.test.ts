import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { totalmem } from 'node:os';
import { test } from 'node:test';

test('a heap that is given as a percentage has the limit of its size in megabytes', () => {
  const path = JSON.stringify(`${import.meta.dirname}/heap-statistics.ts`);
  const code = `
    const { heapLimitBytes } = require(${path});
    [heapLimitBytes(), v8.getHeapStatistics().heap_size_limit].join()`;
  const limits = (...flags: string[]): string =>
    execFileSync(process.execPath, [...flags, '-p', code], { encoding: 'utf8' });
  const memoryBytes = Math.min(totalmem(), process.constrainedMemory() || totalmem());
  const percentage = `${(100 * 80.5 * 2 ** 20) / memoryBytes}`;
  assert.equal(
    limits('--max-old-space-size-percentage', percentage, '--max-old-space-size=500'),
    limits('--max-old-space-size=80'),
  );
});
