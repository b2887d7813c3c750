/** Runs the package on a Node.js that reports an unsupported version. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { bundleIfOld } from '../../scripts/bundle.ts';
import { root } from '../../scripts/project.ts';

await bundleIfOld();
const shipped = join(root, 'dist', 'package');
const refusal = /^Starling requires Node\.js \d+ or later, but this is Node\.js 1\.2\.3\.$/;

function runAs(versions: Readonly<Record<string, string>>, ...args: readonly string[]) {
  const value = JSON.stringify({ ...process.versions, ...versions });
  const preload = `Object.defineProperty(process, 'versions', { value: ${value} })`;
  const flags = ['--import', `data:text/javascript,${encodeURIComponent(preload)}`];
  return spawnSync(process.execPath, [...flags, ...args], { cwd: shipped, encoding: 'utf8' });
}

test('each program prints only the version that it requires, and fails', () => {
  for (const name of readdirSync(join(shipped, 'bin')).filter((one) => one.endsWith('js'))) {
    const { status, stderr, stdout } = runAs({ node: '1.2.3' }, join('bin', name), '--version');
    assert.deepEqual([status, stdout], [1, ''], name);
    assert.match(stderr.trim(), refusal, name);
  }
});

test('each entry point that needs Node.js throws an error that names the version', () => {
  const files = ['index', 'embedded', 'lab', 'ioredis', 'iovalkey', 'redis', 'intercept']
    .flatMap((name) => [`${name}.js`, `${name}.cjs`])
    .concat('main.js', 'module.js', 'embedded-module.js');
  for (const file of files) {
    const code = `import('./${file}').catch((error) => console.log(error.stack))`;
    const { stdout } = runAs({ node: '1.2.3' }, '--eval', code);
    assert.match(stdout.trim().replace(/^Error: /, ''), refusal, file);
  }
});

test('the version of Node.js that Bun or Deno reports is ignored', () => {
  for (const runtime of ['bun', 'deno']) {
    const { stdout } = runAs({ node: '1.2.3', [runtime]: '1.0.0' }, 'bin/starling.js', '--version');
    assert.match(stdout, /^starling \d/);
  }
});
