import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Failure } from '../../../common/platform/failure.ts';
import type { BackupStore } from './store.ts';
import { readWholeFile } from './whole-file.ts';

test('a file of any size is read in ranges that any store supports', () => {
  const mebibyte = 1024 * 1024;
  for (const sizeBytes of [0, 1, 8 * mebibyte, 20 * mebibyte]) {
    const content = new Uint8Array(sizeBytes).fill(7);
    const store = {
      readAt(_directory, _name, { at, bytesMax }, done) {
        assert(bytesMax <= 8 * mebibyte);
        done(content.subarray(at, at + bytesMax));
      },
    } satisfies Pick<BackupStore, 'readAt'>;
    const read: (Uint8Array | Failure)[] = [];
    const file = { name: 'x', sizeBytes };
    readWholeFile(store, 'one', file, (bytes) => read.push(bytes));
    assert.deepEqual(read, [content]);
  }
});
