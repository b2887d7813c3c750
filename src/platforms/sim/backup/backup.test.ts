/**
 * Backups of a complete server. After a machine is lost, its backup is restored on another and
 * compared with the data at that second.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { latin1, latin1Bytes } from '../../../common/base/bytes.ts';
import { repetitions } from '../../../common/base/extent.conformance.ts';
import { Prng } from '../../../common/base/prng.ts';
import { Failure } from '../../../common/platform/failure.ts';
import { backupFiles, lastSecond, spansOf } from '../../../server/services/backup/catalog.ts';
import {
  changeAt,
  findChanges,
  type Matcher,
} from '../../../server/services/backup/change-search.ts';
import type { BackupFile } from '../../../server/services/backup/names.ts';
import { Restore } from '../../../server/services/backup/restore.ts';
import { findSources, secondText } from '../../../server/services/backup/source.ts';
import { SimBucket } from '../bucket.ts';
import { digestOf, putFile, SimServer, someUnit } from '../testing.ts';

const debug = ['--enable-debug-command', 'yes'];
const on = [
  ...debug,
  '--backup-to',
  '/backups',
  '--backup-name',
  'one',
  '--backup-changes-every',
  '0',
];

function prepareDirectory(platform: Parameters<typeof putFile>[0]): undefined {
  platform.disk.mkdirNow('/backups');
  platform.disk.syncDirectoryNow('/');
}

/** Returns the files in the server's backup directory. */
function stored(server: SimServer): BackupFile[] {
  const names = server.platform?.disk.readDirectoryNow('/backups/one');
  assert(Array.isArray(names));
  return backupFiles(names.map((name: string) => ({ name, sizeBytes: 0 })));
}

function snapshotsOf(server: SimServer): number {
  return stored(server).filter(({ is }) => is === 'snapshot').length;
}

/** Restores on another machine that has only a copy of the backups. */
function restored(from: SimServer, to: string, ...args: string[]): SimServer {
  const server = new SimServer(1);
  const files = stored(from).map(({ name }) => `/backups/one/${name}`);
  const contents = files.map((path) => from.content(path));
  server.start(
    [...debug, '--restore-from', '/backups', '--restore-to', to, ...args],
    (platform) => {
      prepareDirectory(platform);
      for (const [i, path] of files.entries()) putFile(platform, path, contents[i]);
      return undefined;
    },
  );
  return server;
}

test('snapshots are taken at start, on schedule, and once for all missed times', () => {
  const server = new SimServer(1);
  server.start([...on, '--backup-schedule', '5m'], prepareDirectory);
  assert(server.isReady());
  server.ask('SET', 'a', '1');
  server.advance(5000);
  assert.equal(snapshotsOf(server), 1);
  server.advance(290_000);
  assert.equal(snapshotsOf(server), 1);
  server.advance(10_000);
  assert.equal(snapshotsOf(server), 2, server.machine.lines.join('\n'));
  server.machine.stop();
  for (let i = 0; i < 3; i++) server.advance(500_000);
  server.start([...on, '--backup-schedule', '5m']);
  assert(server.isReady());
  server.advance(60_000);
  assert.equal(snapshotsOf(server), 3);
  assert.match(String(server.ask('INFO', 'persistence')), /backup_last_status:ok\r\n/);
});

test('a server starts from a backup, with and without an AOF, and persists the data', () => {
  const server = new SimServer(2);
  server.start(on, prepareDirectory);
  assert(server.isReady());
  server.ask('SET', 'a', '1');
  const digest = digestOf(server);
  server.ask('CONFIG', 'SET', 'backup-schedule', '10s');
  server.advance(12_000);
  for (const appendonly of ['yes', 'no']) {
    const other = restored(server, '', '--appendonly', appendonly);
    assert(other.isReady());
    assert.equal(digestOf(other), digest, `appendonly ${appendonly}`);
    other.machine.crash();
    other.start([...debug, '--appendonly', appendonly]);
    assert(other.isReady());
    assert.equal(digestOf(other), digest, `appendonly ${appendonly}, second start`);
    other.machine.stop();
    other.start([...debug, '--appendonly', appendonly, '--restore-from', '/backups']);
    assert(!other.isReady(), 'data that are there are not replaced');
  }
});

