/** A server's work does not grow with the history of its backup, which stays restorable. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { extent } from '../../../common/base/extent.conformance.ts';
import { type Done, Failure } from '../../../common/platform/failure.ts';
import type { Platform } from '../../../common/platform/platform.ts';
import type { Server } from '../../../server/server.ts';
import { backupFiles, recoveryPointMs } from '../../../server/services/backup/catalog.ts';
import { archivedName } from '../../../server/services/backup/directory/archive.ts';
import { brokenChains } from '../../../server/services/backup/gaps.ts';
import {
  originPath,
  writeOriginFile,
} from '../../../server/services/backup/history/origin-file.ts';
import { unrecorded } from '../../../server/services/backup/history/records.ts';
import { listAll } from '../../../server/services/backup/listing.ts';
import { changesName, snapshotName } from '../../../server/services/backup/names.ts';
import { planFor, secondText } from '../../../server/services/backup/source.ts';
import type { BackupStore, StoredFile } from '../../../server/services/backup/store.ts';
import { accessOf, openStore } from '../../../server/services/backup/stores.ts';
import { SimBucket } from '../bucket.ts';
import { SimMount } from '../platform/mount.ts';
import { SimServer } from '../testing.ts';

const hourMs = 3_600_000;
const common = [
  ...['--backup-s3-endpoint', 'http://127.0.0.1:1', '--backup-s3-access-key', 'k'],
  ...['--backup-s3-secret-key', 's', '--hz', '1'],
];

class Site extends SimServer {
  readonly bucket = new SimBucket(1);
  readonly mount = new SimMount('/backups');
  /** The stream of the files that `addHistory` stores. They have no record. */
  readonly stream = '5f0caaaa';
  readonly #to: string;
  #unguarded: Platform | undefined;

  constructor(to: string) {
    super(1);
    this.#to = to;
    this.bucket.keysOnPage = 1000;
    this.restart([]);
    this.disk.mkdirNow('/backups/one');
    this.ask('SET', 'count', 0);
    this.ask('SAVE');
    writeOriginFile(this.disk, originPath('.'), { origin: unrecorded, tokens: [] });
  }

  get disk(): Platform['disk'] {
    return (this.#unguarded as Platform).disk;
  }

  get store(): BackupStore {
    return openStore(this.platform as Platform, this.#to, accessOf((this.server as Server).config));
  }

  restart(args: readonly string[]): void {
    if (this.#unguarded !== undefined) this.machine.stop();
    this.start([...common, ...args], (platform) => {
      this.#unguarded = platform;
      return { ...this.mount.attach(platform), web: this.bucket.web(platform.clock) };
    });
    assert(this.isReady(), this.machine.lines.at(-1));
  }

  /** Restarts the server, which makes a backup. */
  backUp(keepDays = 31): void {
    this.restart([
      ...['--backup-to', this.#to, '--backup-name', 'one', '--backup-changes-every', '1'],
      ...['--backup-changes-keep-days', String(keepDays)],
    ]);
    this.advance(150_000);
    assert.doesNotMatch(this.machine.lines.join('\n'), /could not be|failed/);
  }

  add(name: string): void {
    if (this.#to === '/backups') this.disk.replaceTextNow(`/backups/one/${name}`, '');
    else this.bucket.files.set(`one/${name}`, new Uint8Array(0));
  }

  /** Stores files without an archive or index, with hourly snapshots. Returns the change files. */
  addHistory(hours: number, filesPerHour: number): string[] {
    const { stream } = this;
    const startMs = Math.floor(this.world.wallMs) - hours * hourMs - 200_000;
    return Array.from({ length: hours * filesPerHour }, (_, i) => {
      const file = { atMs: startMs + (i * hourMs) / filesPerHour, stream, number: i + 1 };
      const name = changesName({ ...file, atMs: file.atMs + 1 });
      if (i % filesPerHour === 0) this.add(snapshotName({ ...file, keys: 1 }));
      this.add(name);
      return name;
    });
  }

  /** Returns the names of that history's files, as a restore finds them. */
  history(suffix = '.aof'): string[] {
    const files = this.call<readonly StoredFile[]>((done) =>
      listAll({ store: this.store, directory: 'one' }, done),
    );
    assert.deepEqual(brokenChains(backupFiles(files)), []);
    return files
      .map(({ name }) => name)
      .filter((name) => name.includes(this.stream) && name.endsWith(suffix));
  }

  call<Result>(start: (done: Done<Result>) => void): Result {
    const results: (Result | Failure)[] = [];
    start((result) => results.push(result));
    assert(this.world.runUntil(() => results.length > 0, 600_000_000));
    const [result] = results;
    assert(!(result instanceof Failure));
    return result;
  }

  namesListedBy(work: () => void): number {
    this.bucket.listedKeys = 0;
    this.mount.listedNames = 0;
    work();
    return this.bucket.listedKeys + this.mount.listedNames;
  }

  namesIn(path: string): readonly string[] {
    const names = this.disk.readDirectoryNow(`/backups/one${path}`);
    assert(!(names instanceof Failure));
    return names;
  }
}

for (const to of ['/backups', 's3://bucket']) {
  test(`a backup to ${to} lists about as many names with a long history as with a short one`, () => {
    const [short, long] = [24, extent(72, 168)].map((hours) => {
      const site = new Site(to);
      const history = site.addHistory(hours, 50);
      site.backUp();
      const first = site.namesListedBy(() => site.backUp());
      const next = site.namesListedBy(() => {
        site.ask('BGBACKUP');
        site.advance(150_000);
      });
      assert.match(String(site.ask('INFO')), /backup_request_status:ok/);
      assert.deepEqual(site.history(), history);
      return { first, next };
    });
    // Each further day adds one snapshot.
    assert(
      long.first < 1.2 * short.first && long.next < 1.2 * short.next,
      JSON.stringify({ short, long }),
    );
  });

  test(`old files in ${to} still expire, even one that arrived late`, () => {
    const site = new Site(to);
    const history = site.addHistory(120, 4);
    site.backUp();
    const [, second] = backupFiles(history.map((name) => ({ name, sizeBytes: 0 })));
    const late = snapshotName({ ...second, atMs: second.atMs - 1, keys: 1 });
    site.add(late);
    assert(site.history('.rdb').includes(late));
    site.backUp(1);
    site.backUp(1);
    const kept = site.history();
    assert(kept.length >= 23 * 4 && kept.length <= 48 * 4);
    assert.deepEqual(kept, history.slice(-kept.length));
    assert(!site.history('.rdb').includes(late));
    if (to === '/backups') assert.equal(site.namesIn('/changes')[0], kept[0].slice(0, 10));
  });
}

test('a damaged or incomplete index hides no snapshot from pruning', () => {
  const site = new Site('s3://bucket');
  site.addHistory(24, 4);
  site.backUp();
  const entries = () => [...site.bucket.files.keys()].filter((key) => key.includes('.index/'));
  const old = entries().sort().slice(0, 10);
  assert.equal(old.length, 10);
  site.bucket.files.delete(old[3]);
  for (const name of ['junk', old[5].split('/')[2].split('_').reverse().join('_')])
    site.add(`.index/${name}`);
  site.backUp();
  assert.deepEqual(entries().sort().slice(0, 10), old);
  assert(!site.bucket.files.has('one/.index/junk'));
});

test('a listing has each change file once while the files move, or if one is in both places', () => {
  const site = new Site('/backups');
  const history = site.addHistory(3, 300);
  const archiving = { beforeMs: Math.floor(site.world.wallMs) - hourMs, expiredMs: 0 };
  let isMoving = true;
  site.store.archive?.('one', archiving, (failed) => {
    assert.ifError(failed);
    isMoving = false;
  });
  let listings = 0;
  for (; isMoving; listings++) assert.deepEqual(site.history(), history);
  assert(listings > 1 && !site.namesIn('').includes(history[0]));
  site.add(history[0]);
  assert.deepEqual(site.history(), history);
  site.call((done) => site.store.remove('one', { name: history[0], sizeBytes: 0 }, done));
  assert(!site.namesIn('').includes(history[0]));
  const hour = history[0].slice(0, 13).replace('T', '/');
  assert(!site.namesIn(`/changes/${hour}`).includes(history[0]));
});

test('a directory that was copied to a bucket is read with its archive', () => {
  const site = new Site('s3://bucket');
  const history = site.addHistory(2, 4);
  for (const name of history.slice(0, 4))
    site.bucket.files.set(`one/${archivedName(name)}`, new Uint8Array([7]));
  for (const name of history.slice(0, 3)) site.bucket.files.delete(`one/${name}`);
  assert.deepEqual(site.history(), history);
  const { store } = site;
  site.call<readonly StoredFile[]>((done) => listAll({ store, directory: 'one' }, done));
  const part = { at: 0, bytesMax: 1 };
  assert.equal(site.call<Uint8Array>((done) => store.readAt('one', history[0], part, done))[0], 7);
});

test('archived changes are restored, and the latest data needs none of them', () => {
  const site = new Site('/backups');
  site.backUp();
  const seconds = [1, 2, 3].map((count) => {
    site.ask('SET', 'count', count);
    const second = Math.floor(site.world.wallMs / 1000) + 1;
    site.advance(35 * 60_000);
    site.ask('BGBACKUP');
    site.advance(5000);
    return second;
  });
  const recent = backupFiles(site.namesIn('').map((name) => ({ name, sizeBytes: 1 })));
  const latest = planFor(recent, undefined);
  assert(!(latest instanceof Failure) && recoveryPointMs(latest) > site.world.wallMs - 10_000);
  assert.deepEqual(brokenChains(recent), []);
  assert(planFor(recent, seconds[0]) instanceof Failure);
  for (const [i, second] of seconds.entries()) {
    site.disk.mkdirNow(`/${i}`);
    const from = ['--restore-from', '/backups/one', '--restore-to', secondText(second)];
    site.restart(['--dir', `/${i}`, ...from]);
    assert.equal(site.ask('GET', 'count'), String(i + 1));
  }
});
