/** Tests of the class through which tests and benchmarks start servers. */
import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { test } from 'node:test';
import { ServerProcess } from '../server-process.ts';
import { scratchDirectory } from './program.ts';

const refuse = (): Promise<never> => Promise.reject(new Error('refused'));

test('a wait fails with the output of a server that exits first', async (t) => {
  const script = 'console.log("loading"); console.error("bad file"); process.exitCode = 3';
  const directory = scratchDirectory(t);
  const server = new ServerProcess([process.execPath, '-e', script], { directory });
  await assert.rejects(server.line('Ready'), /before the end; output:\nloading\nbad file/);
  await assert.rejects(server.ready(refuse), /does not start:\nloading\nbad file/);
  assert.deepEqual(await server.end(), { code: 3, signal: null });
  assert(existsSync(directory));
});

test('a missing program is reported, and its own directory is removed', async (t) => {
  const directory = scratchDirectory(t);
  const server = new ServerProcess(['./missing-server'], { directory, ownsDirectory: true });
  await assert.rejects(server.ready(refuse), /does not start:\n.*ENOENT/);
  assert(!existsSync(directory));
});
