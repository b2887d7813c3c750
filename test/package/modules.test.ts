/** Follows the manual's page on modules with the packed tarball, and loads them in every way. */
import assert from 'node:assert/strict';
import { execFile, spawn } from 'node:child_process';
import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { promisify } from 'node:util';
import { blocksFor, commandsOf, outputPattern } from '../compat/manual/blocks.ts';
import { freePort } from '../system/ports.ts';
import { Client } from '../system/program.ts';
import { idiomsProgram } from './module-idioms.ts';
import { repliesProgram } from './module-replies.ts';
import { typesProgram } from './module-types.ts';
import { packed, project, root, run } from './projects.ts';

const directory = await project('modules', await packed());
const blocks = blocksFor('test/package/modules.test.ts', 'embedding/modules.md');
const write = (name: string, text: string): void => writeFileSync(join(directory, name), text);
for (const block of blocks.filter((text) => text.startsWith('// '))) {
  write(block.slice('// '.length, block.indexOf('\n')), block);
}
// These links stand in for the page's `npm install`, and fix the versions.
mkdirSync(join(directory, 'node_modules', '@types'), { recursive: true });
for (const name of ['typescript', '@types/node', 'esbuild']) {
  symlinkSync(join(root, 'node_modules', name), join(directory, 'node_modules', name), 'junction');
}
const tsc = join(root, 'node_modules/typescript/bin/tsc');
const strict = '--ignoreConfig --strict --skipLibCheck --module nodenext --types node'.split(' ');

test('the page works as it is printed', { skip: process.platform === 'win32' }, async (t) => {
  symlinkSync(tsc, join(directory, 'node_modules/.bin/tsc'));
  symlinkSync(
    join(root, 'node_modules/.bin/esbuild'),
    join(directory, 'node_modules/.bin/esbuild'),
  );
  const port = await freePort();
  write('shop.ts', readFileSync(join(directory, 'shop.ts'), 'utf8').replace('6379', String(port)));
  const { NODE_TEST_CONTEXT: _, ...env } = process.env;
  const commands = blocks.filter((text) => text.startsWith('$ ')).flatMap((it) => commandsOf(it));
  for (const command of commands.filter(({ text }) => !text.startsWith('npm install'))) {
    const text = command.text.replace('6379', String(port));
    if (text.endsWith('&')) {
      const options = { cwd: directory, env, detached: true, stdio: 'ignore' } as const;
      const server = spawn('sh', ['-c', text.slice(0, -1)], options);
      t.after(() => server.exitCode ?? process.kill(-Number(server.pid), 'SIGKILL'));
      await Client.connectSoon(t, port);
      continue;
    }
    const { stdout } = await promisify(execFile)('sh', ['-c', text], { cwd: directory, env });
    assert.match(stdout, outputPattern(command, String), text);
    if (text.startsWith('node --test')) assert.match(stdout, /pass 2\b/);
  }
});

test('handlers, nested replies and the typed client have exact types, and earlier code compiles', async () => {
  write('idioms.mts', idiomsProgram);
  write('types.mts', typesProgram);
  write('replies.mts', await repliesProgram());
  // Declarations can be emitted only if the package exports every type that a module's type names.
  const emit = ['--declaration', '--emitDeclarationOnly', '--outDir', 'node_modules/.types'];
  const output = await run(
    directory,
    process.execPath,
    tsc,
    ...strict,
    ...emit,
    'idioms.mts',
    'types.mts',
    'replies.mts',
  ).catch(({ stdout }) => stdout);
  assert.equal(output, '');
});

test('modules with npm imports load in every entry point, as TypeScript and compiled', async () => {
  const source = readFileSync(join(directory, 'stock.ts'), 'utf8');
  for (const ending of ['mts', 'cts']) write(`copy.${ending}`, `import 'ioredis';\n${source}`);
  await run(directory, process.execPath, tsc, ...strict, 'copy.mts', 'copy.cts');
  write(
    'everywhere.mjs',
    `import { Redis } from 'ioredis';
    import { startServer } from 'starling';
    import { open } from 'starling/embedded';
    import DropIn, { loadModules } from 'starling/ioredis';
    const [, , loadmodule] = process.argv;
    const directives = { loadmodule };
    const use = async (client) => {
      await client.call('HSET', 'shop', 'apples', 5);
      const refusal = await client.call('STOCK.TAKE', 'shop', 'apples', 6).catch((e) => e.message);
      console.log(await client.call('STOCK.TAKE', 'shop', 'apples', 2), refusal);
      await (client.close ?? client.disconnect).call(client);
    };
    for (const thread of [false, true]) {
      const server = await startServer({ directives, thread });
      await use(new Redis(server.ioredis));
      await server.close();
    }
    for (const inline of [false, true]) await use(await open('data', { directives, inline }));
    loadModules(loadmodule);
    await use(new DropIn());
    loadModules(loadmodule);
    try { loadModules('./bucket.ts'); } catch (error) { console.log(error.message); }`,
  );
  const late = 'loadModules: a server has already started. Call it in a set-up file\n';
  for (const file of ['./copy.mts', './copy.mjs', './copy.cjs']) {
    const output = await run(directory, process.execPath, 'everywhere.mjs', file);
    assert.equal(output, '3 SOLDOUT only 5 left\n'.repeat(5) + late, file);
  }
});

test('a file that needs the toolchain of its project gets an error with the remedy', async () => {
  const server = 'node_modules/starling/dist/package/bin/starling-server.js';
  mkdirSync(join(directory, 'common'));
  write('common/package.json', '{ "type": "commonjs" }');
  write('common/stock.ts', readFileSync(join(directory, 'stock.ts'), 'utf8'));
  write('common/alias.mts', "import './stock.js';");
  for (const [file, remedy] of [
    ['common/stock.ts', /the extension \.mts/],
    ['common/alias.mts', /Bundle the file, or pass the module in the modules option/],
  ] as const) {
    await assert.rejects(
      run(directory, process.execPath, server, '--loadmodule', file, '--check-config'),
      ({ stdout }) => remedy.test(stdout),
    );
  }
});
