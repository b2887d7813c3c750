import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Clock } from '../../../../common/platform/clock.ts';
import type { Disk, FileStat } from '../../../../common/platform/disk.ts';
import { DiskMount } from '../../../../common/platform/disk-mount.ts';
import { Failure, failure } from '../../../../common/platform/failure.ts';
import { TimedMount } from '../transfer/timed-mount.ts';
import { Archive } from './archive.ts';

test('the last file of a batch is listed although it moves before its size is read', () => {
  const names = [1, 2, 3].map((i) => `2020-01-01T00-00-0${i}.000Z-aaaaaaaa-${i}.aof`);
  const entries: Readonly<Record<string, string[]>> = {
    '/one': names,
    '/one/changes': ['2020-01-01'],
    '/one/changes/2020-01-01': ['00'],
    '/one/changes/2020-01-01/00': [names[1]],
  };
  const disk = {
    readDirectory: (path, done) => done(entries[path]),
    stat(path, done) {
      const stat = { kind: path in entries ? 'directory' : 'file', sizeBytes: 1 } as FileStat;
      done(path === `/one/${names[1]}` ? failure('ENOENT') : stat);
    },
  } satisfies Partial<Disk>;
  const clock = {
    monotonicUs: () => 0,
    nowMs: () => 2e12,
    soon: (run: () => void) => run(),
    after: () => ({ cancel() {} }),
  } as unknown as Clock;
  const mount = new TimedMount(new DiskMount(disk as unknown as Disk), clock);
  const pages = new Archive(mount, clock).list({ path: '/one', range: { after: '' }, countMax: 2 });
  const listed: string[] = [];
  for (let i = 0; i <= names.length; i++) {
    pages((page) => {
      assert(!(page instanceof Failure));
      listed.push(...page.map(({ name }) => name));
    });
  }
  assert.deepEqual(listed, names);
});
