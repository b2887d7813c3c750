/** Destinations that hang, stay slow or hold a long history affect nothing but backups. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Failure, failure } from '../../../common/platform/failure.ts';
import type { Platform } from '../../../common/platform/platform.ts';
import type { Server } from '../../../server/server.ts';
import { changesName, snapshotName } from '../../../server/services/backup/names.ts';
import { findSources } from '../../../server/services/backup/source.ts';
import { accessOf } from '../../../server/services/backup/stores.ts';
import { SimBucket } from '../bucket.ts';
import { FaultyDisk } from '../platform/faulty-disk.ts';
import type { Inode } from '../platform/inode.ts';
import { SimMount } from '../platform/mount.ts';
import { digestOf, SimServer, startOnMachine } from '../testing.ts';

const common = [
  ...['--backup-s3-endpoint', 'http://127.0.0.1:1', '--backup-s3-access-key', 'k'],
  ...['--backup-s3-secret-key', 's', '--enable-debug-command', 'yes'],
  ...['--repl-diskless-sync-delay', '0'],
];
const never = Number.POSITIVE_INFINITY;

class Site extends SimServer {
  readonly bucket = new SimBucket(1);
  readonly mount = new SimMount('/backups');
  readonly #to: string;

  constructor(to: string, prepare?: (platform: Platform) => Platform) {
    super(1);
    this.#to = to;
    this.bucket.keysOnPage = 1000;
    this.boot(prepare);
  }

  boot(prepare = (platform: Platform) => platform): void {
    const args = ['--backup-to', this.#to, '--backup-name', 'one', '--backup-changes-every', '1'];
    this.start([...common, ...args], (platform) => prepare(this.#attach(platform)));
    assert(this.isReady());
  }

  #attach(platform: Platform): Platform {
    return { ...this.mount.attach(platform), web: this.bucket.web(platform.clock) };
  }

  delay(ms: number): void {
    this.bucket.delayMs = ms;
    this.mount.delayMs = ms;
  }

  info(field: string): string {
    return new RegExp(`^${field}:(.*)\r`, 'm').exec(String(this.ask('INFO')))?.[1] ?? '';
  }

  write(seconds: number): void {
    for (let i = 0; i < seconds; i++) {
      assert.equal(typeof this.ask('INCR', 'count'), 'number');
      this.advance(1000);
    }
  }

  awaitSnapshot(purpose: string, limitMs = 30_000): void {
    assert(
      this.world.runUntil(() => this.server?.snapshots.running === purpose, limitMs * 1000),
      purpose,
    );
  }

  /** Restores the backup in an empty directory, and returns how many milliseconds that took. */
  assertRestores(digest = digestOf(this)): number {
    const startMs = this.world.wallMs;
    this.machine.stop();
    this.start(
      [...common, '--dir', '/restored', '--restore-from', `${this.#to}/one`],
      (platform) => {
        platform.disk.mkdirNow('/restored');
        return this.#attach(platform);
      },
    );
    assert(this.isReady(), this.machine.lines.at(-1));
    assert.equal(digestOf(this), digest);
    return this.world.wallMs - startMs;
  }
}

for (const [to, slowMs] of [
  ['/backups', 500],
  ['s3://bucket', 2000],
] as const) {
  test(`while ${to} never answers, the server writes, saves, reports it and shuts down`, () => {
    const site = new Site(to);
    site.write(5);
    site.ask('BGBACKUP');
    site.awaitSnapshot('backup');
    site.delay(never);
    site.write(2);
    assert.equal(site.ask('BGSAVE'), 'Background saving started');
    site.write(65);
    assert.equal(site.info('backup_changes_status'), 'err');
    assert.match(site.info('backup_error'), /not respond/);
    site.send(['SHUTDOWN', 'SAVE']);
    site.advance(1000);
    assert(!site.machine.isRunning);
    assert.doesNotMatch(String(site.machine.disk.readDirectory('/')), /temp-/);
  });

  test(`uploads to ${to} keep up although each takes two seconds`, () => {
    const site = new Site(to);
    site.write(5);
    site.delay(slowMs);
    site.write(130);
    assert(Number(site.info('backup_changes_unsent_ms')) < 7000);
    assert.doesNotMatch(site.machine.lines.join('\n'), /no server had sent|restarted/);
    site.advance(7000);
    site.assertRestores();
  });
}