test('every second that the backup covers can be restored, whenever the machine is lost', () => {
  for (let seed = 1; seed <= repetitions(4); seed++) {
    const random = new Prng(seed);
    const server = new SimServer(seed);
    const args = [...on, '--backup-changes-every', '2', '--backup-schedule', '20s'];
    server.start(args, prepareDirectory);
    assert(server.isReady());
    /** Digest of the data set at the end of each second. */
    const digests = new Map<number, string>();
    const nowSeconds = (): number => Math.floor((server.platform?.clock.nowMs() ?? 0) / 1000);
    const units = 60 + random.below(40);
    for (let i = 0; i < units; i++) {
      const unit = someUnit(random);
      server.send(...unit);
      server.answers(unit.length);
      const digest = digestOf(server);
      const second = nowSeconds();
      digests.set(second, digest);
      server.advance(random.below(1500));
      for (let later = second + 1; later <= nowSeconds(); later++) digests.set(later, digest);
      if (random.chance(0.02)) {
        server.machine.crash();
        server.start(args);
        assert(server.isReady());
        // The uploads resume when the former run has not answered.
        const [from, digest] = [nowSeconds(), digestOf(server)];
        server.advance(7000);
        for (let later = from; later <= nowSeconds(); later++) digests.set(later, digest);
      }
    }
    const crashSecond = nowSeconds();
    server.machine.crash();
    server.platform = server.machine.boot();
    const spans = spansOf(stored(server));
    const ends = spans.map((span) => lastSecond(span) ?? 0);
    assert(Math.max(...ends) >= crashSecond - 4, `seed ${seed}: the end is there`);
    for (let i = 0; i < 8; i++) {
      const span = spans[random.below(spans.length)];
      const first = Math.floor(span.snapshot.atMs / 1000);
      const second = first + random.below((lastSecond(span) ?? first) - first + 1);
      const other = restored(server, secondText(second));
      assert(other.isReady(), `seed ${seed}, second ${second}`);
      assert.equal(digestOf(other), digests.get(second), `seed ${seed}, second ${second}`);
    }
  }
});

test('the last FLUSHALL is found, even if there are later snapshots', () => {
  const server = new SimServer(1);
  server.start(
    [...on, '--backup-changes-every', '1', '--backup-schedule', '10s'],
    prepareDirectory,
  );
  assert(server.isReady());
  server.advance(3000);
  server.ask('SET', 'a', '1');
  server.ask('FLUSHALL');
  server.ask('SET', 'a', '2');
  server.advance(15_000);
  server.ask('SET', 'b', '3');
  const digest = digestOf(server);
  server.ask('FLUSHALL');
  server.ask('SET', 'c', '4');
  server.advance(45_000);
  assert(snapshotsOf(server) >= 5);
  const { platform } = server;
  assert(platform !== undefined);
  const outcomes: (Failure | object)[] = [];
  findSources(platform, { destination: '/backups' }, (sources) => {
    assert(!(sources instanceof Failure));
    const [source] = sources;
    const matcher: Matcher = (file, command) =>
      command.name === 'flushall' ? changeAt(file, command) : undefined;
    findChanges(source, { newMatcher: () => matcher, count: 3 }, (found) => {
      assert(!(found instanceof Failure));
      assert.equal(found.length, 2);
      platform.disk.mkdirNow('/found');
      const restore = new Restore(platform.disk, { ...source, plan: found[1].plan });
      restore.toLog('/found/appendonlydir', 'appendonly.aof', (result) => outcomes.push(result));
    });
  });
  server.advance(10_000);
  assert(outcomes.length === 1 && !(outcomes[0] instanceof Failure));
  server.machine.stop();
  server.start([...debug, '--dir', '/found', '--appendonly', 'yes']);
  assert(server.isReady());
  assert.equal(digestOf(server), digest);
});

const s3 = ['--backup-s3-endpoint', 'http://127.0.0.1:1', '--backup-s3-access-key', 'k'];
const toBucket = [...debug, ...s3, '--backup-s3-secret-key', 's', '--backup-name', 'one'];

