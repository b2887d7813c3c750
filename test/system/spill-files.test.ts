/** The spill files of a full sync on a real file system. */
import assert from 'node:assert/strict';
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { Failure } from '../../src/common/platform/failure.ts';
import { nodeDisk } from '../../src/platforms/node/disk.ts';
import { SpillFiles } from '../../src/topologies/replication/primary/spill-files.ts';
import { until } from '../until.ts';

test('unlinked segments are written, read and freed', async (t) => {
  const directory = mkdtempSync(join(tmpdir(), 'starling-'));
  t.after(() => rmSync(directory, { recursive: true, force: true }));
  const files = new SpillFiles(nodeDisk(), (number) => join(directory, `${number}.spill`));
  files.segmentBytes = 2;
  const append = (offset: number) =>
    new Promise((done) => files.append(offset, Uint8Array.of(offset, offset + 1), done));
  for (const offset of [10, 12, 14]) assert.equal(await append(offset), undefined);
  files.trim(13);
  assert.deepEqual([files.start, files.end], [12, 16]);
  const target = new Uint8Array(4);
  const read = (offset: number) => new Promise((done) => files.read(offset, target, done));
  assert.deepEqual([await read(13), target[0]], [1, 13]);
  assert.deepEqual([await read(14), target[1]], [2, 15]);
  const [reading, writing] = [read(12), append(16)];
  files.freeNow();
  assert.ok((await reading) instanceof Failure);
  assert.deepEqual([await writing, files.sizeBytes], [undefined, 0]);
  await until('the directory is empty', async () => readdirSync(directory).length === 0);
});
