/** The pytest example and the manual's Python sample, with Debian's redis-py. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { shippedProgram } from '../../scripts/bundle.ts';
import { manualSamples } from '../package/manual-samples.ts';

const python = '/usr/bin/python3';
const isInstalled = spawnSync(python, ['-c', 'import pytest, redis']).status === 0;
const skip = !isInstalled && 'needs python3-pytest and python3-redis';

async function pytest(directory: string): Promise<string> {
  const lab = [await shippedProgram('starling-lab'), 'run', '--sentinel', '--'];
  const command = [python, '-B', '-m', 'pytest', '-q', '-p', 'no:cacheprovider'];
  const options = { cwd: directory, encoding: 'utf8' } as const;
  const { status, stderr, stdout } = spawnSync(process.execPath, [...lab, ...command], options);
  assert.equal(status, 0, stdout + stderr);
  return stdout;
}

test('the pytest example passes', { skip }, async () => {
  const example = join(import.meta.dirname, '../../examples/pytest');
  assert.match(await pytest(example), /\b5 passed/);
});

test('the Python sample of the manual passes', { skip }, async (t) => {
  const directory = mkdtempSync(join(tmpdir(), 'starling-pytest-'));
  t.after(() => rmSync(directory, { recursive: true }));
  for (const { language, name, text } of manualSamples()) {
    if (language === 'python') writeFileSync(join(directory, name), text);
  }
  assert.match(await pytest(directory), /\b1 passed/);
});