test('writes that outrun the upload are dropped at a limit, which is reported', () => {
  const site = new Site('/backups');
  site.write(3);
  site.delay(2000);
  const script =
    "redis.call('SET', 'long', string.rep('x', 1024):rep(8192)) redis.call('DEL', 'long')";
  for (let i = 0; i < 34; i++) {
    site.ask('EVAL', script, 0);
    site.advance(100);
  }
  site.delay(0);
  site.advance(130_000);
  assert.match(site.machine.lines.join('\n'), /too many changes are waiting/);
  assert.equal(site.info('backup_changes_status'), 'err');
  assert.match(site.info('backup_error'), /could not keep up/);
  site.advance(180_000);
  assert.equal(site.info('backup_health'), 'ok');
  site.assertRestores();
});

test('unsent changes count as memory in use, evict no key, and give way at the memory limit', () => {
  const site = new Site('/backups');
  const mebibyte = 1024 * 1024;
  site.write(3);
  site.ask('CONFIG', 'SET', 'maxmemory', '16mb', 'maxmemory-policy', 'allkeys-lru');
  site.delay(5000);
  for (let i = 0; i < 20; i++) {
    site.ask('EVAL', "redis.call('SET', 'long', string.rep('x', 1024):rep(1024))", 0);
    site.advance(100);
  }
  for (const field of ['mem_backup_buffers', 'mem_not_counted_for_evict', 'used_memory']) {
    assert(Number(site.info(field)) > 20 * mebibyte, field);
  }
  assert.equal(site.info('evicted_keys'), '0');
  assert.doesNotMatch(site.machine.lines.join('\n'), /too many changes are waiting/);
  const { host } = site.server!.platform;
  host.memoryChargedBytes = () => host.memoryLimitBytes() - 30 * mebibyte;
  site.advance(200);
  assert.match(site.machine.lines.join('\n'), /too many changes are waiting/);
  site.delay(0);
  site.advance(130_000);
  site.assertRestores();
});

test('a shutdown waits for a long upload to a destination that still responds', () => {
  const site = new Site('/backups');
  site.write(3);
  site.advance(3000);
  site.ask('INCR', 'count');
  const digest = digestOf(site);
  site.delay(7000);
  site.send(['SHUTDOWN', 'NOSAVE']);
  site.advance(1000);
  site.delay(0);
  site.advance(9000);
  site.assertRestores(digest);
});

test('the change log continues without a gap when a hung directory is back', () => {
  const site = new Site('/backups');
  site.write(3);
  site.delay(never);
  site.write(40);
  site.delay(0);
  site.advance(90_000);
  assert.equal(site.info('backup_health'), 'ok');
  site.assertRestores();
});

test('a directory that is slower than the first timeout still gets its changes', () => {
  const site = new Site('/backups');
  site.write(3);
  site.delay(35_000);
  site.write(1);
  site.advance(400_000);
  site.delay(0);
  site.assertRestores();
});

test('a backup gives way to a save and a full sync, and then completes', () => {
  const site = new Site('/backups');
  site.write(3);
  site.ask('CONFIG', 'SET', 'rdb-key-save-delay', 5_000_000);
  site.ask('BGBACKUP');
  site.awaitSnapshot('backup');
  site.ask('BGSAVE');
  site.awaitSnapshot('rdb', 500);
  site.awaitSnapshot('backup');
  startOnMachine(site, site.world.addMachine('replica'), [
    '--replicaof',
    site.machine.address,
    '6379',
  ]);
  site.awaitSnapshot('replicas', 3500);
  site.awaitSnapshot('backup');
  site.ask('BGSAVE');
  site.advance(6000);
  assert.equal(site.info('backup_request_status'), 'ok');
});

test('a server whose directory is read-only streams its snapshots', () => {
  const denied = { failure: failure('EACCES'), doneBytes: 0 };
  const site = new Site('/backups', (platform) => ({
    ...platform,
    disk: new FaultyDisk(platform.disk, (_call, path) =>
      path.includes('temp-') ? denied : undefined,
    ),
  }));
  site.ask('CONFIG', 'SET', 'rdbcompression', 'no');
  site.ask('SETRANGE', 'long', 1_000_000, 'x');
  site.delay(100);
  site.write(5);
  site.ask('BGBACKUP');
  site.advance(5000);
  assert.equal(site.info('backup_request_status'), 'ok');
  assert.match(site.machine.lines.join('\n'), /is streamed/);
  assert.equal(site.info('backup_last_verify_status'), 'ok');
  site.assertRestores();
});

