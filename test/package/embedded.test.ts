/** Tests `starling/embedded` from the packed tarball: module forms, bundles, and killed owners. */
import assert from 'node:assert/strict';
import { mkdirSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { test } from 'node:test';
import { inflateRawSync } from 'node:zlib';
import { build } from 'esbuild';
import { blocksFor } from '../compat/manual/blocks.ts';
import { processJobsWithKills } from './embedded-jobs.ts';
import { newDirectory, packed, project, root, run } from './projects.ts';

const directory = await project('embedded', await packed());
const bullmq = join('node_modules', 'bullmq');
symlinkSync(join(root, bullmq), join(directory, bullmq), 'junction');

const [example] = blocksFor('test/package/embedded.test.ts', 'embedding/README.md');
const [imports, body] = example.split('\n\n');
const wrapped = `${imports}\n(async () => {\n${body}\n})();\n`;

test("the guide's example runs as a module, as CommonJS and as TypeScript", async () => {
  const events = "import { once } from 'node:events';\nvoid (() => once(db, 'owner'));\n";
  const typed = example.replace('const db', 'await using db').replace('await db.close();', events);
  writeFileSync(join(directory, 'module.mjs'), example);
  writeFileSync(join(directory, 'typed.mts'), typed);
  const script = wrapped.replace(/^import (.*) from (.*);$/gm, 'const $1 = require($2);');
  writeFileSync(join(directory, 'script.cjs'), script);
  const options = '--strict --skipLibCheck --module nodenext --target es2023 --types node';
  const types = ['--typeRoots', join(root, 'node_modules', '@types')];
  const tsc = [join(root, 'node_modules/typescript/bin/tsc'), ...options.split(' '), ...types];
  await run(directory, process.execPath, ...tsc, 'typed.mts');
  let starts = 0;
  for (const file of ['module.mjs', 'script.cjs', 'typed.mjs']) {
    assert.equal(await run(directory, process.execPath, file), `${++starts}\n`, file);
  }
});

for (const [format, extension] of [
  ['cjs', 'cjs'],
  ['esm', 'mjs'],
] as const) {
  test(`an esbuild bundle in ${format} format runs without the package`, async () => {
    const elsewhere = newDirectory(`bundle-${format}`);
    const outfile = join(elsewhere, `application.${extension}`);
    mkdirSync(join(elsewhere, 'node_modules'));
    const ioredis = join('node_modules', 'ioredis');
    symlinkSync(join(root, ioredis), join(elsewhere, ioredis), 'junction');
    const { warnings } = await build({
      stdin: { contents: wrapped, resolveDir: directory },
      bundle: true,
      minify: true,
      platform: 'node',
      // ioredis loads built-in modules with `require`.
      external: ['ioredis'],
      format,
      outfile,
    });
    assert.deepEqual(warnings, []);
    assert.equal(await run(elsewhere, process.execPath, outfile), '1\n');
  });
}

test('the files for bundlers use the code cache if Node loads them, as under Vitest 2', async () => {
  const home = './node_modules/starling/dist/package';
  for (const name of ['module.js', 'ioredis-module.js', 'intercept-module.js']) {
    const code = `import('${home}/${name}').then(() => console.log(Object.keys(require.cache).join()))`;
    const loaded = await run(directory, process.execPath, '-e', code);
    assert.match(loaded, /loader\.cjs/, name);
    assert.doesNotMatch(loaded, /console-files\.cjs/, name);
  }
});

// `test/frameworks` runs the build itself, but only in the release check.
test('the entry point has no call for which Next.js would trace the whole package', () => {
  const text = readFileSync(
    join(directory, 'node_modules/starling/dist/package/embedded.js'),
    'utf8',
  );
  assert.doesNotMatch(text, /new\s+Worker\d*\(/);
});

test('the entry point has no code of the test kit or the simulator', () => {
  const home = join(directory, 'node_modules/starling/dist/package');
  const texts = readdirSync(home)
    .filter((name) => /^embedded.*js$/.test(name))
    .map((name) => {
      if (!/-\w{8}\.cjs$/.test(name)) return readFileSync(join(home, name), 'latin1');
      const { program } = createRequire(import.meta.url)(join(home, name));
      return inflateRawSync(Buffer.from(program, 'base64')).toString('latin1');
    });
  assert.equal(texts.length, 5);
  for (const text of texts) assert.doesNotMatch(text, /loseNextReply|runUntil|main\.cjs/);
});

test('all jobs complete while the owner is killed repeatedly', (t) =>
  processJobsWithKills(t, { project: directory, directory: newDirectory('jobs') }));