/** Starts the server with access to the bucket. */
function startWith(server: SimServer, bucket: SimBucket, ...args: string[]): void {
  server.start([...toBucket, ...args], (platform) => ({
    ...platform,
    web: bucket.web(platform.clock),
  }));
  assert(server.isReady(), server.machine.lines.slice(-3).join('\n'));
}

test('a failing, slow bucket with a skewed clock still receives the whole backup', () => {
  for (let seed = 1; seed <= repetitions(3); seed++) {
    const random = new Prng(seed);
    const bucket = new SimBucket(seed);
    bucket.faults = 0.15;
    bucket.skewMs = seed === 2 ? 3_600_000 : 0;
    const server = new SimServer(seed);
    const args = ['--backup-to', 's3://bucket', '--backup-changes-every', '1'];
    startWith(server, bucket, ...args, '--backup-schedule', '30s');
    // Incompressible data that is larger than one upload part.
    const long = latin1(new Prng(seed).bytes(6_000_000), 0, 6_000_000);
    if (seed === 1) server.ask('SET', 'long', latin1Bytes(long));
    for (let i = 0; i < 40; i++) {
      const unit = someUnit(random);
      server.send(...unit);
      server.answers(unit.length);
      server.advance(random.below(2000));
    }
    const digest = digestOf(server);
    server.advance(60_000);
    assert.match(String(server.ask('INFO', 'persistence')), /changes_unsent_bytes:0\r\n/);
    server.machine.crash();
    const other = new SimServer(1);
    startWith(other, bucket, '--restore-from', 's3://bucket');
    assert.equal(digestOf(other), digest, `seed ${seed}`);
    bucket.faults = 0;
    // The server returns without data, so the upload is that of another history.
    server.machine.clockSkewMs = 25 * 3_600_000;
    bucket.skewMs += server.machine.clockSkewMs;
    startWith(server, bucket, ...args);
    server.advance(20_000);
    assert.equal(bucket.uploads.size, 0, 'parts of an upload that was cut off are removed');
  }
});

test('a bucket that denies access is reported, and the server continues', () => {
  const bucket = new SimBucket(1);
  bucket.token = 'another';
  const server = new SimServer(1);
  startWith(server, bucket, '--backup-to', 's3://bucket');
  server.advance(10_000);
  assert.match(String(server.ask('INFO', 'persistence')), /backup_last_status:err\r\n/);
  assert(server.machine.lines.some((line) => line.includes('Backup failed: S3 says ExpiredToken')));
  server.ask('CONFIG', 'SET', 'backup-s3-session-token', 'another');
  server.advance(60_000);
  assert.match(String(server.ask('INFO', 'persistence')), /backup_last_status:ok\r\n/);
});

