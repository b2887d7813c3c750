import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { checkGroups, groups, isIn } from './test-groups.ts';

const compiled = JSON.parse(readFileSync(new URL('../compiled.json', import.meta.url), 'utf8'));
const files = Object.keys(compiled).filter((file) => file.endsWith('.test.ts'));

function groupsOf(path: string): string[] {
  return Object.keys(groups).filter((name) => isIn(`${path}.test.ts`, groups[name]));
}

test('a new test file is in the tier of its directory', () => {
  assert.deepEqual(groupsOf('src/new/a'), ['quick', 'check', 'unit', 'src']);
  assert.deepEqual(groupsOf('src/sim/new'), ['check', 'system', 'computing', 'src', 'sim']);
  assert.deepEqual(groupsOf('test/system/new'), ['system']);
  assert.throws(() => checkGroups([...files, 'test/new/a.test.ts']), /is in 0 groups/);
});

test('the second tier has every file of the first', () => {
  const quick = files.filter((file) => isIn(file, groups.quick));
  assert(quick.includes('src/sim/topologies.test.ts'));
  assert.deepEqual(
    quick.filter((file) => !isIn(file, groups.check)),
    [],
  );
});

test('CI runs every group that owns files, except the soak tests', () => {
  const pipeline = readFileSync(new URL('../../.ci/run', import.meta.url), 'utf8');
  for (const [name, { repeats }] of Object.entries(groups)) {
    if (repeats || name === 'soak') continue;
    assert.match(pipeline, new RegExp(`_steps=\\([^)]*\\b${name}\\b`));
    assert.match(pipeline, new RegExp(` tests ${name} \\d+ .* --${name}\\b`));
  }
});
