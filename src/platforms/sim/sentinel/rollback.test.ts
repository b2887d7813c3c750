/** A primary restarts with less data before the Sentinels have marked it as down. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { latin1Bytes } from '../../../common/base/bytes.ts';
import { Failure } from '../../../common/platform/failure.ts';
import { playPlainSeed } from '../harness/topology.ts';
import { serverPort } from '../simulation.ts';
import { type DataMember, Group } from './group.ts';
import { sentinels } from './stage.ts';

const keysOf = ({ servers }: Group) =>
  servers.map(({ server }) => server?.engine.keyspace.databases[0].size);

function send(group: Group, { machine }: DataMember, ...words: string[]): void {
  group.order(machine, serverPort, words);
  group.advance(50);
}

/** The primary has two keys. With `older`, its RDB file has one. */
function groupOf(seed: number, from: 'empty' | 'older', ...lines: string[]): Group {
  const group = new Group(seed, {
    downAfterMs: 30_000,
    failoverTimeoutMs: 180_000,
    serverLines: () => lines,
  });
  group.settle();
  send(group, group.primary, 'SET', 'saved', '1');
  if (from === 'older') send(group, group.primary, 'SAVE');
  send(group, group.primary, 'SET', 'later', '1');
  return group;
}

function restart(group: Group, member: DataMember): void {
  member.machine.stop();
  member.boot();
  group.until(() => member.server !== undefined);
}

function awaitSuccessor(group: Group, old: DataMember, limitMs: number): void {
  group.until(() => !old.isPrimary && group.isAgreed(), limitMs * 1000);
  group.advance(3000);
}

for (const from of ['empty', 'older'] as const) {
  for (const confirmers of [0, 1]) {
    test(`the best replica replaces an ${from} primary (repl-sync-replicas ${confirmers})`, () => {
      const group = groupOf(1 + confirmers, from, `repl-sync-replicas ${confirmers}`);
      const [old, behind, best] = group.servers;
      send(group, behind, 'CLIENT', 'PAUSE', '300', 'WRITE');
      send(group, old, 'SET', 'last', '1');
      for (const { machine } of [behind, best]) machine.pause();
      restart(group, old);
      group.advance(3000);
      send(group, old, 'SET', 'before-the-replicas', '1');
      send(group, old, 'DEL', 'later');
      for (const { machine } of [behind, best]) machine.resume();
      group.until(() => old.server?.replication.startupData.awaitsFailover === true);
      send(group, old, 'SET', 'after-the-replicas', '1');
      awaitSuccessor(group, old, 10_000);
      assert.equal(group.primary, best);
      assert.deepEqual(keysOf(group), [3, 3, 3]);
      assert.match(old.ledger, /before-the-replicas.*DEL.*later/s);
      assert.doesNotMatch(old.ledger, /after-the-replicas/, 'the write was refused');
    });
  }
}

for (const isLost of [true, false]) {
  test(`the first writes wait until the replicas have decided (data lost: ${isLost})`, () => {
    const group = groupOf(3, 'older');
    const [old, ...replicas] = group.servers;
    if (!isLost) send(group, old, 'SAVE');
    for (const { machine } of replicas) machine.pause();
    restart(group, old);
    send(group, old, 'DEL', 'saved');
    assert.equal(keysOf(group)[0], isLost ? 1 : 2);
    for (const { machine } of replicas) machine.resume();
    group.advance(1500);
    if (isLost) awaitSuccessor(group, old, 10_000);
    assert.equal(keysOf(group)[0], isLost ? 2 : 1);
    assert.equal(old.ledger, '');
  });
}

test('a replica that has followed the empty primary is not promoted, despite its priority', () => {
  const group = groupOf(3, 'empty');
  const [old, follower, keeper] = group.servers;
  send(group, follower, 'CONFIG', 'SET', 'replica-on-rollback', 'follow', 'replica-priority', '1');
  keeper.machine.pause();
  restart(group, old);
  group.until(() => !follower.hasKeys);
  keeper.machine.resume();
  awaitSuccessor(group, old, 10_000);
  assert.deepEqual(keysOf(group), [2, 2, 2]);
});

