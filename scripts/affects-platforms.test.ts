import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { withoutGit } from './git.testing.ts';

const script = fileURLToPath(new URL('../../.ci/affects-platforms.sh', import.meta.url));
const skip = process.platform === 'linux' ? withoutGit : 'CI runs on Linux';

test('platform steps are left out only for known changes to other files', { skip }, (t) => {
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

  assert.equal(run(script), 'yes', 'no repository');
  git('init');
  commit('src/lua/paths.ts', 'win32');
  assert.equal(run(script), 'yes', 'no base');
  git('update-ref', 'refs/remotes/origin/main', 'HEAD');
  assert.equal(run(script), 'yes', 'the base itself');
  commit('src/commands/a.ts', 'a');
  assert.equal(run(script), 'no');
  for (const path of ['src/lua/paths.ts', 'src/raft/new.ts', 'package.json', '.ci/run']) {
    write(path, 'b');
    assert.equal(run(script), 'yes', path);
    git('stash', '--include-untracked');
  }
  assert.equal(run(script), 'no');
  git('checkout', '--orphan', 'unrelated');
  commit('src/commands/a.ts', 'b');
  assert.equal(run(script), 'yes', 'an unrelated history');
});
