/**
 * Bundles the installed package with webpack's production settings. That takes minutes of CPU time
 * and has no deadline, so CI runs it apart from the other package tests, at idle priority.
 */
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { promisify } from 'node:util';
import { parse } from 'acorn';
import { analyze } from 'eslint-scope';
import webpack from 'webpack';
import { newDirectory, packed, project, run } from '../package/projects.ts';

const directory = await project('application', await packed());

test('a script runs in an application that webpack has minified', async () => {
  const program = `
    import { startServer } from 'starling';
    import { Redis } from 'ioredis';
    (async () => {
      const server = await startServer();
      const redis = new Redis(server.port, server.host);
      console.log(await redis.eval('return ARGV[1]', 0, 'hello'));
      redis.disconnect();
      await server.close();
    })();`;
  const entry = join(directory, 'application.mjs');
  writeFileSync(entry, program);
  const output = { path: newDirectory('minified'), filename: 'application.cjs' };
  const compiler = webpack({ mode: 'production', target: 'node', entry, output });
  const stats = await promisify((done: Parameters<typeof compiler.run>[0]) => compiler.run(done))();
  assert.equal(stats?.toString({ all: false, errors: true }), '');
  assert.equal(await run(output.path, process.execPath, output.filename), 'hello\n');
  assert.deepEqual(undefinedNames(join(output.path, output.filename)), []);
});

const scriptNames = ['require', 'module', 'exports', '__dirname', '__filename'];
/** A dependency of ioredis also has code for browsers. */
const expectedNames = [...scriptNames, 'window', 'navigator', 'document', 'localStorage'];

/** Finds undefined names, which reveal minifier bugs even in code that no test runs. */
function undefinedNames(path: string): string[] {
  const tree = parse(readFileSync(path, 'utf8'), { ecmaVersion: 'latest', ranges: true });
  const { globalScope } = analyze(tree as never, { ecmaVersion: 2026, sourceType: 'commonjs' });
  const names = new Set(globalScope?.through.map(({ identifier }) => identifier.name));
  assert.ok(names.has('Uint8Array'), 'the analysis finds global names');
  return [...names].filter((name) => !(name in globalThis) && !expectedNames.includes(name));
}