test('a replica that returns long after the restart causes no failover', () => {
  const group = groupOf(4, 'older');
  const [old, follower, late] = group.servers;
  send(group, follower, 'CONFIG', 'SET', 'replica-on-rollback', 'follow');
  late.machine.pause();
  restart(group, old);
  group.advance(61_000);
  late.machine.resume();
  group.advance(12_000);
  assert.equal(group.primary, old);
  assert.deepEqual(keysOf(group), [1, 1, 1]);
});

const takesWrites = ({ server }: DataMember) => server?.engine.role?.writeRefusal === undefined;

for (const [stopped, quorum, sinceMs] of [
  [3, '2', 0],
  [2, '2', 0],
  [2, '2', 610_000],
  [1, '3', 0],
] as const) {
  test(`writes go on with quorum ${quorum} and ${stopped} Sentinels down for ${sinceMs} ms`, () => {
    const group = groupOf(5, 'empty');
    const old = group.primary;
    for (const { node } of group.sentinels) {
      for (const each of node?.sentinel.state.primaries.values() ?? [])
        each.quorum = Number(quorum);
    }
    for (const { machine } of group.sentinels.slice(0, stopped)) machine.stop();
    group.advance(sinceMs);
    restart(group, old);
    group.advance(3500);
    send(group, old, 'SET', 'new', '1');
    assert.deepEqual(keysOf(group), [1, 2, 2]);
    for (let second = 0; second < 15; second++) {
      assert.ok(takesWrites(old));
      group.advance(1000);
    }
    assert.deepEqual(keysOf(group), [1, 1, 1]);
  });
}

test('a failover that is aborted is repeated while the replicas still wait', () => {
  const group = groupOf(5, 'empty');
  const [old, ...replicas] = group.servers;
  for (const replica of replicas) send(group, replica, 'ACL', 'SETUSER', 'default', '-slaveof');
  restart(group, old);
  group.advance(8000);
  assert.ok(!replicas.some(({ isPrimary }) => isPrimary));
  for (const replica of replicas) send(group, replica, 'ACL', 'SETUSER', 'default', '+slaveof');
  awaitSuccessor(group, old, 20_000);
  assert.deepEqual(keysOf(group), [2, 2, 2]);
});

for (const choice of ['failover', 'follow'] as const) {
  test(`the replicas keep their data while the Sentinels cannot fail over (then ${choice})`, () => {
    const group = groupOf(5, 'empty');
    const [old, ...replicas] = group.servers;
    for (const replica of replicas) send(group, replica, 'ACL', 'SETUSER', 'default', '-slaveof');
    restart(group, old);
    group.advance(90_000);
    send(group, old, 'SET', 'refused', '1');
    assert.deepEqual(keysOf(group), [0, 2, 2]);
    const words =
      choice === 'follow'
        ? ['CONFIG', 'SET', 'replica-on-rollback', 'follow']
        : ['ACL', 'SETUSER', 'default', '+slaveof'];
    for (const replica of replicas) send(group, replica, ...words);
    group.advance(30_000);
    send(group, group.primary, 'SET', 'accepted', '1');
    assert.deepEqual(keysOf(group), choice === 'follow' ? [1, 1, 1] : [3, 3, 3]);
  });
}

test('a primary that is demoted and promoted without a sync no longer counts as restarted', () => {
  const group = groupOf(5, 'empty');
  const [old] = group.servers;
  assert.notEqual(old.server?.replication.startupData.report, undefined);
  send(group, old, 'REPLICAOF', old.machine.address, '1');
  send(group, old, 'REPLICAOF', 'NO', 'ONE');
  assert.equal(old.server?.replication.startupData.report, undefined);
});

test('confirmed writes outlast the wait, and the Sentinels adopt a manual promotion', () => {
  const group = groupOf(6, 'empty', 'repl-sync-replicas 1');
  const [old, , chosen] = group.servers;
  for (const { machine } of group.sentinels) machine.stop();
  restart(group, old);
  group.advance(65_000);
  for (const sentinel of group.sentinels) sentinel.boot();
  group.advance(3000);
  send(group, chosen, 'REPLICAOF', 'NO', 'ONE');
  awaitSuccessor(group, old, 10_000);
  assert.equal(group.primary, chosen);
  assert.deepEqual(keysOf(group), [2, 2, 2]);
});

