import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { differences } from './differences.ts';

test('the manual lists exactly the differences that the comparison accepts', () => {
  const page = new URL('../../../docs/reference/compatibility.md', import.meta.url);
  const [section] = readFileSync(page, 'utf8')
    .split('### Restarts, restores and failovers')[1]
    .split('\n#');
  assert.deepEqual(section.match(/(?<=^\| ).+?(?= \|)/gm)?.slice(2), Object.values(differences));
});
