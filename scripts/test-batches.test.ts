import assert from 'node:assert/strict';
import { test } from 'node:test';
import { batched } from './test-batches.ts';

test('every file runs exactly once, and only those of one pure layer share a process', () => {
  const inDirectory = (directory: string, length: number): string[] =>
    Array.from({ length }, (_, i) => `${directory}/${i}.test.ts`);
  const commands = inDirectory('src/database/commands/hash', 49);
  const base = inDirectory('src/common/base', 2);
  const others = [...inDirectory('src/platforms/node', 2), ...inDirectory('test/types', 1)];

  const jobs = batched('unit', [...commands, ...base, ...others]).map(({ files }) => files);
  assert.deepEqual(
    jobs.slice(4),
    others.map((file) => [file]),
  );
  const [first, ...rest] = jobs.slice(0, 4);
  assert.deepEqual(first, base);
  assert.deepEqual(rest.flat().sort(), commands.sort());
});