test('two Sentinels with one ID each warn once, and no other does', () => {
  const group = new Group(7);
  group.settle();
  const [first, second] = group.sentinels.map(({ node }) => node?.sentinel.state);
  assert.ok(first !== undefined && second !== undefined);
  second.myId = first.myId;
  group.advance(10_000);
  const warnings = group.sentinels.map(
    ({ machine }) => machine.lines.filter((line) => line.includes('has the same ID')).length,
  );
  assert.deepEqual(warnings, [1, 1, 0]);
});

test('quick restarts under load lose no confirmed write', () => {
  assert.deepEqual(playPlainSeed(sentinels, 1, 'rollbacks').violations, []);
});

function shutDown(group: Group, member: DataMember, how: 'SAVE' | 'NOSAVE'): void {
  send(group, member, 'SHUTDOWN', how);
  group.until(() => !member.machine.isRunning);
}

const dumpPath = ({ latest }: DataMember): string => latest?.dataFiles.rdbPath ?? '';

const recordPath = (member: DataMember) => dumpPath(member).replace('dump.rdb', '.dump.rdb.state');

/** Writes a file on the machine of a stopped server. */
function put({ machine }: DataMember, path: string, bytes: Uint8Array | undefined): void {
  assert.ok(bytes !== undefined);
  machine.world.advance(10);
  machine.boot().disk.replaceTextNow(path, String.fromCharCode(...bytes));
  machine.stop();
}

for (const persistence of ['save 3600 1', 'appendonly yes']) {
  test(`a former primary does not displace its restarted successor (${persistence})`, () => {
    const lines = [persistence, 'shutdown-timeout 0'];
    const group = new Group(8, { shards: [2], downAfterMs: 5000, serverLines: () => lines });
    group.settle();
    const [old, next] = group.servers;
    send(group, next, 'CLIENT', 'PAUSE', '1000', 'WRITE');
    send(group, old, 'SET', 'unreplicated', 'x'.repeat(1000));
    shutDown(group, old, 'SAVE');
    group.until(() => next.isPrimary && group.isAgreed());
    send(group, next, 'MSET', 'a', '1', 'b', '1', 'c', '1');
    shutDown(group, next, 'SAVE');
    const config = String.fromCharCode(...(old.machine.disk.contentOf('/etc/redis.conf') ?? []));
    const follows = `replicaof ${next.machine.address} ${serverPort}\n`;
    put(old, '/etc/redis.conf', latin1Bytes(config + follows));
    old.boot();
    group.advance(2000);
    next.boot();
    group.advance(10_000);
    assert.ok(group.primary === next, 'the successor is still the primary');
    assert.deepEqual(keysOf(group), [3, 3]);
    assert.match(old.ledger, /unreplicated/);
  });
}

for (const how of ['SAVE', 'NOSAVE'] as const) {
  test(`a snapshot that is put back after SHUTDOWN ${how} is restored on all servers`, () => {
    const group = groupOf(9, 'older');
    const { primary } = group;
    const path = dumpPath(primary);
    const snapshot = primary.machine.disk.contentOf(path)?.slice();
    shutDown(group, primary, how);
    put(primary, path, snapshot);
    primary.boot();
    group.advance(5000);
    assert.equal(group.primary, primary);
    assert.deepEqual(keysOf(group), [1, 1, 1]);
  });
}

/** Gives the files of a stopped server a new modification time. */
function touch({ machine }: DataMember, ...paths: string[]): void {
  machine.world.advance(10);
  for (const path of paths) machine.disk.setModified(path, machine.world.wallMs);
}

