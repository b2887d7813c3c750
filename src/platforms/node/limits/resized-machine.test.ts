/** This needs a process of its own, because the host caches its measurements. */
import assert from 'node:assert/strict';
import { syncBuiltinESMExports } from 'node:module';
import os from 'node:os';
import { test } from 'node:test';
import { nodeHost } from '../host.ts';

const skip = 'Bun' in globalThis || 'Deno' in globalThis;

test('memory that is added to a running machine raises the limit', { skip }, (t) => {
  let bytes = 1000;
  t.mock.method(os, 'totalmem', () => bytes);
  syncBuiltinESMExports();
  const host = nodeHost();
  bytes = 2000;
  assert.equal(host.memoryLimitBytes(), 2000);
});
