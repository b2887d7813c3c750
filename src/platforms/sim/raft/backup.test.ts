/** Backups and ordinary replicas of a Raft group, and groups that start from existing data. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { latin1 } from '../../../common/base/bytes.ts';
import { repetitions } from '../../../common/base/extent.conformance.ts';
import { Prng } from '../../../common/base/prng.ts';
import type { Platform } from '../../../common/platform/platform.ts';
import type { Server } from '../../../server/server.ts';
import { backupFiles, planRestore } from '../../../server/services/backup/catalog.ts';
import { secondText } from '../../../server/services/backup/source.ts';
import { start } from '../../../server/startup.ts';
import { listedIds } from '../backup/testing.ts';
import { SimBucket } from '../bucket.ts';
import { SimServer } from '../testing.ts';
import { Group } from './group.ts';
import { RaftMember } from './member.ts';
import { digestOn, infoOf, Outsider } from './outsider.ts';

const s3 = [
  ...['--backup-s3-endpoint', 'http://127.0.0.1:1', '--backup-s3-access-key', 'k'],
  ...['--backup-s3-secret-key', 's', '--repl-diskless-sync-delay', '0'],
];
const everyTwoSeconds = ['--backup-changes-every', '2'];
const backingUp = [...s3, '--backup-to', 's3://bucket', ...everyTwoSeconds];
const library = '#!lua name=lib\nredis.register_function("f", function() return 7 end)';

function withWeb(bucket: SimBucket): (platform: Platform) => Platform {
  return (platform) => ({ ...platform, web: bucket.web(platform.clock) });
}

function groupOn(bucket: SimBucket, seed: number, args: readonly string[], waits = true): Group {
  class Member extends RaftMember {
    protected override launch(platform: Platform, started: (server: Server) => void): void {
      super.launch(withWeb(bucket)(platform), started);
    }
  }
  const group = new Group(seed, { starts: false });
  // Each group lives after those with lower seeds.
  group.advance(100_000 * (seed - 1));
  const names = group.members.map(({ name }) => name);
  for (const [i, { machine }] of group.members.entries()) {
    group.members[i] = new Member(machine, names, args);
    group.members[i].boot();
  }
  if (waits) group.settle();
  return group;
}

/** Writes once a second, and remembers the data set at the end of each second. */
class Writer {
  readonly digests = new Map<number, string>();
  readonly #group: Group;

  constructor(group: Group) {
    this.#group = group;
  }

  run(seconds: number): void {
    const group = this.#group;
    for (let i = 0; i < seconds; i++) {
      const { leader } = group;
      const { clock } = (leader.server as Server).platform;
      group.advance(1300 - (Math.floor(clock.nowMs()) % 1000));
      assert.equal(typeof group.ask(leader, 'APPEND', 'log', 'x'), 'number');
      this.digests.set(Math.floor(clock.nowMs() / 1000), digestOn(leader));
    }
  }

