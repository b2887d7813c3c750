import assert from 'node:assert/strict';
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import os from 'node:os';
import { test } from 'node:test';
import { CpuYielder, cpuYielder } from './cpu-yielder.ts';

test('a thread sleeps between its steps while the rest of the process is busy', () => {
  let times = { process: 1000, thread: 300 };
  const way = new CpuYielder(0, times, () => times);
  assert.equal(way.sleepUs(10), 0, 'nothing was measured yet');
  times = { process: 1170, thread: 390 };
  assert.ok(way.sleepUs(100) > 0, 'the others had 80 of 100 ms');
  times = { process: 1300, thread: 480 };
  assert.ok(way.sleepUs(149) > 0, 'it is too early for another look');
  assert.equal(way.sleepUs(200), 0, 'the others had 40 of 100 ms');
});

test('a thread keeps working if the kernel does not report its CPU time', (t) => {
  t.mock.method(os, 'availableParallelism', () => 1);
  t.mock.method(fs, 'readFileSync', () => {
    throw Object.assign(new Error('no such file'), { code: 'ENOENT' });
  });
  syncBuiltinESMExports();
  t.after(() => {
    t.mock.restoreAll();
    syncBuiltinESMExports();
  });
  assert.equal(cpuYielder(false), undefined);
});