for (const isRestored of [true, false]) {
  test(`after a shutdown without a save, only touch marks a restore (${isRestored})`, () => {
    const group = groupOf(9, 'older', 'save ""');
    const old = group.primary;
    send(group, old, 'SHUTDOWN');
    group.until(() => !old.machine.isRunning);
    if (isRestored) touch(old, dumpPath(old));
    old.boot();
    group.advance(15_000);
    assert.deepEqual(keysOf(group), isRestored ? [1, 1, 1] : [2, 2, 2]);
  });
}

/** Restores the primary's last snapshot after a crash. */
function restoreSnapshot(group: Group, member: DataMember): void {
  const path = dumpPath(member);
  member.machine.stop();
  put(member, path, member.machine.disk.contentOf(path)?.slice());
  restart(group, member);
  group.advance(8000);
}

for (const [then, keys] of [
  ['a crash', 2],
  ['a second crash', 2],
  ['the same restore', 1],
] as const) {
  test(`${keys} keys remain after a restore, a write and ${then}`, () => {
    const group = groupOf(9, 'older');
    const old = group.primary;
    restoreSnapshot(group, old);
    if (then === 'a second crash') restart(group, old);
    group.advance(8000);
    assert.ok(old.isPrimary);
    assert.deepEqual(keysOf(group), [1, 1, 1]);
    send(group, old, 'SET', 'new', '1');
    old.machine.stop();
    if (then === 'the same restore') touch(old, dumpPath(old));
    old.boot();
    group.advance(15_000);
    assert.deepEqual(keysOf(group), [keys, keys, keys]);
  });
}

test('a replica that has missed a restore does not undo it after a crash', () => {
  const group = groupOf(9, 'older');
  const [old, , late] = group.servers;
  late.machine.pause();
  restoreSnapshot(group, old);
  restart(group, old);
  late.machine.resume();
  group.advance(15_000);
  assert.deepEqual(keysOf(group), [1, 1, 1]);
});

for (const change of ['BGREWRITEAOF', 'CONFIG SET appendonly yes']) {
  test(`a primary's own AOF is no restore after ${change} without replicas`, () => {
    const group = groupOf(9, 'empty', 'appendonly yes');
    const [old, ...replicas] = group.servers;
    if (change !== 'BGREWRITEAOF') send(group, old, 'CONFIG', 'SET', 'appendonly', 'no');
    for (const { machine } of replicas) machine.stop();
    group.advance(1000);
    send(group, old, ...change.split(' '));
    group.advance(1000);
    restart(group, old);
    assert.equal(old.server?.replication.startupData.source, 'own');
  });
}

test('Sentinels keep a promoted replica whose writes wait for its AOF', () => {
  const lines = ['appendonly yes', 'rdb-key-save-delay 20000000'];
  const group = new Group(9, { downAfterMs: 3000, serverLines: () => lines });
  group.settle();
  const [old, ...replicas] = group.servers;
  for (const replica of replicas) send(group, replica, 'CONFIG', 'SET', 'appendfsync', 'always');
  send(group, old, 'MSET', 'a', '1', 'b', '1');
  for (const value of ['no', 'yes']) {
    for (const replica of replicas) send(group, replica, 'CONFIG', 'SET', 'appendonly', value);
  }
  old.machine.stop();
  group.until(() => replicas.some(({ isPrimary }) => isPrimary));
  const chosen = replicas.filter(({ isPrimary }) => isPrimary);
  group.advance(15_000);
  assert.equal(chosen[0].server?.aof.log.state, 'starting');
  assert.deepEqual(
    replicas.filter(({ isPrimary }) => isPrimary),
    chosen,
  );
});

/** Copies files, and returns a function that puts them back as new files, with their times. */
function backUp(member: DataMember, ...names: string[]): (precisionMs?: number) => string[] {
  const { disk } = member.machine;
  const copies = ['dump.rdb', '.dump.rdb.state', ...names].map((name) => {
    const path = dumpPath(member).replace('dump.rdb', name);
    const stat = disk.stat(path);
    assert.ok(!(stat instanceof Failure), path);
    return { bytes: disk.contentOf(path)?.slice(), path, stat };
  });
  return (precisionMs = 1) =>
    copies.map(({ bytes, path, stat }) => {
      put(member, path, bytes);
      disk.setModified(path, stat.modifiedMs - (stat.modifiedMs % precisionMs));
      return path;
    });
}

