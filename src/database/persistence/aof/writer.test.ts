/** Tests the AOF writer on a disk that is slow, full or broken. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { latin1 } from '../../../common/base/bytes.ts';
import type { File } from '../../../common/platform/disk.ts';
import { type Done, type Failure, failure } from '../../../common/platform/failure.ts';
import { Config } from '../../engine/config/config.ts';
import { ChangeFeed, FeedStream } from '../../engine/feed.ts';
import { LatencyMonitor } from '../../engine/stats/latency-monitor.ts';
import { LogWriter } from './writer.ts';

/** A file whose calls can be made to fail, and whose syncs finish only when the test ends them. */
class TestFile implements File {
  content = '';
  calls: string[] = [];
  /** Results of the next writes: a byte limit or a failure. */
  readonly writes: (number | Failure)[] = [];
  readonly syncs: Failure[] = [];
  truncateFailure: Failure | undefined;
  readonly #waiting: Done<undefined>[] = [];

  writeNow(bytes: Uint8Array, start: number, end: number): number | Failure {
    const allowed = this.writes.shift() ?? end - start;
    if (typeof allowed !== 'number') return allowed;
    const count = Math.min(allowed, end - start);
    this.content += latin1(bytes, start, start + count);
    this.calls.push('write');
    return count;
  }

  datasyncNow(): Failure | undefined {
    this.calls.push('datasync');
    return this.syncs.shift();
  }

  syncNow(): Failure | undefined {
    this.calls.push('sync');
    return this.syncs.shift();
  }

  datasync(done: Done<undefined>): void {
    this.calls.push('begin datasync');
    this.#waiting.push(done);
  }

  sync(done: Done<undefined>): void {
    this.datasync(done);
  }

  /** Finishes the oldest running sync. */
  synced(failed?: Failure): void {
    this.#waiting.shift()?.(failed);
  }

  truncateNow(sizeBytes: number): Failure | undefined {
    if (this.truncateFailure === undefined) this.content = this.content.slice(0, sizeBytes);
    return this.truncateFailure;
  }

  closeNow(): undefined {
    this.calls.push('close');
  }

  close(done: Done<undefined>): void {
    this.calls.push('close');
    done(undefined);
  }

  write(): void {}
  readAt(): void {}
  readAtNow(): number {
    return 0;
  }
  truncate(): void {}
}

interface Made {
  readonly writer: LogWriter;
  readonly file: TestFile;
  /** `setBackMs` is how far the wall clock was set back. */
  readonly time: { nowMs: number; setBackMs: number };
  readonly log: string[];
  readonly exits: number[];
  readonly woken: string[];
  /** Appends a command, and flushes as the server does at the end of an event loop iteration. */
  change(word: string): void;
}

function make(policy: 'always' | 'everysec' | 'no', isSaving = false): Made {
  const config = new Config({
    directory: '/',
    changeDirectory: (path) => ({ path }),
    log: () => {},
  });
  config.set(
    [
      ['appendfsync', policy],
      ['no-appendfsync-on-rewrite', 'yes'],
    ],
    { isLocal: true, isLoading: false },
  );
  const time = { nowMs: 1_000_000, setBackMs: 0 };
  const wall = {
    get nowMs() {
      return time.nowMs - time.setBackMs;
    },
  };
  const stream = new FeedStream(wall);
  const feed = new ChangeFeed();
  feed.add(stream);
  const log: string[] = [];
  const exits: number[] = [];
  const woken: string[] = [];
  const writer = new LogWriter(
    {
      config,
      time: wall,
      latency: new LatencyMonitor(),
      log: (_, message) => log.push(message),
      monotonicUs: () => 1000 * time.nowMs,
      stallBeforeWrite: () => {},
      isSaving: () => isSaving,
      exit: (code) => exits.push(code),
      problemChanged: () => woken.push(writer.problem?.code ?? 'good'),
      mayWrite: () => woken.push('may write'),
      synced: () => {},
      replicationOffset: () => 0,
    },
    stream,
  );
  const file = new TestFile();
  writer.open(file, 0);
  const change = (word: string): void => {
    feed.command(0, [word]);
    feed.unitEnds(true);
    writer.flush(false);
  };
  return { writer, file, time, log, exits, woken, change };
}

