/** Runs the disk conformance suite on the Node.js implementation. */
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { type TestContext, test } from 'node:test';
import { diskConformance } from '../../common/platform/disk.conformance.ts';
import { codeOf, on, succeeded, success } from '../../common/platform/trial.conformance.ts';
import { freeBytesOf, nodeDisk } from './disk.ts';
import { hasByteNames, nodeTrial } from './trial.conformance.ts';

diskConformance('node disk', () => nodeTrial({}));

/** Makes every sync call fail with `code` for the duration of a test. */
function syncsFail(t: TestContext, code: string): void {
  const error = Object.assign(new Error(code), { code });
  t.mock.method(fs, 'fsyncSync', () => {
    throw error;
  });
  t.mock.method(fs, 'fsync', (_number: number, done: (error: Error) => void) =>
    setImmediate(done, error),
  );
  syncBuiltinESMExports();
  t.after(() => {
    t.mock.restoreAll();
    syncBuiltinESMExports();
  });
}

for (const code of ['EINVAL', 'EBADF', 'EISDIR', 'EPERM']) {
  test(`a directory that does not support fsync (${code}) is skipped`, async (t) => {
    syncsFail(t, code);
    const trial = nodeTrial({});
    t.after(() => trial.close());
    const { disk } = trial.platform;
    assert.equal(disk.syncDirectoryNow(trial.directory), undefined);
    await success<undefined>(trial, (done) => disk.syncDirectory(trial.directory, done));
    assert.equal(
      disk.replaceTextNow(`${trial.directory}/a`, 'text')?.code,
      code,
      'a file is synced',
    );
  });
}

test('a failed fsync of a directory is reported', (t) => {
  syncsFail(t, 'EIO');
  assert.equal(codeOf(nodeDisk().syncDirectoryNow('/')), 'EIO');
});

test(
  'paths are bytes, whether they are UTF-8 or not',
  { skip: !hasByteNames && 'names are Unicode there' },
  on(
    () => nodeTrial({}),
    async ({ directory, platform }) => {
      const { disk } = platform;
      for (const name of ['\xc3\xa9t\xc3\xa9.rdb', 'caf\xe9']) {
        assert.equal(disk.replaceTextNow(`${directory}/${name}`, name), undefined);
      }
      assert.deepEqual(disk.readDirectoryNow(directory), ['caf\xe9', '\xc3\xa9t\xc3\xa9.rdb']);
      assert.equal(fs.readFileSync(`${directory}/été.rdb`, 'latin1'), '\xc3\xa9t\xc3\xa9.rdb');
      assert.equal(disk.loadTextNow(`${directory}/caf\xe9`), 'caf\xe9');
    },
  ),
);

test('a file can be replaced while it is read, and truncated after a rename', async (t) => {
  const trial = nodeTrial({});
  t.after(() => trial.close());
  const { disk } = trial.platform;
  const [from, to] = [`${trial.directory}/from`, `${trial.directory}/to`];
  for (const isNow of [true, false]) {
    fs.writeFileSync(from, 'newer');
    fs.writeFileSync(to, 'old');
    const reader = succeeded(disk.openNow(to, 'read'));
    const writer = succeeded(disk.openNow(from, 'append'));
    if (isNow) succeeded(disk.renameNow(from, to));
    else await success<undefined>(trial, (done) => disk.rename(from, to, done));
    succeeded(writer.truncateNow(3));
    const read = Buffer.alloc(3);
    succeeded(reader.readAtNow(0, read, 0, 3));
    succeeded(reader.closeNow() ?? writer.closeNow());
    assert.deepEqual([String(read), disk.loadTextNow(to)], ['old', 'new']);
    assert.deepEqual(disk.readDirectoryNow(trial.directory), ['to']);
  }
});

test('free space is not counted in the transfer size of a shared directory', () => {
  const [bavail, bsize] = [10, 1 << 20];
  assert.equal(freeBytesOf({ bavail, bsize, type: 0x65735546 }), 40_960);
  assert.equal(freeBytesOf({ bavail, bsize, type: 0x65735546, frsize: 512 }), 5120);
  const nfs = 0x6969;
  assert.equal(freeBytesOf({ bavail, bsize, type: nfs }), 10 << 20);
});