const aofNames = ['1.incr.aof', 'manifest'].map((end) => `appendonlydir/appendonly.aof.${end}`);

for (const hasAof of [false, true]) {
  for (const [how, keys] of [
    ['cp -a', 3],
    ['tar', 3],
    ['cp -a and touch', hasAof ? 2 : 1],
    ['cp -r and touch', hasAof ? 2 : 1],
  ] as const) {
    test(`an older directory from ${how} leaves ${keys} keys (AOF: ${hasAof})`, () => {
      const group = groupOf(9, 'older', `appendonly ${hasAof ? 'yes' : 'no'}`);
      const old = group.primary;
      group.advance(2000);
      // Without this first step of the manual, the copy could as well be a move.
      for (const it of how.startsWith('cp -r') ? group.servers.slice(1) : []) {
        send(group, it, 'CONFIG', 'SET', 'replica-priority', '0');
      }
      const restore = backUp(old, ...(hasAof ? aofNames : []));
      send(group, old, 'SET', 'last', '1');
      send(group, old, 'SAVE');
      old.machine.stop();
      const paths = restore(how === 'tar' ? 1000 : 1);
      if (how.startsWith('cp -r')) touch(old, ...paths);
      if (how.endsWith('touch')) touch(old, ...paths.filter((it) => it !== recordPath(old)));
      old.boot();
      group.advance(15_000);
      assert.deepEqual(keysOf(group), [keys, keys, keys]);
    });
  }
}

for (const choice of ['touch', 'promotion']) {
  test(`after a crash and cp -r, no data is served until a ${choice} has chosen it`, () => {
    const group = groupOf(9, 'older');
    const [old, next] = group.servers;
    const refusal = () => old.server?.engine.role?.readRefusal;
    group.advance(2000);
    old.machine.stop();
    touch(old, dumpPath(old), recordPath(old));
    old.boot();
    group.advance(2000);
    // A supervisor's restart must not decide.
    restart(group, old);
    group.advance(65_000);
    send(group, old, 'SET', 'refused', '1');
    assert.match(refusal() ?? '', /^MASTERDOWN .* REPLICAOF NO ONE .* touch/);
    assert.deepEqual(keysOf(group), [1, 2, 2]);
    if (choice === 'touch') {
      old.machine.stop();
      touch(old, dumpPath(old));
      old.boot();
    } else send(group, next, 'REPLICAOF', 'NO', 'ONE');
    group.advance(25_000);
    assert.equal(refusal(), undefined);
    assert.deepEqual(keysOf(group), choice === 'touch' ? [1, 1, 1] : [2, 2, 2]);
  });
}

test('an AOF that is cut after a shutdown is a restore, even without touch', () => {
  const group = groupOf(9, 'empty', 'appendonly yes');
  const old = group.primary;
  const path = dumpPath(old).replace('dump.rdb', aofNames[0]);
  const shorter = old.machine.disk.contentOf(path)?.slice();
  send(group, old, 'SET', 'last', '1');
  shutDown(group, old, 'SAVE');
  put(old, path, shorter);
  old.boot();
  group.advance(8000);
  assert.deepEqual(keysOf(group), [2, 2, 2]);
});

test('a crash that destroys the AOF is no restore of the snapshot', () => {
  const group = groupOf(9, 'older', 'appendonly yes');
  const old = group.primary;
  group.advance(2000);
  old.machine.stop();
  const manifest = dumpPath(old).replace('dump.rdb', 'appendonlydir/appendonly.aof.manifest');
  assert.equal(old.machine.disk.unlink(manifest), undefined);
  old.boot();
  group.advance(15_000);
  assert.deepEqual(keysOf(group), [2, 2, 2]);
});

