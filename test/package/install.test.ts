/**
 * Installs the package into an empty project, from a tarball and from a git URL, and runs the
 * README's examples as ES modules, as CommonJS and as TypeScript.
 */
import assert from 'node:assert/strict';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { build } from 'esbuild';
import { packed, project, root, run, scratch } from './projects.ts';

async function repository(): Promise<string> {
  const directory = join(scratch, 'repository.git');
  await run(scratch, 'git', 'clone', '--quiet', '--bare', root, directory);
  return `git+${pathToFileURL(directory).href}`;
}

/** Writes the README's examples in three forms, and returns the files to run after compiling. */
function writeExamples(directory: string): string[] {
  const readme = readFileSync(join(root, 'README.md'), 'utf8');
  const examples = readme.match(/(?<=^```(?:js|ts)\n)[\s\S]*?(?=^```)/gm);
  assert(examples !== null, 'the README has examples');
  for (const [i, example] of examples.entries()) {
    const script = example.replace(/^import (.*) from (.*);$/gm, 'const $1 = require($2);');
    writeFileSync(join(directory, `module-${i}.mjs`), example);
    writeFileSync(join(directory, `script-${i}.cjs`), `(async () => {\n${script}\n})();\n`);
    writeFileSync(join(directory, `typed-${i}.mts`), example);
  }
  const compilerOptions = {
    module: 'nodenext',
    target: 'esnext',
    strict: true,
    skipLibCheck: true,
    types: ['node'],
    typeRoots: [join(root, 'node_modules', '@types')],
  };
  const config = { compilerOptions, include: ['typed-*.mts'] };
  writeFileSync(join(directory, 'tsconfig.json'), JSON.stringify(config));
  return examples.flatMap((_, i) => [`module-${i}.mjs`, `script-${i}.cjs`, `typed-${i}.mjs`]);
}

const sources = { packed: await packed(), git: await repository() };
const projects = await Promise.all([
  project('from-file', sources.packed),
  project('from-git', sources.git),
]);

for (const directory of projects) {
  const name = directory.slice(scratch.length + 1);

  test(`${name}: the examples of the README run`, async () => {
    const files = writeExamples(directory);
    await run(directory, process.execPath, join(root, 'node_modules/typescript/bin/tsc'));
    for (const file of files) {
      assert.equal(await run(directory, process.execPath, file), 'hello\n', file);
    }
  });

  test(`${name}: programs and documents are there`, async () => {
    const home = join(directory, 'node_modules', 'starling');
    const { bin } = JSON.parse(readFileSync(join(home, 'package.json'), 'utf8')) as {
      readonly bin: Readonly<Record<string, string>>;
    };
    const versionOf = (program: string): Promise<string> =>
      run(directory, process.execPath, join(home, bin[program]), '--version');
    assert.match(await versionOf('starling-server'), /^Redis /);
    assert.match(await versionOf('starling-cli'), /^star/);
    const notices = readFileSync(join(home, 'dist/package/THIRD-PARTY-NOTICES.txt'), 'utf8');
    assert.match(notices, /^preact .*\(MIT\)$[\s\S]*^re2js [\s\S]*^uplot .*\(MIT\)$/m);
    assert.match(notices, /Permission is hereby granted/);
    const readme = readFileSync(join(home, 'README.md'), 'utf8');
    for (const [, link] of readme.matchAll(/\]\((?!https?:)([^)#]+)/g)) {
      assert.ok(existsSync(join(home, link)), `the README links to ${link}`);
    }
  });
}

test('a program that closes its cluster exits', async () => {
  const program = `
    import { startCluster } from 'starling';
    import { Cluster } from 'ioredis';
    // Not to wait for 15 seconds.
    const cluster = await startCluster({ directives: { 'cluster-node-timeout': 1000 } });
    const redis = new Cluster(cluster.ioredis, { retryDelayOnFailover: 500 });
    await redis.set('greeting', 'hello');
    await cluster.waitForReplicas();
    await cluster.primaryOf('greeting').kill();
    console.log(await redis.get('greeting'));
    redis.disconnect();
    await cluster.close();`;
  writeFileSync(join(projects[0], 'cluster.mjs'), program);
  assert.equal(await run(projects[0], process.execPath, 'cluster.mjs'), 'hello\n');
});

test('a packed file runs without an install', async () => {
  const words = ['exec', '--yes', `--package=${sources.packed}`, '--', 'starling-server', '-v'];
  assert.match(await run(scratch, 'npm', ...words), /^Redis /);
});

for (const format of ['cjs', 'esm'] as const) {
  test(`BGSAVE works in an application that was bundled as ${format}`, () => savesInBundle(format));
}

async function savesInBundle(format: 'cjs' | 'esm'): Promise<void> {
  const program = `
    import { startServer } from 'starling';
    import { Redis } from 'ioredis';
    (async () => {
      const server = await startServer();
      const redis = new Redis(server.port, server.host);
      // More than a server saves without a thread.
      for (let i = 0; i < 10; i++) await redis.set('key' + i, 'x'.repeat(1_000_000));
      await redis.bgsave();
      let info = '';
      while (!info.includes('rdb_bgsave_in_progress:0')) info = await redis.info('persistence');
      console.log(info.match(/rdb_last_bgsave_status:\\w+/)[0]);
      redis.disconnect();
      await server.close();
    })();`;
  const extension = format === 'cjs' ? 'cjs' : 'mjs';
  const outfile = join(projects[0], `application.${extension}`);
  await build({
    stdin: { contents: program, resolveDir: projects[0] },
    bundle: true,
    minify: true,
    platform: 'node',
    format,
    outfile,
    // ioredis loads built-in modules with `require`.
    ...(format === 'esm' ? { external: ['ioredis'] } : {}),
  });
  assert.equal(await run(projects[0], process.execPath, outfile), 'rdb_last_bgsave_status:ok\n');
}
