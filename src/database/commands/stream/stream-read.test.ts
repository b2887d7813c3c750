/** MAXCOUNT and MAXSIZE. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Part, type Plain, testEngine } from '../../engine/testing.ts';
import { streamCommands } from './stream.ts';

/** Creates the streams `a` and `b`, each with three entries of 100 bytes and the group `g`. */
function filled(): (...parts: Part[]) => Plain {
  const { run } = testEngine([streamCommands]);
  for (const key of ['a', 'b']) {
    for (const id of [1, 2, 3]) run('XADD', key, id, 'f', 'v'.repeat(100));
    run('XGROUP', 'CREATE', key, 'g', 0);
  }
  return run;
}

function counts(reply: Plain): number[] {
  return (reply as [string, Plain[]][]).map(([, entries]) => entries.length);
}

test('XREAD limits the entries of all streams together', () => {
  const run = filled();
  const read = (...options: Part[]) => run('XREAD', ...options, 'STREAMS', 'a', 'b', 0, 0);
  assert.deepEqual(counts(read('MAXCOUNT', 3)), [3]);
  assert.deepEqual(counts(read('MAXCOUNT', 3, 'COUNT', 2)), [2, 1]);
  assert.deepEqual(counts(read('MAXSIZE', 1)), [1]);
  assert.deepEqual(counts(read('MAXSIZE', 500)), [3, 1]);
  assert.deepEqual(read('MAXSIZE', 0), { error: 'ERR MAXSIZE must be a positive integer' });
  assert.match(JSON.stringify(read('MAXCOUNT', 1, 'COUNT', 2)), /ERR MAXCOUNT must be greater/);
});

test('XREADGROUP delivers only the entries that fit', () => {
  const run = filled();
  const read = (id: string, ...options: Part[]) =>
    counts(run('XREADGROUP', 'GROUP', 'g', 'c', ...options, 'STREAMS', 'a', 'b', id, id));
  assert.deepEqual(read('>', 'MAXSIZE', 1), [1]);
  assert.deepEqual(read('>', 'MAXCOUNT', 3), [2, 1]);
  assert.deepEqual(read('0'), [3, 1]);
  assert.deepEqual(read('0', 'MAXSIZE', 200), [2]);
  assert.deepEqual(read('>', 'CLAIM', 0, 'MAXSIZE', 1), [1]);
  assert.deepEqual(read('>', 'CLAIM', 0, 'MAXCOUNT', 5), [3, 2]);
});

test('the error for a missing ID names the special IDs of the command', () => {
  const { wire } = testEngine([streamCommands]);
  assert.match(wire('XREAD', 'STREAMS', 'a', 'b', 0), /an ID, '\+', or '\$' must be specified/);
  assert.match(wire('XREADGROUP', 'GROUP', 'g', 'c', 'STREAMS', 'a', 'b', 0), /an ID or '>' must/);
});
