import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { testFiles } from './project.ts';
import { checkGroups, groups, isIn } from './test-groups.ts';

const files = testFiles();

function groupsOf(path: string): string[] {
  return Object.keys(groups).filter((name) => isIn(`${path}.test.ts`, groups[name]));
}

test('a new test file is in the tier of its directory', () => {
  assert.deepEqual(groupsOf('src/new/a'), ['quick', 'check', 'unit', 'src']);
  assert.deepEqual(groupsOf('src/platforms/sim/new'), [
    'check',
    'system',
    'computing',
    'src',
    'sim',
  ]);
  assert.deepEqual(groupsOf('test/system/new'), ['system']);
  assert.throws(() => checkGroups([...files, 'test/new/a.test.ts']), /is in 0 groups/);
});

test('the second tier has every file of the first', () => {
  const quick = files.filter((file) => isIn(file, groups.quick));
  assert(quick.includes('src/platforms/sim/topologies.test.ts'));
  assert.deepEqual(
    quick.filter((file) => !isIn(file, groups.check)),
    [],
  );
});

test('CI runs every group that owns files or takes them over, except those for a release', () => {
  const read = (name: string) => readFileSync(new URL(`../.ci/${name}`, import.meta.url), 'utf8');
  const pipeline = read('run');
  const listIn = (name: string): string[] =>
    RegExp(`${name}=\\(([^)]*)`).exec(pipeline)?.[1].split(/\s+/) ?? assert.fail(name);
  const occasional = read('occasional-steps.tsv').match(/^[\w-]+/gm) ?? [];
  const steps = [...listIn('general_steps'), ...occasional];
  const isForRelease = (name: string): boolean => name === 'soak' || name === 'frameworks';
  const owners = Object.keys(groups).filter((name) => !groups[name].repeats && !isForRelease(name));
  for (const name of [...owners, ...listIn('others'), ...occasional, 'libuv', 'smoke']) {
    assert(steps.includes(name), `${name} is not a step of .ci/run`);
    if (name !== 'docs') assert.match(pipeline, new RegExp(` tests ${name} \\d+ .* --${name}\\b`));
  }
});
