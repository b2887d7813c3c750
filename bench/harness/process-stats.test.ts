import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  cpuSeconds,
  familyBytes,
  parseCpuSeconds,
  parseResidentBytes,
  parseShareBytes,
} from './process-stats.ts';

test('CPU time is the sum over all threads, in seconds', () => {
  assert.equal(parseCpuSeconds('1750000000 4000 31\n'), 1.75);
  assert.throws(() => parseCpuSeconds('77 (node) S 1'), /not as expected/);
  assert.ok(cpuSeconds(process.pid) > 0.01);
});

test('resident memory is VmRSS, in bytes', () => {
  assert.equal(parseResidentBytes('Name:\tnode\nVmHWM:\t   900 kB\nVmRSS:\t   512 kB\n'), 524_288);
  assert.throws(() => parseResidentBytes('Name:\tkthread\n'), /no VmRSS/);
});

test('shared pages count proportionally, including those of child processes', () => {
  const rollup = 'Rss:               900 kB\nPss:               512 kB\nPss_Dirty:  100 kB\n';
  assert.equal(parseShareBytes(rollup), 524_288);
  assert.throws(() => parseShareBytes('Rss: 1 kB\n'), /no Pss/);
  assert.ok(familyBytes(process.pid) > 1_000_000);
});