function requestOf(word: string): string {
  return `*1\r\n$${word.length}\r\n${word}\r\n`;
}

const select = '*2\r\n$6\r\nSELECT\r\n$1\r\n0\r\n';

test('always: each write is synced immediately', () => {
  const { change, file, writer } = make('always');
  change('a');
  change('b');
  assert.deepEqual(file.calls, ['write', 'datasync', 'write', 'datasync']);
  assert.equal(file.content, select + requestOf('a') + requestOf('b'));
  assert.deepEqual([writer.fileBytes, writer.logBytes], [file.content.length, file.content.length]);
});

test('always: a failed write or fsync exits the process', () => {
  const full = make('always');
  full.file.writes.push(failure('ENOSPC'));
  full.change('a');
  assert.deepEqual(full.exits, [1]);
  assert.deepEqual(full.log, [
    'Error writing to the AOF file: No space left on device',
    "Can't recover from AOF write error when the AOF fsync policy is 'always'. Exiting...",
  ]);
  const broken = make('always');
  broken.file.syncs.push(failure('EIO'));
  broken.change('a');
  assert.deepEqual(broken.exits, [1]);
  assert.match(
    broken.log[0],
    /^Can't persist AOF for fsync error .*: Input\/output error. Exiting/,
  );
});

test('everysec: one background fsync per second', () => {
  const { change, file, time } = make('everysec');
  change('a');
  change('b');
  time.nowMs += 1000;
  change('c');
  file.synced();
  change('d');
  time.nowMs += 1000;
  change('e');
  assert.deepEqual(file.calls, [
    'write',
    'write',
    'write',
    'begin datasync',
    'write',
    'write',
    'begin datasync',
  ]);
});

test('everysec: the last write is synced even if nothing follows', () => {
  const { change, file, time, writer } = make('everysec');
  change('a');
  time.nowMs += 1000;
  writer.flush(false);
  writer.flush(false);
  assert.deepEqual(file.calls, ['write', 'begin datasync']);
  file.synced();
  time.nowMs += 5000;
  writer.flush(false);
  assert.deepEqual(file.calls, ['write', 'begin datasync']);
});

test('everysec: writes continue during an fsync of the same file', () => {
  const { change, file, time } = make('everysec');
  time.nowMs += 1000;
  change('a');
  change('b');
  assert.deepEqual(file.calls, ['write', 'begin datasync', 'write']);
});

test('writes stop waiting for an fsync of the previous file that takes too long', () => {
  const { change, log, time, writer } = make('everysec');
  const next = new TestFile();
  change('a');
  writer.open(next, 0);
  change('b');
  time.nowMs += 1999;
  change('c');
  assert.equal(next.content, '');
  time.nowMs += 1000;
  change('d');
  assert.equal(next.content, ['b', 'c', 'd'].map(requestOf).join(''));
  assert.equal(writer.delayedSyncs, 1);
  assert.match(log[0], /^Asynchronous AOF fsync is taking too long/);
});

test('on a full disk, unwritten data is kept and the error is logged every 30 seconds', () => {
  const { change, file, log, time, woken, writer } = make('everysec');
  file.writes.push(failure('ENOSPC'), failure('ENOSPC'));
  change('a');
  time.nowMs += 5000;
  writer.flush(false);
  assert.deepEqual(log, ['Error writing to the AOF file: No space left on device']);
  assert.equal(writer.problem?.code, 'ENOSPC');
  time.nowMs += 31_000;
  file.writes.push(failure('ENOSPC'));
  writer.flush(false);
  assert.equal(log.length, 2);
  writer.flush(false);
  assert.equal(log.at(-1), 'AOF write error looks solved, Redis can write again.');
  assert.equal(writer.problem, undefined);
  assert.equal(woken.at(-1), 'good');
  assert.equal(file.content, select + requestOf('a'));
});

