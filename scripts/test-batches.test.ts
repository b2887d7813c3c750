import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { batched } from './test-batches.ts';

test('every file runs exactly once, and only those of one pure layer share a process', (t) => {
  const dist = mkdtempSync(join(tmpdir(), "starling's batches #"));
  t.after(() => rmSync(dist, { recursive: true }));
  const inDirectory = (directory: string, length: number): string[] =>
    Array.from({ length }, (_, i) => join(dist, directory, `${i}.test.js`));
  const commands = inDirectory('src/commands/hash', 49);
  const base = inDirectory('src/base', 2);
  const others = [...inDirectory('src/node', 2), ...inDirectory('test/types', 1)];

  const entries = batched(dist, [...commands, ...base, ...others]);
  assert.deepEqual(entries.slice(4), others);
  const [first, ...rest] = entries.slice(0, 4).map((batch) => {
    const imports = readFileSync(batch, 'utf8').matchAll(/^import "(.*)";$/gm);
    return [...imports].map(([, url]) => fileURLToPath(url));
  });
  assert.deepEqual(first, base);
  assert.deepEqual(rest.flat().sort(), commands.sort());
});
