import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { alone, batched } from './test-batches.ts';

test('every file runs exactly once, and only those of one pure layer share a process', (t) => {
  const dist = mkdtempSync(join(tmpdir(), "starling's batches #"));
  t.after(() => rmSync(dist, { recursive: true }));
  const inDirectory = (directory: string, length: number): string[] =>
    Array.from({ length }, (_, i) => `${directory}/${i}.test.ts`);
  const commands = inDirectory('src/database/commands/hash', 49);
  const base = inDirectory('src/common/base', 2);
  const others = [...inDirectory('src/platforms/node', 2), ...inDirectory('test/types', 1)];

  const jobs = batched(dist, 'unit', [...commands, ...base, ...others]);
  assert.deepEqual(
    jobs.slice(4).map(({ script }) => script),
    others.map((file) => join(dist, file.replace('.ts', '.js'))),
  );
  const [first, ...rest] = jobs.slice(0, 4).map(({ files, script }) => {
    const imports = readFileSync(script, 'utf8').matchAll(/^import "(.*)";$/gm);
    assert.deepEqual(
      [...imports].map(([, url]) => fileURLToPath(url)),
      files.map((file) => alone(dist, file).script),
    );
    return files;
  });
  assert.deepEqual(first, base);
  assert.deepEqual(rest.flat().sort(), commands.sort());
});
