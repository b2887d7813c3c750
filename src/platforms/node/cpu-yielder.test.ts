import assert from 'node:assert/strict';
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import os from 'node:os';
import { test } from 'node:test';
import { CpuYielder, cpuYielder } from './cpu-yielder.ts';

test('the busier the server is, the more often a thread sleeps', () => {
  const sleeps = (mainMs: number, othersMs: number): number => {
    const times = { process: mainMs + othersMs + 90, main: mainMs, thread: 90 };
    const yielder = new CpuYielder(0, { process: 0, main: 0, thread: 0 }, () => times);
    const steps = Array.from({ length: 24 }, (_, i) => yielder.sleepUs(100 + i / 8));
    return steps.filter((us) => us > 0).length;
  };
  assert.equal(sleeps(1, 0), 0);
  assert.equal(sleeps(1, 30), 0, 'the compiler and the disk are not clients');
  assert.equal(sleeps(20, 0), 8);
  assert.equal(sleeps(80, 0), 24);
  assert.equal(sleeps(30, 30), 24);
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
