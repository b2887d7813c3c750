import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { withoutGit } from './git.testing.ts';

const script = join(import.meta.dirname, '../.ci/affected-steps.sh');
const skip = process.platform === 'linux' ? withoutGit : 'CI runs on Linux';

test('an occasional step runs only for known changes to its own files', { skip }, (t) => {
  const cwd = mkdtempSync(join(tmpdir(), 'starling-changes-'));
  t.after(() => rmSync(cwd, { recursive: true, force: true }));
  const env = { PATH: process.env.PATH };
  const run = (program: string, ...args: string[]) =>
    execFileSync(program, args, { cwd, env, encoding: 'utf8', stdio: 'pipe' }).trim();
  const git = (...args: string[]) => run('git', '-c', 'user.name=a', '-c', 'user.email=a', ...args);
  const write = (path: string, text: string): void => {
    mkdirSync(dirname(join(cwd, path)), { recursive: true });
    writeFileSync(join(cwd, path), text);
  };
  const commit = (path: string, text: string): void => {
    write(path, text);
    git('add', '.');
    git('commit', '-m', path);
  };

  assert.equal(run(script), '', 'no repository');
  git('init');
  commit('examples/helm/a.yaml', 'a');
  assert.equal(run(script), '', 'no base');
  git('update-ref', 'refs/remotes/origin/main', 'HEAD');
  assert.equal(run(script), '', 'the base itself');
  commit('bench/Dockerfile', 'a');
  assert.equal(run(script), '');
  for (const [path, steps] of [
    ['examples/helm/a.yaml', 'helm\ninstallers'],
    ['src/platforms/node/new.ts', 'emulation\nwindows'],
  ]) {
    write(path, 'b');
    assert.equal(run(script), steps, path);
    git('stash', '--include-untracked');
  }
  commit('Dockerfile', 'a');
  assert.equal(run(script), 'runtimes');
});

test('every path that makes an occasional step run exists', () => {
  const root = new URL('../', import.meta.url);
  const table = readFileSync(new URL('.ci/occasional-steps.tsv', root), 'utf8');
  for (const path of table.match(/(?<=\t).*/g)?.flatMap((it) => it.split(' ')) ?? assert.fail()) {
    const exists = ['', '.ts', '.test.ts'].some((end) => existsSync(new URL(path + end, root)));
    assert(exists, `.ci/occasional-steps.tsv lists ${path}`);
  }
});