test('a bucket that cannot be listed is not treated as empty', () => {
  const bucket = new SimBucket(1);
  const server = new SimServer(1);
  startWith(server, bucket, '--backup-to', 's3://bucket');
  server.advance(10_000);
  const body = latin1Bytes('<Error><Code>AccessDenied</Code><Message>no</Message></Error>');
  const other = new SimServer(2);
  other.start([...toBucket, '--restore-from', 's3://bucket'], (platform) => {
    const web = bucket.web(platform.clock);
    const request: typeof web.request = (asked, done) => {
      if (!asked.url.includes('prefix=one')) web.request(asked, done);
      else platform.clock.soon(() => done({ status: 403, headers: {}, body }));
    };
    return { ...platform, web: { ...web, request } };
  });
  other.advance(10_000);
  assert.match(other.machine.lines.join('\n'), /Can't restore the backup: S3 says AccessDenied/);
});

test('changes are kept for about a minute once they are in the store', () => {
  const bucket = new SimBucket(4);
  const server = new SimServer(4);
  startWith(server, bucket, '--backup-to', 's3://bucket', '--backup-changes-every', '1');
  const bytesOfSet = 107;
  const setsPerSecond = 20;
  let most = 0;
  for (let second = 0; second < 300; second++) {
    for (let i = 0; i < setsPerSecond; i++) {
      server.ask('SET', `key:${String(i).padStart(12, '0')}`, 'x'.repeat(64));
    }
    server.advance(1000);
    const info = String(server.ask('INFO', 'persistence'));
    most = Math.max(most, Number(/backup_changes_kept_bytes:(\d+)\r/.exec(info)?.[1]));
  }
  const seconds = most / (bytesOfSet * setsPerSecond);
  assert(seconds > 50 && seconds < 90, `the changes of ${seconds} seconds`);
});

test('a full destination is reported, and used again once it has space', () => {
  const bucket = new SimBucket(2);
  const server = new SimServer(2);
  startWith(server, bucket, '--backup-to', 's3://bucket', '--backup-changes-every', '1');
  server.ask('SET', 'a', '1');
  server.advance(20_000);
  const info = (): string => String(server.ask('INFO', 'persistence'));
  assert.match(info(), /backup_changes_status:ok\r/);
  bucket.isFull = true;
  const had = bucket.files.size;
  server.ask('CONFIG', 'SET', 'backup-schedule', '30s');
  for (let i = 0; i < 100; i++) {
    assert.equal(server.ask('SET', 'count', i), 'OK');
    server.advance(1000);
  }
  assert.match(info(), /backup_last_status:err\r/);
  assert.match(info(), /backup_changes_status:err\r/);
  assert.equal(bucket.files.size, had);
  bucket.isFull = false;
  const digest = digestOf(server);
  const isStored = (): boolean =>
    /backup_last_status:ok\r/.test(info()) && /unsent_bytes:0\r/.test(info());
  for (let i = 0; i < 150 && !isStored(); i++) server.advance(10_000);
  assert.match(info(), /backup_last_status:ok\r/);
  assert.match(info(), /backup_changes_unsent_bytes:0\r/);
  assert.equal(bucket.uploads.size, 0);
  const other = new SimServer(1);
  startWith(other, bucket, '--restore-from', 's3://bucket');
  assert.equal(digestOf(other), digest);
});

test('a backup damaged in the store is detected, removed and replaced', () => {
  const bucket = new SimBucket(1);
  const server = new SimServer(1);
  startWith(server, bucket, '--backup-to', 's3://bucket');
  server.world.runUntil(() => [...bucket.files.keys()].join().includes('.history'), 9_000_000);
  bucket.damages = 1;
  const snapshots = (): string[] => [...bucket.files.keys()].filter((key) => key.endsWith('.rdb'));
  server.advance(3000);
  assert.equal(snapshots().length, 0);
  const reported = server.machine.lines.some((line) => line.includes("it can't be read back"));
  assert(reported, server.machine.lines.at(-1));
  server.advance(10_000);
  assert.equal(snapshots().length, 1);
  assert.match(String(server.ask('INFO', 'persistence')), /backup_last_verified_time:[1-9]/);
});

test('setting the clock back starts a new change log, and later seconds restore correctly', () => {
  const server = new SimServer(3);
  server.start([...on, '--backup-changes-every', '1'], prepareDirectory);
  assert(server.isReady());
  server.ask('SET', 'a', '1');
  server.advance(20_000);
  server.ask('SET', 'a', 'before');
  server.advance(2000);
  server.machine.clockSkewMs = -10_000;
  server.ask('SET', 'a', '2');
  server.advance(3000);
  server.ask('SET', 'a', '3');
  const digest = digestOf(server);
  const second = Math.floor((server.platform?.clock.nowMs() ?? 0) / 1000);
  server.advance(1000);
  server.ask('SET', 'a', '4');
  server.advance(5000);
  assert(server.machine.lines.some((line) => line.includes('the clock was set back')));
  const other = restored(server, secondText(second));
  assert(other.isReady());
  assert.equal(digestOf(other), digest);
});

test('the old destination gets all changes up to the moment it is replaced', () => {
  const server = new SimServer(1);
  const args = [...on, '--backup-changes-every', '30', '--enable-protected-configs', 'yes'];
  server.start(args, prepareDirectory);
  assert(server.isReady());
  server.advance(5000);
  server.ask('SET', 'last', 'write');
  server.advance(2000);
  server.ask('CONFIG', 'SET', 'backup-to', '');
  server.advance(1000);
  const other = restored(server, '');
  assert(other.isReady());
  assert.equal(other.ask('GET', 'last'), 'write');
});
