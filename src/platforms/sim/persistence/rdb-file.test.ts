/**
 * Writes an RDB file on a disk whose nth call fails, for every n. Either the old file remains or
 * the new one replaces it.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { latin1Bytes } from '../../../common/base/bytes.ts';
import { Prng } from '../../../common/base/prng.ts';
import { type Done, type Failure, failure } from '../../../common/platform/failure.ts';
import type { JobDisk, JobFile } from '../../../common/platform/threads.ts';
import { succeeded } from '../../../common/platform/trial.conformance.ts';
import { publishNow } from '../../../database/persistence/directory/publish.ts';
import { abandonSave, RdbFile, type RdbFilePlan } from '../../../database/persistence/rdb-file.ts';
import { rootsOf } from '../../../database/persistence/snapshot-jobs.ts';
import { Keyspace } from '../../../storage/keyspace/keyspace.ts';
import { World } from '../world.ts';

const old = latin1Bytes('the old file');

/** `short`: the failing write is partial, and the next one writes nothing. */
type Fault = 'error' | 'short';

function faulty(
  disk: JobDisk,
  failsAt: number,
  fault: Fault,
): { disk: JobDisk; calls: () => number; syncs: Done<undefined>[] } {
  /** The asynchronous syncs, which the test completes. */
  const syncs: Done<undefined>[] = [];
  let calls = 0;
  const attempt = <Result>(run: () => Result): Result | Failure =>
    ++calls === failsAt ? failure('EIO') : run();
  const attemptVoid = (run: () => Failure | undefined): Failure | undefined =>
    ++calls === failsAt ? failure('EIO') : run();
  const file = (real: JobFile): JobFile => ({
    ...real,
    readAtNow: (position, bytes, start, end) => real.readAtNow(position, bytes, start, end),
    truncateNow: (size) => real.truncateNow(size),
    writeNow(bytes, start, end) {
      calls++;
      if (calls < failsAt || failsAt === 0) return real.writeNow(bytes, start, end);
      if (calls > failsAt) return fault === 'short' ? 0 : real.writeNow(bytes, start, end);
      return fault === 'error'
        ? failure('ENOSPC')
        : real.writeNow(bytes, start, (start + end) >> 1);
    },
    syncNow: () => attemptVoid(() => real.syncNow()),
    datasync: (done) => void syncs.push(done),
    datasyncNow: () => attemptVoid(() => real.datasyncNow()),
    closeNow: () => attemptVoid(() => real.closeNow()),
  });
  return {
    calls: () => calls,
    syncs,
    disk: {
      openNow: (path, how) => {
        const opened = attempt(() => disk.openNow(path, how));
        return 'code' in opened ? opened : file(opened);
      },
      renameNow: (from, to) => attemptVoid(() => disk.renameNow(from, to)),
      // Cleanup calls never fail, since nothing could be done about that.
      unlinkNow: (path) => disk.unlinkNow(path),
      readAllNow: (path) => disk.readAllNow(path),
      statNow: (path) => disk.statNow(path),
      syncDirectoryNow: (path) => attemptVoid(() => disk.syncDirectoryNow(path)),
    },
  };
}

function data(): Keyspace {
  const keyspace = new Keyspace({ databases: 2, random: new Prng(3) });
  const random = new Prng(4);
  const value = new Uint8Array(1000);
  for (let i = 0; i < 300; i++) {
    for (let at = 0; at < value.length; at++) value[at] = random.below(256);
    const key = latin1Bytes(`key:${i}`);
    keyspace.databases[i % 2].addString(key, 0, key.length, value, 0, value.length);
  }
  return keyspace;
}

function planFor(keyspace: Keyspace): RdbFilePlan {
  return {
    directory: '/',
    temporary: 'temp.rdb',
    target: 'dump.rdb',
    databases: rootsOf(keyspace),
    format: {
      version: 11,
      compresses: true,
      sums: true,
      clocks: 'none',
      nowMs: 0,
      lfuDecayMinutes: 1,
      aux: [],
    },
    syncsOften: true,
  };
}

/** Saves while the nth call fails. Returns the number of calls and the resulting disk state. */
function save(keyspace: Keyspace, failsAt: number, fault: Fault) {
  const disk = new World(1).addMachine('machine').boot().disk;
  const before = succeeded(disk.openNow('/dump.rdb', 'write'));
  before.writeNow(old, 0, old.length);
  const { calls, disk: tried } = faulty(disk, failsAt, fault);
  const plan = planFor(keyspace);
  const file = new RdbFile(keyspace.arena, tried, plan);
  while (!file.step(7));
  // After a failed directory sync, the file is already the new one.
  const renaming = { ...tried, syncDirectoryNow: () => undefined };
  const move = { from: '/temp.rdb', to: '/dump.rdb' };
  const failed = file.error === undefined ? publishNow(renaming, move) : undefined;
  const error = file.error ?? (failed && abandonSave(tried, plan, failed));
  const content = succeeded(disk.readAllNow('/dump.rdb'));
  return { calls: calls(), content, error, names: succeeded(disk.readDirectoryNow('/')) };
}

test('whichever call fails, the old file stays, nothing is left behind, and the log says why', () => {
  const keyspace = data();
  const whole = save(keyspace, 0, 'error');
  assert.equal(whole.error, undefined);
  assert.ok(whole.calls > 6);
  for (const fault of ['error', 'short'] as const) {
    for (let n = 1; n <= whole.calls; n++) {
      const { content, error, names } = save(keyspace, n, fault);
      if (error === undefined) {
        assert.deepEqual(content, whole.content, `call ${n}`);
        continue;
      }
      assert.match(error, /^(Failed opening the temp|Write error while saving|Error moving temp)/);
      assert.deepEqual(content, old, `call ${n}`);
      assert.deepEqual(names, ['dump.rdb'], `call ${n}`);
    }
  }
});

test('a job writes during a sync, and fails if the sync fails after the last write', () => {
  const keyspace = data();
  const value = new Uint8Array(9 << 20);
  keyspace.databases[0].addString(old, 0, old.length, value, 0, value.length);
  const plan = planFor(keyspace);
  const format = { ...plan.format, compresses: false };
  for (const result of [undefined, failure('EIO')]) {
    const disk = new World(1).addMachine('machine').boot().disk;
    const { disk: slow, syncs } = faulty(disk, 0, 'error');
    const file = new RdbFile(keyspace.arena, slow, { ...plan, format, isJob: true });
    assert.deepEqual([file.step(1000), file.step(1000)], [false, false]);
    assert.deepEqual([file.keys, file.isWaiting, syncs.length], [301, true, 1]);
    syncs[0](result);
    assert.equal(file.step(1), true);
    assert.equal(file.error === undefined, result === undefined);
    assert.deepEqual(disk.readDirectoryNow('/'), result === undefined ? ['temp.rdb'] : []);
  }
});
