/** The spill files of a full sync on a real file system. */
import assert from 'node:assert/strict';
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { nodeDisk } from '../../src/node/disk.ts';
import { SpillFiles } from '../../src/replication/primary/spill-files.ts';
import { until } from '../until.ts';

test('unlinked segments are written, read and freed', async (t) => {
  const directory = mkdtempSync(join(tmpdir(), 'starling-'));
  t.after(() => rmSync(directory, { recursive: true, force: true }));
  const disk = nodeDisk();
  assert.ok(Number(disk.freeBytesNow?.(directory)) > 0);
  const files = new SpillFiles({
    disk,
    host: { currentDirectory: () => directory, fileMark: '1' },
  });
  for (const offset of [10, 12, 14]) {
    assert.equal(files.addSegment(offset, 2), undefined);
    assert.equal(files.append(Uint8Array.of(offset, offset + 1), 0, 2), undefined);
  }
  files.trim(13);
  assert.deepEqual([files.start, files.end], [12, 16]);
  const target = new Uint8Array(4);
  assert.deepEqual([files.read(13, target, 4), target[0]], [1, 13]);
  assert.deepEqual([files.read(14, target, 4), target[1]], [2, 15]);
  files.trim(16);
  await until('the directory is empty', async () => readdirSync(directory).length === 0);
});