  /** Asserts that every second but the last few can be restored, and restores some. */
  verify(bucket: SimBucket, random: Prng): void {
    const keys = [...bucket.files.keys()].map((key) => key.split('/'));
    assert.equal(new Set(keys.map(([directory]) => directory)).size, 1, 'one directory');
    const files = backupFiles(keys.map(([, name]) => ({ name, sizeBytes: 0 })));
    const from = `s3://bucket/${keys[0][0]}`;
    const seconds = [...this.digests.keys()].slice(0, -6);
    const missing = seconds.filter((second) => !('snapshot' in planRestore(files, second)));
    assert.deepEqual(missing, []);
    for (let i = 0; i < 4; i++) {
      const second = seconds[random.below(seconds.length)];
      const args = [...s3, '--restore-from', from, '--restore-to', secondText(second)];
      const restored = new Outsider(this.#group, `restored${i}`, args, withWeb(bucket));
      assert.equal(digestOn(restored), this.digests.get(second), secondText(second));
    }
  }
}

/** Returns true if the text occurs in any stored file. Short values are not compressed. */
function isStored(bucket: SimBucket, text: string): boolean {
  return [...bucket.files.values()].some((bytes) => latin1(bytes, 0, bytes.length).includes(text));
}

test('backup-to covers every second while leaders crash, are cut off, stall and hand over', () => {
  for (let seed = 1; seed <= repetitions(2); seed++) {
    const bucket = new SimBucket(seed);
    const group = groupOn(bucket, seed, backingUp);
    const random = new Prng(seed);
    const writer = new Writer(group);
    group.advance(3000);
    writer.run(5);
    for (let round = 0; round < 4; round++) {
      const { leader } = group;
      if (round === 0) leader.machine.crash();
      else if (round === 1) group.isolate(leader);
      else if (round === 2) leader.machine.pause();
      else group.ask(leader, 'RAFT', 'TRANSFER');
      group.until('another member leads', () => {
        return group.members.some((one) => one !== leader && one.raft?.isLeading);
      });
      writer.run(2 + random.below(15));
      group.world.wire.healAll();
      if (round === 2) leader.machine.resume();
      leader.boot();
      group.settle();
      writer.run(1 + random.below(15));
    }
    writer.run(40);
    const roles = group.members.map((member) => infoOf(group, member).backup_role);
    assert.deepEqual(roles.sort(), ['active', 'standby', 'standby']);
    writer.verify(bucket, random);
  }
});

test('neither a snapshot nor the change log holds a write that was not committed', () => {
  const bucket = new SimBucket(1);
  const group = groupOn(bucket, 1, [...backingUp, '--raft-election-timeout', '8000']);
  group.advance(3000);
  const { leader } = group;
  const client = group.connect(leader);
  group.isolate(leader);
  client.send(['SET', 'key', 'UNCOMMITTED'], ['BGBACKUP']);
  group.advance(4000);
  assert(leader.raft?.isLeading && leader.server?.backups.snapshotter.isRunning);
  // The member would send the command to the next leader.
  client.close();
  group.until('another member leads', () => {
    return group.members.some((one) => one !== leader && one.raft?.isLeading);
  });
  group.ask(group.leader, 'SET', 'other', 'DURABLE');
  group.world.wire.healAll();
  group.advance(30_000);
  assert.equal(leader.raft?.applier.rollbacks, 1);
  assert.deepEqual([isStored(bucket, 'UNCOMMITTED'), isStored(bucket, 'DURABLE')], [false, true]);
});

test('a replica that makes backups changes members with neither a full sync nor a gap', () => {
  const bucket = new SimBucket(1);
  const group = groupOn(bucket, 1, [...s3, ...everyTwoSeconds]);
  const writer = new Writer(group);
  const args = [...backingUp, '--replicaof', group.leader.name, '6379'];
  const replica = new Outsider(group, 'replica', args, withWeb(bucket));
  group.advance(5000);
  writer.run(5);
  for (let round = 0; round < 2; round++) {
    const { leader } = group;
    leader.machine.crash();
    writer.run(5);
    replica.ask('REPLICAOF', (round === 0 ? group.leader : group.followers[0]).name, 6379);
    leader.boot();
    writer.run(10);
  }
  writer.run(5);
  group.advance(200);
  assert.equal(digestOn(replica), digestOn(group.leader));
  assert.equal(replica.machine.lines.filter((line) => line.includes('Full resync')).length, 1);
  writer.verify(bucket, new Prng(1));
});

function fill(group: Group, member: RaftMember): void {
  group.ask(member, 'FUNCTION', 'LOAD', library);
  group.ask(member, 'FT.CREATE', 'index', 'SCHEMA', 'title', 'TEXT');
  group.ask(member, 'HSET', 'doc', 'title', 'starling');
}

/** Checks the data on a member that got it from the founder. */
function assertFilled(group: Group): void {
  for (let round = 0; round < 2; round++) {
    const { leader } = group;
    assert.equal(group.ask(leader, 'FCALL', 'f', 0), 7);
    assert.deepEqual(group.ask(leader, 'FT.SEARCH', 'index', 'starling', 'NOCONTENT'), [1, 'doc']);
    assert.equal(group.ask(leader, 'INCR', 'runs'), round + 1);
    if (round === 0) leader.machine.crash();
  }
  // The files that the group started from must not be loaded again.
  for (const { machine } of group.members) machine.crash();
  for (const member of group.members) member.boot();
  group.settle();
  for (const member of group.members) assert.equal(digestOn(member), digestOn(group.leader));
  assert.equal(group.ask(group.leader, 'GET', 'runs'), '2');
}

const aof = ['--appendonly', 'yes'];
for (const [title, before, after] of [
  ['its RDB file', ['--save', '3600 1'], []],
  ['its RDB file, although appendonly is new', ['--save', '3600 1'], aof],
  ['its AOF', [...aof, '--save', ''], aof],
  ['its AOF, although appendonly is no longer set', [...aof, '--save', ''], []],
] as const) {
  test(`a standalone server founds a group with ${title}`, () => {
    const group = new Group(1, { starts: false, args: after });
    const [, , founder] = group.members;
    const { args } = founder;
    founder.args = before;
    founder.boot();
    group.until('it has started', () => founder.server?.engine.isLoading === false);
    // An older RDB file lies beside the AOF.
    group.ask(founder, 'SAVE');
    group.advance(2000);
    fill(group, founder);
    group.ask(founder, 'SHUTDOWN');
    group.until('it has stopped', () => !founder.machine.isRunning);
    founder.args = args;
    for (const member of group.members) member.boot();
    group.settle();
    assertFilled(group);
  });
}

for (const [title, backups, restores] of [
  ['a snapshot', ['--backup-changes-every', '0'], []],
  ['a change log', [], aof],
  ['its own backup', [], [...backingUp, '--backup-name', 'shop', '--restore-if-empty', 'yes']],
] as const) {
  test(`a new group is restored from ${title}`, () => {
    const bucket = new SimBucket(1);
    const old = groupOn(bucket, 1, [...backingUp, '--backup-name', 'shop', ...backups]);
    old.advance(2000);
    fill(old, old.followers[0]);
    if (backups.length > 0) old.ask(old.followers[0], 'BGBACKUP');
    old.advance(5000);
    assertFilled(groupOn(bucket, 2, [...s3, '--restore-from', 's3://bucket/shop', ...restores]));
  });
}

const shop = [...backingUp, '--backup-name', 'shop'];
const restoring = [...shop, '--restore-from', 's3://bucket/shop', '--restore-if-empty', 'yes'];

/** Logs in, and returns the last line's reply, or the error if the login fails. */
function run(group: Group, member: RaftMember, login: string, ...lines: string[]): string {
  const client = group.connect(member);
  client.send(...[`AUTH ${login}`, ...lines].map((line) => line.split(' ')));
  const replies = group.replies(client, 1 + lines.length);
  client.close();
  return String(replies[0] === 'OK' ? replies.at(-1) : replies[0]);
}

/** Runs a group whose operators change most of what it was configured with. */
function liveOnce(bucket: SimBucket, args: readonly string[]): Group {
  const group = groupOn(bucket, 1, args);
  const lines = ['ACL SETROLE clerk ~order:* +get +set', 'ACL SETUSER app on >pw role=clerk'];
  lines.push('ACL DELUSER former', 'CONFIG SET maxmemory-policy allkeys-lfu', 'SET order:1 paid');
  group.advance(2000);
  run(group, group.followers[0], 'first', ...lines, 'CONFIG SET requirepass second');
  group.advance(6000);
  return group;
}

const configured = ['--requirepass', 'first', '--user', 'former', 'on', 'nopass', '+@all'];

test('a group that is destroyed and started again serves its applications', () => {
  const bucket = new SimBucket(1);
  liveOnce(bucket, [...restoring, ...configured]);
  assert.equal(isStored(bucket, 'second'), false);
  for (const seed of [2, 3]) {
    const group = groupOn(bucket, seed, [...restoring, ...configured]);
    group.advance(2000);
    for (const member of group.members) {
      assert.equal(run(group, member, 'app pw', 'GET order:1'), seed === 2 ? 'paid' : 'sent');
      assert.match(run(group, member, 'app pw', 'GET other'), /^-NOPERM/);
      assert.match(run(group, member, 'second', 'CONFIG GET maxmemory-policy'), /allkeys-lfu/);
      for (const login of ['first', 'former x'])
        assert.match(run(group, member, login), /WRONGPASS/);
    }
    run(group, group.leader, 'app pw', 'SET order:1 sent');
    group.advance(20_000);
    assert.match(run(group, group.leader, 'second', 'INFO persistence'), /backup_health:ok/);
  }
});

test('a restore leaves no RDB file that a later restore would load instead of the backup', () => {
  const bucket = new SimBucket(1);
  liveOnce(bucket, [...restoring, ...configured]);
  const group = groupOn(bucket, 2, [...restoring, ...configured]);
  group.advance(2000);
  run(group, group.leader, 'app pw', 'SET order:1 sent');
  group.advance(20_000);
  for (const { machine } of group.members) machine.crash();
  for (const member of group.members) {
    member.restore(new Map());
    member.boot();
  }
  group.settle();
  assert.equal(run(group, group.leader, 'app pw', 'GET order:1'), 'sent');
});

test('what was edited in the configuration since the backup overrides it', () => {
  const bucket = new SimBucket(1);
  liveOnce(bucket, [...shop, ...configured]);
  const group = groupOn(bucket, 2, [...restoring, '--requirepass', 'third', '--maxmemory', '1gb']);
  for (const member of group.members) {
    assert.equal(run(group, member, 'third', 'CONFIG GET maxmemory'), `maxmemory,${2 ** 30}`);
    assert.match(run(group, member, 'second'), /WRONGPASS/);
    assert.equal(run(group, member, 'app pw', 'GET order:1'), 'paid');
  }
});

test('restore-to restores the users of that time', () => {
  const bucket = new SimBucket(1);
  const old = liveOnce(bucket, [...shop, ...configured]);
  const second = Math.floor((old.leader.server as Server).platform.clock.nowMs() / 1000) - 1;
  old.ask(old.leader, 'RAFT', 'TRANSFER');
  run(old, old.leader, 'second', 'ACL DELUSER app', 'FLUSHALL');
  old.advance(6000);
  const from = [...s3, '--restore-from', 's3://bucket/shop'];
  const earlier = groupOn(bucket, 2, [...from, '--restore-to', secondText(second)]);
  assert.equal(run(earlier, earlier.leader, 'app pw', 'GET order:1'), 'paid');
  const latest = groupOn(bucket, 3, from);
  assert.match(run(latest, latest.leader, 'app pw'), /WRONGPASS/);
});

test('a founder that is interrupted after it has restored the data keeps the users', () => {
  const bucket = new SimBucket(1);
  liveOnce(bucket, [...shop, ...configured]);
  const group = groupOn(bucket, 2, restoring, false);
  const hasData = ({ machine }: RaftMember): boolean =>
    machine.lines.some((line) => line.includes('DB saved on disk'));
  group.until('the data is restored', () => group.members.some(hasData));
  const founder = group.members.find(hasData) as RaftMember;
  assert.equal(founder.raft?.state.group, '');
  founder.machine.stop();
  founder.boot();
  group.settle();
  assert.equal(run(group, group.leader, 'app pw', 'GET order:1'), 'paid');
});

test('pruning removes the settings that no snapshot needs, and keeps the current ones', () => {
  const bucket = new SimBucket(1);
  const periods = ['hourly', 'daily', 'monthly'].flatMap((one) => [`--backup-keep-${one}`, '0']);
  const old = liveOnce(bucket, [
    ...shop,
    ...configured,
    ...periods,
    '--backup-changes-keep-days',
    '0',
  ]);
  const settings = (): string[] =>
    [...bucket.files.keys()].filter((name) => /settings$/.test(name));
  const before = settings();
  assert(before.length > 1);
  for (let i = 0; i < 3; i++) {
    for (const { machine } of old.members) machine.clockSkewMs += 4_000_000;
    run(old, old.leader, 'second', 'INCR n', 'BGBACKUP');
    old.advance(5000);
  }
  assert.deepEqual(settings(), before.slice(-1));
  const group = groupOn(bucket, 2, [...s3, '--restore-from', 's3://bucket/shop']);
  assert.equal(run(group, group.leader, 'app pw', 'GET order:1'), 'paid');
});

test('no group is founded from a backup whose settings are damaged', () => {
  const bucket = new SimBucket(1);
  liveOnce(bucket, [...shop, ...configured]);
  for (const [name, bytes] of bucket.files) if (name.endsWith('.settings')) bytes[100] ^= 1;
  const group = groupOn(bucket, 2, restoring, false);
  group.until('the founder exits', () => group.members.some(({ machine }) => !machine.isRunning));
  const log = group.members.flatMap(({ machine }) => machine.lines).join();
  assert.match(log, /Can't restore the backup: .*settings is damaged/);
});

for (const release of ['this', 'an earlier']) {
  test(`a new, empty group leaves alone the backup that ${release} release made of another`, () => {
    const bucket = new SimBucket(1);
    liveOnce(bucket, [...shop, ...configured]);
    for (const name of release === 'this' ? [] : [...bucket.files.keys()]) {
      if (/\.settings$|\.history_/.test(name)) bucket.files.delete(name);
    }
    const names = [...bucket.files.keys()];
    const group = groupOn(bucket, 2, shop);
    for (let round = 0; round < 2; round++) {
      new Writer(group).run(20);
      assertRivalled(group, group.leader);
      group.ask(group.leader, 'RAFT', 'TRANSFER');
    }
    assert(names.every((name) => bucket.files.has(name)));
    const [first] = choices(bucket, group);
    assert.equal(first.ask('GET', 'order:1'), 'paid');
  });
}

/** Asserts that the member uploads, and reports that a restore would need a choice. */
function assertRivalled(group: Group, member: RaftMember): void {
  const info = infoOf(group, member);
  assert.equal(info.backup_changes_status, 'ok');
  assert.match(info.backup_error, /starling-backup choose/);
}

/** Asserts that a restore refuses, and starts a server from each of the two histories. */
function choices(bucket: SimBucket, group: Group): Outsider[] {
  const from = [...s3, '--restore-from', 's3://bucket/shop'];
  const server = new SimServer(1);
  server.start(from, withWeb(bucket));
  assert(!server.isReady());
  const ids = listedIds(server.machine.lines.join('\n'));
  assert.equal(ids.length, 2, server.machine.lines.at(-1));
  return ids.map(
    (id) => new Outsider(group, id, from.with(-1, `s3://bucket/shop@${id}`), withWeb(bucket)),
  );
}

test('a group that restores the backup while the original is paused does not stop its backup', () => {
  const bucket = new SimBucket(1);
  const production = groupOn(bucket, 1, restoring);
  new Writer(production).run(5);
  production.advance(95_000);
  const drill = groupOn(bucket, 2, restoring);
  drill.ask(drill.leader, 'SET', 'log', 'drill');
  drill.advance(10_000);
  new Writer(production).run(90);
  production.advance(5000);
  assertRivalled(production, production.leader);
  const logs = choices(bucket, production).map((server) => server.ask('GET', 'log'));
  assert.deepEqual(logs, ['x'.repeat(95), 'drill']);
});

test('a recovered group takes the backup over, and leaves the lost writes restorable', () => {
  const bucket = new SimBucket(1);
  const group = groupOn(bucket, 1, shop);
  const writer = new Writer(group);
  writer.run(5);
  const survivor = group.members.find((member) => member !== group.leader) as RaftMember;
  const others = group.members.filter((member) => member !== survivor);
  group.isolate(survivor);
  writer.digests.clear();
  writer.run(10);
  for (const { machine } of others) machine.crash();
  group.advance(3000);
  assert.match(String(group.ask(survivor, 'RAFT', 'RECOVER', 'FORCE')), /now a new group/);
  group.advance(90_000);
  writer.verify(bucket, new Prng(1));
  const from = [...s3, '--restore-from', 's3://bucket/shop'];
  const restored = new Outsider(group, 'latest', from, withWeb(bucket));
  assert.equal(digestOn(restored), digestOn(survivor));
  // The other members are a majority of the former group, and continue its history.
  for (const member of others) member.boot();
  group.advance(20_000);
  assertRivalled(group, survivor);
  assert.deepEqual(choices(bucket, group).map(digestOn), [others[0], survivor].map(digestOn));
});

for (const [every, gapMs, place] of [60, 0].flatMap((seconds) =>
  [
    [0, 0],
    [300, 0],
    [3000, 0],
    [300, 2],
    [5000, 2],
  ].map((one) => [seconds, ...one]),
)) {
  const when = `${gapMs} ms apart, the leader ${place === 0 ? 'first' : 'last'}`;
  test(`a group that shuts down ${when}, uploads its last write at interval ${every}`, () => {
    const bucket = new SimBucket(1);
    const group = groupOn(bucket, 1, [...shop, '--backup-changes-every', String(every)]);
    group.advance(5000);
    for (const value of ['first', 'last']) group.ask(group.leader, 'SET', 'key', value);
    for (const { machine } of group.followers.toSpliced(place, 0, group.leader)) {
      machine.signal('SIGTERM');
      group.advance(gapMs);
    }
    group.until('all have stopped', () => group.members.every(({ machine }) => !machine.isRunning));
    const from = [...s3, '--restore-from', 's3://bucket/shop'];
    assert.equal(new Outsider(group, 'restored', from, withWeb(bucket)).ask('GET', 'key'), 'last');
  });
}

test('the last snapshot of a leader without a majority has only committed writes', () => {
  const bucket = new SimBucket(1);
  const group = groupOn(bucket, 1, [...shop, '--backup-changes-every', '0']);
  group.advance(5000);
  const { leader } = group;
  const client = group.connect(leader);
  group.ask(leader, 'SET', 'key', 'DURABLE');
  group.isolate(leader);
  client.send(['SET', 'other', 'UNCOMMITTED']);
  group.advance(100);
  leader.machine.signal('SIGTERM');
  group.until('it has stopped', () => !leader.machine.isRunning);
  assert.deepEqual([isStored(bucket, 'UNCOMMITTED'), isStored(bucket, 'DURABLE')], [false, true]);
});

test('a group tells a server that wants to take over to stop it first', () => {
  const bucket = new SimBucket(1);
  const group = groupOn(bucket, 1, shop);
  group.advance(3000);
  const machine = group.world.addMachine('newcomer');
  const reportError = (text: string): void => assert.fail(text);
  const args = [...restoring, '--backup-take-over', 'yes'];
  start({ platform: withWeb(bucket)(machine.boot()), args, reportError });
  new Writer(group).run(10);
  assert.match(machine.lines.join(), /still writes to shop.*is in a Raft group.*Stop it first/);
  assert.equal(infoOf(group, group.leader).backup_health, 'ok');
});

test('a restored group continues the backup within seconds', () => {
  const bucket = new SimBucket(1);
  const named = [...backingUp, '--backup-name', 'one'];
  const lost = groupOn(bucket, 1, named);
  lost.advance(85_000);
  new Writer(lost).run(4);
  const group = groupOn(bucket, 2, [...named, '--restore-from', 's3://bucket/one']);
  group.advance(10_000);
  assert.equal(infoOf(group, group.leader).backup_changes_status, 'ok');
});

test('merged uploads to a slow destination cover every second across a failover', () => {
  const bucket = new SimBucket(1);
  bucket.keysOnPage = 1000;
  const group = groupOn(bucket, 1, [...backingUp, '--backup-changes-every', '1']);
  const writer = new Writer(group);
  group.advance(4000);
  bucket.delayMs = 2000;
  writer.run(20);
  group.leader.machine.crash();
  writer.run(40);
  group.advance(100_000);
  bucket.delayMs = 0;
  writer.verify(bucket, new Prng(1));
});

test('a group takes snapshots and fails over while its destination never answers', () => {
  const bucket = new SimBucket(1);
  const group = groupOn(bucket, 1, backingUp);
  group.advance(4000);
  const { leader } = group;
  const { backups, snapshots } = leader.server as Server;
  group.ask(leader, 'SET', 'key', 'value');
  snapshots.setKeyDelay(5_000_000);
  group.ask(leader, 'BGBACKUP');
  group.until('the backup runs', () => snapshots.running === 'backup');
  leader.raft?.snapshots.want(leader.raft.applier.appliedIndex);
  group.advance(500);
  assert.equal(snapshots.running, 'raft');
  snapshots.setKeyDelay(0);
  group.until('the backup runs again', () => snapshots.running === 'backup');
  bucket.delayMs = Number.POSITIVE_INFINITY;
  new Writer(group).run(3);
  assert.deepEqual([backups.snapshotter.isRunning, snapshots.running], [true, undefined]);
  leader.machine.crash();
  new Writer(group).run(3);
});
