import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, realpathSync, renameSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { codeOf } from '../../common/platform/trial.conformance.ts';
import { hasByteNames } from './trial.conformance.ts';
import {
  directoryKnownAs,
  guestDirectory,
  knownDirectory,
  onWindows,
  processDirectory,
  socketPath,
} from './working-directory.ts';

function scratch(t: TestContext): string {
  const directory = realpathSync(mkdtempSync(join(tmpdir(), 'starling-folder-')));
  t.after(() => rmSync(directory, { recursive: true }));
  return directory;
}

test('the process can enter directories with non-ASCII or invalid UTF-8 names', (t) => {
  const before = process.cwd();
  // Registered first, because Windows cannot remove a process's working directory.
  t.after(() => process.chdir(before));
  const scratchPath = scratch(t);
  for (const name of ['\xc3\xa9t\xc3\xa9', ...(hasByteNames ? ['caf\xe9'] : [])]) {
    const path = join(scratchPath, name);
    mkdirSync(Buffer.from(path, 'latin1'));
    assert.equal(processDirectory.change(path), undefined);
    assert.equal(processDirectory.path, path);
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
  assert.equal(processDirectory.path, '');
});

test('the paths of a job follow a renamed working directory, but not a changed one', {
  skip: onWindows && 'it cannot be renamed there',
}, (t) => {
  const before = process.cwd();
  t.after(() => process.chdir(before));
  const path = join(scratch(t), 'data');
  const file = join(path, 'temp.rdb');
  mkdirSync(path);
  process.chdir(path);
  const directory = directoryKnownAs(knownDirectory());
  assert.equal(String(directory.at(file)), file);
  renameSync(path, `${path}.old`);
  // Like a new thread, this one now sees the new name.
  process.chdir('.');
  assert.equal(String(directory.at(file)), './temp.rdb');
  process.chdir(before);
  assert.equal(String(directory.at(file)), file);
});

test('a guest changes its own working directory, not that of the process', (t) => {
  const scratchPath = scratch(t);
  const before = process.cwd();
  mkdirSync(join(scratchPath, 'été'));
  const directory = guestDirectory();
  assert.equal(directory.path, before);
  assert.equal(directory.change(scratchPath), undefined);
  assert.equal(directory.change('\xc3\xa9t\xc3\xa9'), undefined);
  assert.equal(directory.path, join(scratchPath, '\xc3\xa9t\xc3\xa9'));
  assert.equal(directory.at('log').toString(), join(scratchPath, 'été', 'log'));
  assert.equal(directory.at('/log').toString(), '/log');
  assert.equal(codeOf(directory.change('none')), 'ENOENT');
  assert.equal(process.cwd(), before);
});

test('a directory of a container image is the same after the first write', (t) => {
  const cwd = scratch(t);
  for (const name of ['lower/data', 'upper', 'work', 'merged']) {
    mkdirSync(join(cwd, name), { recursive: true });
  }
  const mount = 'mount -t overlay overlay -o lowerdir=lower,upperdir=upper,workdir=work merged';
  const mounted = (...words: string[]) =>
    spawnSync('unshare', ['-m', 'sh', '-c', `${mount} && exec "$@"`, 'sh', ...words], { cwd });
  const canMount = process.platform === 'linux' && mounted('true').status === 0;
  if (!canMount) return t.skip('needs overlayfs');
  const code = `import fs from 'node:fs';
    import { guestDirectory } from '${new URL('./working-directory.ts', import.meta.url)}';
    const directory = guestDirectory();
    directory.change('merged/data');
    const isAged = ({ birthtimeMs, ctimeMs }) => birthtimeMs !== ctimeMs;
    do fs.rmdirSync(fs.mkdtempSync('merged/data/')); while (!isAged(fs.statSync('merged/data')));
    process.stdout.write(directory.at('log'));`;
  const { stdout } = mounted(process.execPath, '--input-type=module', '-e', code);
  assert.equal(String(stdout), join(cwd, 'merged/data/log'));
});

test('a socket whose path is too long for the system is refused', {
  skip: onWindows && 'pipes have names of any length (pipe-name.test.ts)',
}, (t) => {
  const directory = guestDirectory();
  directory.change(scratch(t));
  assert.equal(typeof socketPath(directory, 'redis.sock'), 'string');
  assert.equal(codeOf(socketPath(directory, 'x'.repeat(120))), 'ENAMETOOLONG');
});
