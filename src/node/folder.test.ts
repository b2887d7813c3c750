import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, realpathSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { codeOf } from '../platform/trial.conformance.ts';
import { guestFolder, onWindows, processFolder, socketPath } from './folder.ts';

function scratch(t: TestContext): string {
  const folder = realpathSync(mkdtempSync(join(tmpdir(), 'starling-folder-')));
  t.after(() => rmSync(folder, { recursive: true }));
  return folder;
}

test('the process can enter directories with non-ASCII or invalid UTF-8 names', (t) => {
  const before = process.cwd();
  // Registered first, because Windows cannot remove a process's working directory.
  t.after(() => process.chdir(before));
  const scratchPath = scratch(t);
  // On Windows all names are Unicode.
  for (const name of ['\xc3\xa9t\xc3\xa9', ...(onWindows ? [] : ['caf\xe9'])]) {
    const path = join(scratchPath, name);
    mkdirSync(Buffer.from(path, 'latin1'));
    assert.equal(processFolder.change(path), undefined);
    assert.equal(processFolder.path, path);
  }
});

test('a removed working directory has no name', {
  skip: onWindows && 'it cannot be removed there',
}, (t) => {
  const before = process.cwd();
  t.after(() => process.chdir(before));
  const path = join(scratch(t), 'gone');
  mkdirSync(path);
  process.chdir(path);
  rmSync(path, { recursive: true });
  assert.equal(processFolder.path, '');
});

test('a guest changes its own working directory, not that of the process', (t) => {
  const scratchPath = scratch(t);
  const before = process.cwd();
  mkdirSync(join(scratchPath, 'été'));
  const folder = guestFolder();
  assert.equal(folder.path, before);
  assert.equal(folder.change(scratchPath), undefined);
  assert.equal(folder.change('\xc3\xa9t\xc3\xa9'), undefined);
  assert.equal(folder.path, join(scratchPath, '\xc3\xa9t\xc3\xa9'));
  assert.equal(folder.at('log').toString(), join(scratchPath, 'été', 'log'));
  assert.equal(folder.at('/log').toString(), '/log');
  assert.equal(codeOf(folder.change('none')), 'ENOENT');
  assert.equal(process.cwd(), before);
});

test('a socket whose path is too long for the system is refused', {
  skip: onWindows && 'pipes have names of any length (pipe-name.test.ts)',
}, (t) => {
  const folder = guestFolder();
  folder.change(scratch(t));
  assert.equal(typeof socketPath(folder, 'redis.sock'), 'string');
  assert.equal(codeOf(socketPath(folder, 'x'.repeat(120))), 'ENAMETOOLONG');
});
