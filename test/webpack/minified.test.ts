/**
 * Bundles the installed package with webpack's production settings. That takes minutes of CPU time
 * and has no deadline, so CI runs it apart from the other package tests, at idle priority.
 */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { promisify } from 'node:util';
import webpack from 'webpack';
import { newDirectory, nodes, packed, project, root, run } from '../package/projects.ts';

const [programs, directory] = await Promise.all([nodes(), project('application', await packed())]);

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
  for (const node of programs) {
    assert.equal(await run(output.path, node, output.filename), 'hello\n');
  }
  assert.deepEqual(await undefinedNames(output.path, output.filename), []);
});

/** Finds undefined names, which reveal minifier bugs even in code that no test runs. */
async function undefinedNames(cwd: string, file: string): Promise<string[]> {
  const compiler = join(root, 'node_modules/typescript/bin/tsc');
  const types = ['--types', 'node', '--typeRoots', join(root, 'node_modules', '@types')];
  const asScript = ['--allowJs', '--checkJs', '--noEmit', '--skipLibCheck', '--target', 'es2023'];
  const words = [compiler, ...asScript, '--module', 'nodenext', ...types, file];
  const options = { cwd, maxBuffer: 2 ** 26 };
  // tsc reports thousands of other errors in untyped code.
  const output = await promisify(execFile)(process.execPath, words, options).catch(
    (error: { readonly stdout: string }) => error,
  );
  return output.stdout.match(/Cannot find name .*/g) ?? [];
}