for (const [check, freeBytes] of [
  ['loading', 1_000_000],
  ['its checksum', 40_000],
] as const) {
  test(`on a volume smaller than the data in memory, a snapshot is verified by ${check}`, () => {
    const site = new Site('/backups');
    const { disk } = site.machine;
    site.ask('SETRANGE', 'long', 2_000_000, 'x');
    site.advance(5000);
    site.delay(100);
    for (const isDamaged of [false, true]) {
      disk.quotaBytes = disk.usedBytes + freeBytes;
      site.ask('BGBACKUP');
      assert(site.world.runUntil(() => site.server?.backups.snapshotter.isVerifying === true, 9e6));
      const names = disk.readDirectory('/backups/one') as string[];
      const latest = `/backups/one/${names.sort().findLast((name) => name.endsWith('.rdb'))}`;
      if (isDamaged) (disk.open(latest, 'append') as Inode).write(9000, Uint8Array.of(7), 0, 1);
      const hasCopy = () => `${disk.readDirectory('/')}`.includes('temp-');
      assert.equal(site.world.runUntil(hasCopy, 1e6), check === 'loading');
      site.advance(1000);
      assert.equal(site.info('backup_last_verify_status'), isDamaged ? 'err' : 'ok');
    }
  });
}

test('a bucket that lists in another order is restored whole', () => {
  const site = new Site('s3://bucket');
  site.bucket.keysOnPage = 10;
  site.bucket.sortKeyOf = (key) => [...key].reverse().join('');
  site.write(150);
  site.ask('BGBACKUP');
  site.write(150);
  site.advance(3000);
  assert.equal(site.info('backup_health'), 'ok');
  site.assertRestores();
});

test('a restore does not wait for each change file, and logs its progress', () => {
  const site = new Site('s3://bucket');
  site.write(300);
  site.advance(3000);
  site.delay(1000);
  assert(site.assertRestores() < (site.bucket.files.size * 1000) / 15);
  assert.match(site.machine.lines.join('\n'), /Restoring one: \d+% of/);
});

test('after the first backup, the history is not listed again', () => {
  const site = new Site('s3://bucket');
  const { bucket } = site;
  const stream = 'aaaaaaaa';
  // The files have to belong to the server's own history, or it would never prune them.
  site.write(5);
  site.ask('SAVE');
  site.machine.stop();
  const record = [...bucket.files.keys()].find((name) => name.includes('.history')) ?? '';
  bucket.files.set(record.replace(/_[0-9a-f]{4}_/, '_aaaa_'), new Uint8Array(0));
  const startMs = Math.floor(site.world.wallMs) - 3 * 86_400_000;
  for (let number = 1; number <= 20_000; number++) {
    const atMs = startMs + number * 10_000;
    bucket.files.set(`one/${changesName({ atMs, stream, number })}`, new Uint8Array(0));
    if (number % 360 !== 1) continue;
    bucket.files.set(
      `one/${snapshotName({ atMs: atMs - 1, stream, number, keys: 0 })}`,
      new Uint8Array(0),
    );
  }
  site.boot();
  site.advance(30_000);
  const snapshots = [...bucket.files.keys()].filter((name) => name.endsWith('.rdb'));
  assert(snapshots.length >= 24 && snapshots.length < 30 && bucket.files.size > 20_000);
  bucket.listedKeys = 0;
  site.ask('BGBACKUP');
  site.write(70);
  assert.equal(site.info('backup_request_status'), 'ok');
  assert(bucket.listedKeys < 2000, `${bucket.listedKeys} names were listed`);

  // A restore lists several periods at once, and must get each file exactly once.
  const counts: number[] = [];
  findSources(
    site.platform as Platform,
    { destination: 's3://bucket/one', ...accessOf((site.server as Server).config) },
    (found) => {
      assert(!(found instanceof Failure));
      counts.push(found[0].files.filter((file) => file.stream === stream).length);
    },
  );
  site.advance(5000);
  assert.deepEqual(counts, [[...bucket.files.keys()].filter((key) => key.includes(stream)).length]);
});
