import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { copyFileSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { withoutGit } from './git.testing.ts';

test('a checkout with core.autocrlf keeps the line endings', { skip: withoutGit }, (t) => {
  const cwd = mkdtempSync(join(tmpdir(), 'starling-checkout-'));
  t.after(() => rmSync(cwd, { recursive: true, force: true }));
  const git = (...args: string[]) =>
    execFileSync('git', ['-c', 'core.autocrlf=true', ...args], { cwd, stdio: 'ignore' });
  const files = Object.entries({ 'a.ts': 'a\nb\n', 'a.aof': 'a\r\nb\r\n' });
  copyFileSync(new URL('../.gitattributes', import.meta.url), join(cwd, '.gitattributes'));
  for (const [name, text] of files) writeFileSync(join(cwd, name), text);
  git('init');
  git('add', '.');
  git('checkout-index', '--all', '--prefix=out/');
  for (const [name, text] of files)
    assert.equal(readFileSync(join(cwd, 'out', name), 'utf8'), text);
});
