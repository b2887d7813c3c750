/** Tests which files `npm run format` handles by default. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { changedFiles } from './format.ts';
import { withoutGit } from './git.testing.ts';

test('new, edited and unmerged files count as changed', { skip: withoutGit }, (t) => {
  const cwd = mkdtempSync(join(tmpdir(), 'format-'));
  t.after(() => rmSync(cwd, { recursive: true, force: true }));
  const settings = ['user.name=Test', 'user.email=test@example.com', 'commit.gpgsign=false'];
  const git = (...args: string[]) =>
    execFileSync('git', [...settings.flatMap((it) => ['-c', it]), ...args], { cwd });
  const write = (name: string, text: string) => writeFileSync(join(cwd, name), text);

  git('init', '-q');
  assert.equal(changedFiles(cwd), undefined);
  for (const name of ['same', 'committed', 'edited', 'deleted']) write(name, name);
  git('add', '.');
  git('commit', '-qm', 'First');
  assert.deepEqual(changedFiles(cwd), []);

  git('update-ref', 'refs/remotes/origin/main', 'HEAD');
  write('committed', '2');
  git('commit', '-qam', 'Second');
  write('edited', '2');
  write('new file', '');
  rmSync(join(cwd, 'deleted'));
  assert.deepEqual(changedFiles(cwd), ['committed', 'edited', 'new file']);
});
