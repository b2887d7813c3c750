import assert from 'node:assert/strict';
import { mkdirSync, mkdtempDisposableSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { hashOfSources } from './build-id.ts';

test('the ID follows every source, and is withheld if one has changed since the start', () => {
  using root = mkdtempDisposableSync(join(tmpdir(), 'starling-build-'));
  mkdirSync(join(root.path, 'src/storage'), { recursive: true });
  const idAfter = (name: string, text: string): string | undefined => {
    writeFileSync(join(root.path, name), text);
    return hashOfSources(root.path);
  };
  const ids = [
    idAfter('package-lock.json', '{}'),
    idAfter('src/storage/layout.ts', 'const words = 1;'),
    idAfter('src/storage/layout.ts', 'const words = 2;'),
  ];
  assert.equal(new Set([...ids, undefined]).size, 4);
  assert.equal(idAfter('src/storage/layout.test.ts', ''), ids[2]);
  assert.equal(hashOfSources(root.path, performance.timeOrigin), undefined);
});
