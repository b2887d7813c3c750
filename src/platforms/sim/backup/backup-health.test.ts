/** Tests BGBACKUP, and what a server reports when its backups fail. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { latin1Bytes } from '../../../common/base/bytes.ts';
import type { Platform } from '../../../common/platform/platform.ts';
import type { Server } from '../../../server/server.ts';
import { backupInfoFields } from '../../../server/services/backup/info.ts';
import { SimBucket } from '../bucket.ts';
import type { Machine } from '../machine.ts';
import { putFile, SimServer, startOnMachine } from '../testing.ts';

const toBucket = [
  ...['--backup-to', 's3://bucket', '--backup-s3-endpoint', 'http://127.0.0.1:1'],
  ...['--backup-s3-access-key', 'k', '--backup-s3-secret-key', 's'],
];
const named = [...toBucket, '--backup-name', 'one', '--backup-changes-every', '0'];
const continuous = [...named, '--backup-changes-every', '1'];

/** A primary and its backup bucket. Tests can add replicas. */
class Group {
  readonly bucket = new SimBucket(1);
  readonly primary = new SimServer(1);
  readonly #withWeb = (platform: Platform): Platform => ({
    ...platform,
    web: this.bucket.web(platform.clock),
  });

  constructor(...args: string[]) {
    this.bucket.keysOnPage = 1000;
    this.primary.start(['--hz', '2', '--repl-diskless-sync-delay', '0', ...args], this.#withWeb);
    assert(this.primary.isReady());
  }

  addReplica(...args: string[]): { machine: Machine; server: Server } {
    const { primary } = this;
    const machine = primary.world.addMachine('replica');
    const all = [...args, '--hz', '2', '--replicaof', primary.machine.address, '6379'];
    return { machine, server: startOnMachine(primary, machine, all, this.#withWeb) };
  }

  /** Writes every five seconds. */
  write(seconds: number): void {
    for (let i = 0; i < seconds; i += 5) {
      this.primary.ask('INCR', 'count');
      this.primary.advance(5000);
    }
  }

  /** An INFO field of the primary, without its `backup_` prefix. */
  field(name: string): string | undefined {
    const info = String(this.primary.ask('INFO', 'persistence'));
    return new RegExp(`^backup_${name}:(.*)\r$`, 'm').exec(info)?.[1];
  }

  get snapshots(): number {
    return [...this.bucket.files.keys()].filter((key) => key.endsWith('.rdb')).length;
  }
}

function fieldOf({ backups }: Server, name: string): string {
  return String(new Map(backupInfoFields(backups)).get(`backup_${name}`));
}

function logged({ lines }: Machine, text: string): number {
  return lines.filter((line) => line.includes(text)).length;
}

function assertNear(actual: string | undefined, expected: number, tolerance: number): void {
  assert(Math.abs(Number(actual) - expected) <= tolerance, `${actual} is not about ${expected}`);
}

test('an unreachable destination is logged, and the backup gets older until it is back', () => {
  const group = new Group(...continuous);
  const { machine } = group.primary;
  assert.deepEqual([group.field('health'), group.field('safe_time')], ['pending', '0']);
  group.write(20);
  group.primary.advance(400_000);
  assert.deepEqual([group.field('health'), group.field('safe_age_seconds')], ['ok', '0']);
  group.bucket.isUnreachable = true;
  group.write(30);
  assert.deepEqual([group.field('health'), group.field('changes_status')], ['err', 'err']);
  const why = 'Connection refused';
  assert.equal(group.field('error'), why);
  group.write(170);
  assert.equal(logged(machine, `Backup of changes failed: ${why}`), 1);
  assert.equal(logged(machine, 'Backups are stale'), 1);
  assertNear(group.field('safe_age_seconds'), 200, 2);
  assertNear(group.field('changes_unsent_ms'), 200_000, 2000);
  group.bucket.isUnreachable = false;
  group.write(90);
  assert.deepEqual([group.field('health'), group.field('error')], ['ok', '']);
  assert.equal(logged(machine, 'Backup of changes resumed'), 1);
  assert.equal(logged(machine, 'Backups are up to date again'), 1);
});

test('a replica that has lost its primary reports it, and the age of its data', () => {
  for (const args of [named, continuous]) {
    const group = new Group();
    const { machine, server } = group.addReplica(...args, '--backup-schedule', '2m');
    group.write(20);
    assert.equal(fieldOf(server, 'health'), 'ok');
    group.primary.machine.crash();
    group.primary.advance(300_000);
    assert.equal(fieldOf(server, 'health'), 'err');
    assert.equal(fieldOf(server, 'error'), 'the replica has no link to its primary');
    assert.equal(fieldOf(server, 'last_status'), 'err');
    assertNear(fieldOf(server, 'safe_age_seconds'), 310, 10);
    assert.equal(logged(machine, 'the scheduled snapshot is postponed'), 1);
    assert.match(server.backups.requestSnapshot() ?? '', /no link to its primary/);
    if (args === named) continue;
    assert.equal(fieldOf(server, 'changes_status'), 'err');
    assertNear(fieldOf(server, 'changes_unsent_ms'), 305_000, 6000);
  }
});

test('the backups of an idle replica are not stale', () => {
  const group = new Group();
  const { server } = group.addReplica(...continuous);
  group.write(10);
  group.primary.advance(500_000);
  assert.deepEqual([fieldOf(server, 'health'), fieldOf(server, 'changes_unsent_ms')], ['ok', '0']);
  assertNear(fieldOf(server, 'safe_age_seconds'), 5, 6);
});

test('a primary notices that the replica it relies on stores nothing', () => {
  const schedules = [
    { args: continuous, seconds: 300 },
    { args: [...named, '--backup-schedule', '1m'], seconds: 1100 },
  ];
  for (const { args, seconds } of schedules) {
    const group = new Group(...args);
    const { server } = group.addReplica(...args);
    group.write(seconds);
    assert.deepEqual([group.field('role'), group.field('health')], ['delegated', 'ok']);
    assert.equal(logged(group.primary.machine, 'Backups are stale'), 0);
    assert.equal(fieldOf(server, 'role'), 'active');
    assert.match(String(group.primary.ask('BGBACKUP')), /^-ERR Another server makes these/);
    group.bucket.isFull = true;
    group.write(seconds);
    assert.equal(group.field('health'), 'err');
    assertNear(group.field('safe_age_seconds'), seconds + 30, 35);
  }
});

test('a primary does not judge backups that its replica stores under another name', () => {
  const group = new Group(...toBucket);
  group.addReplica(...named);
  group.write(20);
  const fields = ['health', 'safe_age_seconds'].map((name) => group.field(name));
  assert.deepEqual(fields, ['unknown', '-1']);
});

test('a snapshot that cannot be read back is uploaded once, and old ones are pruned', () => {
  for (const [storageClass, status] of [
    ['STANDARD', 'err'],
    ['DEEP_ARCHIVE', 'skipped'],
  ]) {
    const keepOne = ['hourly', 'daily', 'monthly'].flatMap((one) => [`--backup-keep-${one}`, '0']);
    const group = new Group(...named, ...keepOne, '--backup-s3-storage-class', storageClass);
    const hasRecord = (): boolean => [...group.bucket.files.keys()].join().includes('.history');
    group.bucket.isArchive = true;
    assert(group.primary.world.runUntil(hasRecord, 10_000_000));
    const [, writer] =
      /\.history_\w+?_\d{13}_(\w{4})_/.exec([...group.bucket.files.keys()].join()) ?? [];
    const old = `one/2001-01-01T00-00-00.000Z-${writer}0000-0-0.rdb`;
    group.bucket.files.set(old, new Uint8Array(1));
    group.primary.advance(120_000);
    assert.equal(logged(group.primary.machine, 'Backup started'), 1);
    assert.deepEqual([group.snapshots, group.bucket.files.has(old)], [1, false]);
    const fields = ['last_status', 'last_verify_status', 'last_verified_time'];
    assert.deepEqual(
      fields.map((name) => group.field(name)),
      ['ok', status, '0'],
    );
    assert.equal(logged(group.primary.machine, 'could not be verified'), status === 'err' ? 1 : 0);
  }
});

test('BGBACKUP stores one more snapshot, and reports its result', () => {
  assert.match(String(new Group().primary.ask('BGBACKUP')), /^-ERR Backups are not enabled/);
  for (const args of [named, continuous]) {
    const group = new Group(...args);
    group.write(10);
    const request = (): string | undefined => {
      assert.equal(group.primary.ask('BGBACKUP'), 'Background backup scheduled');
      assert.equal(group.field('request_status'), 'pending');
      for (let i = 0; i < 30 && group.field('request_status') === 'pending'; i++) group.write(5);
      return group.field('request_status');
    };
    assert.deepEqual([request(), group.snapshots], ['ok', 2]);
    group.bucket.isFull = true;
    assert.deepEqual([request(), group.snapshots], ['err', 2]);
    assert.match(group.field('error') ?? '', /XMinioStorageFull/);
    group.bucket.isFull = false;
    assert.deepEqual([request(), group.snapshots], ['ok', 3]);
    group.write(60);
    assert.deepEqual([group.field('health'), group.snapshots], ['ok', 3]);
  }
});

test('the default name survives a change of the host name', () => {
  const server = new SimServer(1);
  const startAs = (hostname: string, savedName?: string): unknown => {
    server.start(['--backup-to', '/backups'], (platform) => {
      platform.disk.mkdirNow('/backups');
      Object.assign(platform.host, { hostname });
      const path = `${platform.host.currentDirectory()}/backup-name-6379.txt`;
      if (savedName !== undefined) putFile(platform, path, latin1Bytes(savedName));
      return undefined;
    });
    assert(server.isReady());
    server.advance(5000);
    const names = server.platform?.disk.readDirectoryNow('/backups');
    server.machine.stop();
    return Array.isArray(names) ? names.toSorted() : names;
  };
  assert.deepEqual(startAs('a'), ['a-6379']);
  assert.deepEqual(startAs('b'), ['a-6379']);
  assert.deepEqual(startAs('c', '\xef\xbb\xbfmine\r\n'), ['a-6379', 'mine']);
  assert.deepEqual(startAs('d', '../elsewhere'), ['a-6379', 'd-6379', 'mine']);
  assert.equal(logged(server.machine, 'does not contain a valid backup name'), 1);
});