test('a partial write is truncated', () => {
  const { change, file, log, writer } = make('no');
  change('a');
  file.writes.push(5, failure('ENOSPC'));
  change('b');
  assert.equal(file.content, select + requestOf('a'));
  assert.match(log[0], /^Short write while writing to the AOF file: \(nwritten=5, expected=11\)/);
  assert.equal(writer.problem?.code, 'ENOSPC');
  writer.flush(false);
  assert.equal(file.content, select + requestOf('a') + requestOf('b'));
});

test('a partial write that cannot be truncated is completed', () => {
  const { change, file, log, writer } = make('no');
  file.writes.push(5, failure('ENOSPC'));
  file.truncateFailure = failure('EIO');
  change('a');
  assert.match(log[1], /^Could not remove short write from the append-only file/);
  writer.flush(false);
  assert.equal(file.content, select + requestOf('a'));
  assert.equal(writer.fileBytes, file.content.length);
});

test('a failed background fsync is an error until one succeeds', () => {
  const { change, file, log, time, writer } = make('everysec');
  time.nowMs += 1000;
  change('a');
  file.synced(failure('EIO'));
  assert.equal(writer.problem?.code, 'EIO');
  assert.deepEqual(log, ['Fail to fsync the AOF file: Input/output error']);
  time.nowMs += 1000;
  change('b');
  file.synced();
  assert.equal(writer.problem, undefined);
});

test('everysec: setting the wall clock back does not stop fsyncs', () => {
  const { change, file, time } = make('everysec');
  time.nowMs += 1000;
  change('a');
  file.synced();
  time.setBackMs = 3_600_000;
  time.nowMs += 1000;
  change('b');
  assert.deepEqual(file.calls, ['write', 'begin datasync', 'write', 'begin datasync']);
});

test('data that a failed fsync may have lost counts as synced once a new base has it', () => {
  const { change, file, time, writer } = make('everysec');
  time.nowMs += 1000;
  change('a');
  file.synced(failure('EIO'));
  assert.deepEqual([writer.isSyncBroken, writer.isDoubtful, writer.syncedAt], [true, true, 0]);
  writer.recovered();
  assert.equal(writer.problem, undefined);
  time.nowMs += 1000;
  change('b');
  file.synced();
  assert.deepEqual([writer.isDoubtful, writer.syncedAt], [true, 0]);
  writer.hasBase();
  assert.equal(writer.isDoubtful, true, 'the base is older than the failure');
  writer.open(new TestFile(), 0);
  writer.hasBase();
  assert.deepEqual([writer.isDoubtful, writer.syncedAt], [false, writer.endAt]);
});

test('no-appendfsync-on-rewrite skips fsyncs while a snapshot is written', () => {
  for (const policy of ['always', 'everysec'] as const) {
    const { change, file, time } = make(policy, true);
    time.nowMs += 1000;
    change('a');
    assert.deepEqual(file.calls, ['write']);
  }
});

test('writes go to a new file once the previous one is on disk', () => {
  const { change, file, woken, writer } = make('everysec');
  change('a');
  const next = new TestFile();
  writer.open(next, 0);
  change('b');
  assert.deepEqual(file.calls, ['write', 'begin datasync']);
  assert.deepEqual([next.content, woken.length], ['', 0]);
  file.synced();
  assert.equal(file.calls.at(-1), 'close');
  assert.equal(woken.length, 1);
  writer.flush(false);
  assert.equal(next.content, requestOf('b'));
  assert.equal(writer.logBytes, file.content.length + next.content.length);
});

test('closing writes and syncs pending data', () => {
  const { change, file, writer } = make('everysec');
  change('a');
  writer.close();
  assert.deepEqual(file.calls, ['write', 'sync', 'close']);
  assert.equal(writer.isOpen, false);
});
