/** Runs the manual's set-up of `starling/ioredis` under Vite, and in Vitest's browser mode. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { cpSync, mkdirSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { promisify } from 'node:util';
import { bundleIfOld } from '../../scripts/bundle.ts';
import { blocksFor } from '../compat/manual/blocks.ts';
import { launchOptions, openPage, skip } from '../console/browser.ts';
import { scratchDirectory } from '../system/program.ts';
import { type Files, listen, withLibrary } from './site.ts';

const root = join(import.meta.dirname, '../..');
const libraries = join(root, 'test/console/node_modules');
const [viteConfig, sample, vitestConfig] = blocksFor(
  'test/browser/ioredis.test.ts',
  'embedding/browser.md',
);
await bundleIfOld();

/** The package is a copy, because Vite treats a linked package as the application's own source. */
function projectOf(t: TestContext, files: Files): string {
  const project = scratchDirectory(t);
  const modules = join(project, 'node_modules');
  mkdirSync(modules);
  for (const name of readdirSync(libraries).filter((one) => !one.startsWith('.'))) {
    symlinkSync(join(libraries, name), join(modules, name), 'junction');
  }
  for (const path of ['package.json', 'dist/package']) {
    cpSync(join(root, path), join(modules, 'starling', path), { recursive: true });
  }
  const all = { 'package.json': '{ "type": "module" }', 'vite.config.js': viteConfig, ...files };
  for (const [name, text] of Object.entries(all)) writeFileSync(join(project, name), text);
  return project;
}

function runIn(cwd: string, program: string, ...args: string[]): Promise<{ stdout: string }> {
  const env = { ...process.env, NO_COLOR: '1' };
  return promisify(execFile)(process.execPath, [join(libraries, program), ...args], { cwd, env });
}

/** BullMQ creates this client itself, with a `require` in an ES module. */
const job = `import { Queue } from 'bullmq';
await new Queue('q', { connection: { host: 'localhost', port: 7003 } }).add('job', {});`;

test('a page that Vite has built adds a job and receives a message', { skip }, async (t) => {
  const html = '<script type="module" src="main.js"></script>';
  const project = projectOf(t, { 'index.html': html, 'main.js': `${job}\n${sample}` });
  await runIn(project, 'vite/bin/vite.js', 'build', '--assetsDir', '.', '--minify', 'false');
  const names = readdirSync(join(project, 'dist'));
  const built = names.map((name) => [name, readFileSync(join(project, 'dist', name), 'utf8')]);
  const url = await listen(t, withLibrary({ ...Object.fromEntries(built), 'empty.html': '' }));
  const page = await openPage(t, `${url}empty.html`);
  const logged = page.waitForEvent('console', (it) => it.type() === 'log');
  const failed = page.waitForEvent('pageerror', { timeout: 0 }).then(({ stack }) => stack, String);
  await page.goto(url);
  assert.equal(await Promise.race([logged.then((it) => it.text()), failed]), 'hello');
});

test("ioredis and BullMQ pass their tests in Vitest's browser mode", { skip }, async (t) => {
  const provider = `playwright(${JSON.stringify({ launchOptions })})`;
  const project = projectOf(t, {
    'vitest.config.js': vitestConfig.replace('playwright()', provider),
    'page.test.js': readFileSync(join(root, 'test/browser/vitest-sample.js'), 'utf8'),
  });
  const options = ['--browser.headless', '--browser.api.host=127.0.0.1', '--testTimeout=60000'];
  const { stdout } = await runIn(project, 'vitest/vitest.mjs', 'run', ...options);
  assert.match(stdout, /Tests +7 passed \(7\)/);
});