test('a save under another name does not make a crash look like a restore', () => {
  const group = groupOf(9, 'older', 'enable-protected-configs yes');
  const old = group.primary;
  send(group, old, 'CONFIG', 'SET', 'dbfilename', 'backup.rdb');
  send(group, old, 'SAVE');
  assert.notEqual(old.machine.disk.contentOf(dumpPath(old)), undefined);
  restart(group, old);
  awaitSuccessor(group, old, 10_000);
  assert.deepEqual(keysOf(group), [2, 2, 2]);
});

test('SHUTDOWN NOSAVE goes back to the last snapshot, but a later crash does not', () => {
  const group = groupOf(9, 'older');
  const old = group.primary;
  shutDown(group, old, 'NOSAVE');
  old.boot();
  group.advance(5000);
  assert.deepEqual(keysOf(group), [1, 1, 1]);
  send(group, old, 'SET', 'new', '1');
  restart(group, old);
  awaitSuccessor(group, old, 10_000);
  assert.deepEqual(keysOf(group), [2, 2, 2]);
});

test('the first writes wait if a shutdown has left the latest data only in an unused AOF', () => {
  const group = groupOf(9, 'older', 'save ""');
  const [old, ...replicas] = group.servers;
  send(group, old, 'CONFIG', 'SET', 'appendonly', 'yes');
  group.advance(2000);
  assert.equal(old.server?.aof.log.state, 'on');
  send(group, old, 'SHUTDOWN');
  group.until(() => !old.machine.isRunning);
  const manifest = dumpPath(old).replace('dump.rdb', aofNames[1]);
  assert.equal(old.machine.disk.unlink(manifest), undefined);
  for (const { machine } of replicas) machine.pause();
  restart(group, old);
  send(group, old, 'DEL', 'saved');
  assert.equal(keysOf(group)[0], 1);
  for (const { machine } of replicas) machine.resume();
  awaitSuccessor(group, old, 10_000);
  assert.deepEqual(keysOf(group), [2, 2, 2]);
});

test('a failover follows a shutdown that could not complete the AOF', () => {
  const group = groupOf(9, 'empty', 'appendonly yes', 'save ""');
  const old = group.primary;
  const { disk } = old.machine;
  disk.quotaBytes = disk.usedBytes + 1000;
  send(group, old, 'SET', 'large', 'x'.repeat(2000));
  send(group, old, 'SHUTDOWN');
  group.until(() => !old.machine.isRunning);
  disk.quotaBytes = Number.POSITIVE_INFINITY;
  restart(group, old);
  awaitSuccessor(group, old, 10_000);
  assert.deepEqual(keysOf(group), [3, 3, 3]);
});

for (const line of ['repl-sync-replicas 1', 'replica-on-rollback refuse']) {
  test(`with ${line}, a failover follows SHUTDOWN NOSAVE`, () => {
    const group = groupOf(9, 'older', line);
    const old = group.primary;
    shutDown(group, old, 'NOSAVE');
    restart(group, old);
    awaitSuccessor(group, old, 10_000);
    assert.deepEqual(keysOf(group), [2, 2, 2]);
  });
}

for (const appendonly of ['no', 'yes']) {
  test(`a displaced primary keeps the file that it loaded (appendonly ${appendonly})`, () => {
    const group = groupOf(9, 'older', `appendonly ${appendonly}`);
    const old = group.primary;
    send(group, old, 'CONFIG', 'SET', 'appendonly', 'no');
    send(group, old, 'FLUSHDB');
    restart(group, old);
    group.until(() => old.server?.replication.startupData.awaitsFailover === true);
    send(group, old, 'SAVE');
    awaitSuccessor(group, old, 10_000);
    assert.deepEqual(keysOf(group), [0, 0, 0]);
    const kept = old.server?.directory.kept().flatMap(({ files }) => files) ?? [];
    const bytes = kept.flatMap((path) => [...(old.machine.disk.contentOf(path) ?? [])]);
    assert.match(String.fromCharCode(...bytes), /saved/);
  });
}

