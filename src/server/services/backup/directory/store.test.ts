import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Clock } from '../../../../common/platform/clock.ts';
import type { Disk, FileStat } from '../../../../common/platform/disk.ts';
import { DiskMount } from '../../../../common/platform/disk-mount.ts';
import { DirectoryStore } from './store.ts';

test('tidying spares the records that a server writes during its first listing', () => {
  const records = ['a.slots', 'cluster-a.shard', 'cluster-a.shard.age', 'a.settings'];
  const names = [...records, 'a.rdb', 'a.aof.age'].map((name) => `${name}.part`);
  const removed: string[] = [];
  const disk = {
    readDirectory: (_path, done) => done([...names, 'b.rdb']),
    stat: (_path, done) => done({ kind: 'file', sizeBytes: 1 } as FileStat),
    unlink: (path, done) => done(void removed.push(path)),
  } satisfies Partial<Disk>;
  const mount = new DiskMount(disk as unknown as Disk);
  const clock = {
    monotonicUs: () => 0,
    nowMs: () => 0,
    soon: (run: () => void) => run(),
    after: () => ({ cancel() {} }),
  } as unknown as Clock;
  new DirectoryStore({ mount, clock, root: '/to', syncsOften: () => true, mode: () => 0o700 }).tidy(
    'one',
    () => true,
    () => {},
  );
  assert.deepEqual(removed, ['/to/one/a.aof.age.part', '/to/one/a.rdb.part']);
});