test('a restored snapshot is kept if the failover came first', () => {
  const group = groupOf(10, 'older');
  const old = group.primary;
  const path = dumpPath(old);
  const snapshot = old.machine.disk.contentOf(path)?.slice();
  send(group, old, 'DEL', 'saved');
  shutDown(group, old, 'SAVE');
  put(old, path, snapshot);
  awaitSuccessor(group, old, 60_000);
  restart(group, old);
  awaitSuccessor(group, old, 60_000);
  assert.notDeepEqual(old.machine.disk.contentOf(path), snapshot);
  assert.ok(old.machine.disk.keeps('\x05saved'));
});

for (const [awayMs, keys] of [
  [3000, 2],
  [15_000, 0],
]) {
  test(`${keys} keys remain if the Sentinels return ${awayMs} ms after an empty primary`, () => {
    const group = groupOf(11, 'empty');
    const old = group.primary;
    for (const { machine } of [old, ...group.sentinels]) machine.stop();
    group.advance(400_000);
    old.boot();
    group.advance(awayMs);
    for (const sentinel of group.sentinels) sentinel.boot();
    group.advance(20_000);
    assert.deepEqual(keysOf(group), [keys, keys, keys]);
  });
}

test('replicas that have restarted too wait for their Sentinels', () => {
  const group = groupOf(12, 'empty', 'save 3600 1');
  const [old, ...replicas] = group.servers;
  for (const { machine } of [old, ...group.sentinels]) machine.stop();
  for (const replica of replicas) shutDown(group, replica, 'SAVE');
  for (const server of group.servers) server.boot();
  group.advance(3000);
  for (const sentinel of group.sentinels) sentinel.boot();
  awaitSuccessor(group, old, 20_000);
  assert.deepEqual(keysOf(group), [2, 2, 2]);
});

for (const afterMs of [0, 100, 300, 1200]) {
  test(`the data survives if the promoted replica restarts after ${afterMs} ms`, () => {
    const group = groupOf(13, 'empty');
    const [old, ...replicas] = group.servers;
    restart(group, old);
    group.until(() => replicas.some(({ isPrimary }) => isPrimary));
    group.advance(afterMs);
    restart(group, replicas.find(({ isPrimary }) => isPrimary) as DataMember);
    group.advance(70_000);
    assert.deepEqual(keysOf(group), [2, 2, 2]);
  });
}

test('a primary that crashed with an AOF replaces its only successor if that restarts empty', () => {
  const group = new Group(15, {
    shards: [2],
    downAfterMs: 5000,
    serverLines: () => ['appendonly yes'],
  });
  group.settle();
  const [old, next] = group.servers;
  send(group, old, 'SET', 'key', '1');
  group.advance(2000);
  old.machine.stop();
  group.until(() => next.isPrimary && group.isAgreed());
  next.machine.stop();
  const config = String.fromCharCode(...(next.machine.disk.contentOf('/etc/redis.conf') ?? []));
  put(next, '/etc/redis.conf', latin1Bytes(`${config}appenddirname new\ndbfilename new.rdb\n`));
  next.boot();
  group.until(() => next.server !== undefined);
  assert.equal(next.hasKeys, false);
  old.boot();
  group.advance(40_000);
  assert.deepEqual(keysOf(group), [1, 1]);
});

test('a replica that returns after the primary has served for a while causes no failover', () => {
  const group = groupOf(14, 'empty');
  const [old, ...replicas] = group.servers;
  for (const { machine } of replicas) machine.pause();
  restart(group, old);
  send(group, old, 'SET', 'new', '1');
  assert.equal(old.hasKeys, false, 'the write is held, and outlasts its client');
  group.advance(11_000);
  for (const { machine } of replicas) machine.resume();
  group.advance(8000);
  assert.deepEqual(keysOf(group), [1, 1, 1]);
});

test('an empty primary that was replaced is not promoted before it has synced', () => {
  const group = groupOf(15, 'empty');
  const old = group.primary;
  restart(group, old);
  group.until(() => old.server?.replication.startupData.awaitsFailover === true);
  send(group, old, 'PUBLISH', 'news', 'advances the offset');
  send(group, old, 'CONFIG', 'SET', 'masterauth', 'wrong');
  awaitSuccessor(group, old, 10_000);
  assert.equal(old.server?.replication.isPromotable, false);
});
