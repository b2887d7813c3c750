/** Sentinel failovers, each triggered by a specific fault. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { BlockingClient } from '../blocking-client.ts';
import { serverPort } from '../simulation.ts';
import { type DataMember, Group, primaryName, type SentinelMember, sentinelPort } from './group.ts';

test('a primary dies, a replica takes over, and the old one comes back as a replica', () => {
  const group = new Group(1);
  group.settle();
  const old = group.primary;
  const diedUs = group.world.nowUs;
  old.machine.stop();
  group.until(() => group.servers.some(({ isPrimary }) => isPrimary));
  const tookMs = (group.world.nowUs - diedUs) / 1000;
  assert.ok(tookMs >= 500 && tookMs < 2000, `${tookMs} ms`);
  assert.notEqual(group.primary, old);
  group.until(() => group.isAgreed());
  old.boot();
  group.until(() => old.server !== undefined && group.isAgreed());
  assert.equal(old.isPrimary, false);
});

test('the old primary continues if the new one restarts empty and replicates from it', () => {
  const group = new Group(9, { shards: [2] });
  group.settle();
  const [old, successor] = group.servers;
  group.order(old.machine, serverPort, ['SET', 'k', 'v']);
  group.advance(100);
  const { address } = successor.machine;
  group.order(old.machine, serverPort, ['FAILOVER', 'TO', address, String(serverPort)]);
  group.until(() => successor.isPrimary && !old.isPrimary);
  successor.machine.stop();
  successor.boot();
  group.until(() => successor.server !== undefined);
  assert.deepEqual([old.isPrimary, successor.isPrimary], [false, false]);
  group.until(() => group.isAgreed());
  assert.equal(old.isPrimary, true);
});

test('servers whose roles an operator swapped keep them, whatever their priority', () => {
  const serverLines = (i: number): string[] => [`replica-priority ${i === 0 ? 100 : 0}`];
  const group = new Group(10, { shards: [2], serverLines });
  group.settle();
  const [old, successor] = group.servers;
  const { address } = successor.machine;
  group.order(old.machine, serverPort, ['REPLICAOF', address, String(serverPort)]);
  group.order(successor.machine, serverPort, ['REPLICAOF', 'NO', 'ONE']);
  group.until(() => successor.isPrimary && !old.isPrimary);
  group.until(() => group.isAgreed());
  assert.equal(successor.isPrimary, true);
});

test('a server that is a primary again just before it is marked down for its role stays', () => {
  const group = new Group(13, { shards: [2], sentinels: 1, quorum: 1 });
  group.settle();
  const [old, successor] = group.servers;
  const [sentinel] = group.sentinels;
  const state = sentinel.node?.sentinel.state;
  const watched = state?.primaries.get(primaryName);
  assert.ok(state !== undefined && watched !== undefined);
  group.order(old.machine, serverPort, ['FAILOVER']);
  group.until(() => watched.role === 'slave');
  const dueMs = watched.roleSinceMs + watched.downAfterMs + state.periods.publishMs;
  group.until(() => state.nowMs > dueMs - 150);
  group.order(old.machine, serverPort, ['REPLICAOF', 'NO', 'ONE']);
  group.until(() => old.isPrimary && !successor.isPrimary);
  assert.equal(sentinel.reportedPrimary(), old.machine.address);
  assert.ok(sentinel.machine.lines.some((line) => line.includes('-failover-abort-overruled')));
});

for (const priority of [100, 0]) {
  const end = priority === 0 ? 'not even' : 'only';
  test(`an empty replica of priority ${priority} is named ${end} after REPLICAOF NO ONE`, () => {
    const serverLines = (): string[] => [`replica-priority ${priority}`];
    const group = new Group(11, { shards: [2], serverLines });
    group.settle();
    const [old, empty] = group.servers;
    const isNamed = (): boolean =>
      group.sentinels.every((sentinel) => sentinel.reportedPrimary() === empty.machine.address);
    old.machine.stop();
    empty.machine.stop();
    empty.boot();
    group.advance(30_000);
    assert.deepEqual([empty.isPrimary, isNamed()], [false, false]);
    group.order(empty.machine, serverPort, ['REPLICAOF', 'NO', 'ONE']);
    group.advance(30_000);
    assert.deepEqual([empty.isPrimary, isNamed()], [true, priority !== 0]);
  });
}

test('a replica with the data comes before an empty one that was made a primary', () => {
  const serverLines = (i: number): string[] => [`replica-priority ${i === 1 ? 1 : 100}`];
  const group = new Group(12, { serverLines });
  group.settle();
  const [old, empty, full] = group.servers;
  group.order(old.machine, serverPort, ['SET', 'k', 'v']);
  group.advance(100);
  group.world.wire.cut(old.machine, empty.machine);
  empty.machine.stop();
  empty.boot();
  group.advance(15_000);
  old.machine.stop();
  group.order(empty.machine, serverPort, ['REPLICAOF', 'NO', 'ONE']);
  group.until(() => empty.isPrimary);
  group.until(() => group.isAgreed());
  assert.equal(group.primary, full);
});

test('a hung primary is replaced, and becomes a replica when it resumes', () => {
  const group = new Group(2);
  group.settle();
  const old = group.primary;
  old.machine.pause();
  group.until(() => group.servers.some((server) => server !== old && server.isPrimary));
  old.machine.resume();
  group.until(() => group.isAgreed());
  assert.equal(old.isPrimary, false);
});

test('a hung primary is detected even if INFO was the last request sent to it', () => {
  const group = new Group(8, { sentinels: 1, quorum: 1 });
  group.settle();
  const old = group.primary;
  const watched = group.sentinels[0].node?.sentinel.state.primaries.get(primaryName);
  assert.ok(watched !== undefined);
  group.until(() => watched.infoAskedMs > watched.infoMs && watched.contact.waitsSinceMs === 0);
  const hungUs = group.world.nowUs;
  old.machine.pause();
  group.until(() => group.servers.some((server) => server !== old && server.isPrimary));
  const tookMs = (group.world.nowUs - hungUs) / 1000;
  assert.ok(tookMs < 3000, `${tookMs} ms`);
});

test("a server's host name and address identify the same instance", () => {
  const group = new Group(1, { usesNames: true });
  group.settle();
  const old = group.primary;
  old.machine.stop();
  group.until(() => group.servers.some(({ isPrimary }) => isPrimary));
  group.until(() => group.isAgreed());
  old.boot();
  group.advance(40_000);
  assert.ok(group.isAgreed());
  assert.ok(group.sentinels.every((sentinel) => group.knowsAll(sentinel)));
});

test('a later failover supersedes one whose Sentinel was suspended', () => {
  const serverLines = (i: number): string[] => [`replica-priority ${i === 0 ? 10 : 100}`];
  const group = new Group(6, { serverLines });
  group.settle();
  const [old] = group.servers;
  const [sleeper, other] = group.sentinels;
  const replacePrimaryBy = ({ machine }: SentinelMember): void => {
    group.order(machine, sentinelPort, ['SENTINEL', 'FAILOVER', primaryName]);
  };
  replacePrimaryBy(sleeper);
  group.until(() => other.reportedPrimary() !== old.machine.address);
  sleeper.machine.pause();
  const { primaries } = sleeper.node?.sentinel.state ?? {};
  assert.equal(primaries?.get(primaryName)?.failover, 'reconf_slaves');
  group.advance(20_000);
  // The original primary is the best replica, and is promoted again.
  replacePrimaryBy(other);
  group.until(() => other.reportedPrimary() === old.machine.address);
  sleeper.machine.resume();
  group.until(() => group.isAgreed());
  assert.equal(group.primary, old);
  assert.ok(!sleeper.machine.lines.some((line) => line.includes('+failover-end')));
});

test('a primary that takes too long to load its data after a restart is replaced', () => {
  const slow = ['enable-debug-command yes', 'key-load-delay 4000'];
  slow.push('loading-process-events-interval-bytes 1024');
  const group = new Group(7, { serverLines: (i) => (i === 0 ? slow : []) });
  group.settle();
  const old = group.primary;
  for (const words of [['DEBUG', 'POPULATE', '10000'], ['SAVE']]) {
    group.order(old.machine, serverPort, words);
    group.advance(100);
  }
  const setting = ['master-reboot-down-after-period', '3000'];
  for (const { machine } of group.sentinels) {
    group.order(machine, sentinelPort, ['SENTINEL', 'SET', primaryName, ...setting]);
  }
  group.advance(100);
  old.machine.stop();
  old.boot();
  const bootedUs = group.world.nowUs;
  group.until(() => group.servers.some((server) => server !== old && server.isPrimary));
  const tookMs = (group.world.nowUs - bootedUs) / 1000;
  assert.ok(tookMs > 3000 && tookMs < 20_000, `${tookMs} ms`);
});

test('without a majority of Sentinels nothing happens', () => {
  const group = new Group(3, { quorum: 1 });
  group.settle();
  const old = group.primary;
  for (const { machine } of group.sentinels.slice(1)) machine.stop();
  old.machine.stop();
  group.advance(60_000);
  assert.ok(group.servers.every(({ isPrimary }) => !isPrimary));
});

test('a planned failover loses no acknowledged write', () => handOver(new Group(4)));

test('a planned failover loses no write if servers use names that Sentinels do not report', () => {
  const group = new Group(4, { usesNames: true });
  const words = ['SENTINEL', 'CONFIG', 'SET', 'announce-hostnames', 'no'];
  for (const { machine } of group.sentinels) group.order(machine, sentinelPort, words);
  handOver(group);
});

function handOver(group: Group): void {
  group.settle();
  const old = group.primary;
  const to = { host: old.machine.address, port: serverPort };
  const writer = BlockingClient.connect(group.world, group.world.addMachine('writer').boot(), to);
  let answered = 0;
  let sent = 0;
  const endUs = group.world.nowUs + 30_000_000;
  // Write until the server has become a replica or the connection closes.
  while (!writer.isLost && group.primary === old) {
    assert.ok(group.world.nowUs < endUs, 'the primary is replaced in time');
    writer.send(['SET', `key:${++sent}`, 'v']);
    if (sent === 50) {
      group.order(group.sentinels[0].machine, sentinelPort, ['SENTINEL', 'FAILOVER', primaryName]);
    }
    group.until(() => writer.hasReply || writer.isLost);
    if (!writer.hasReply || writer.next() !== 'OK') break;
    answered++;
  }
  assert.ok(answered > 50, `${answered} writes`);
  group.until(() => group.isAgreed());
  assert.notEqual(group.primary, old);
  const at = { host: group.primary.machine.address, port: serverPort };
  const reader = BlockingClient.connect(group.world, group.world.addMachine('reader').boot(), at);
  const names = Array.from({ length: answered }, (_, i) => `key:${i + 1}`);
  assert.equal(reader.ask('EXISTS', ...names), String(answered));
  const lines = group.sentinels[0].machine.lines.join('\n');
  assert.ok(!lines.includes('does not hand over'), lines);
}

/** Returns a group whose only replica has 1 of 20 keys, and waits for a full sync. */
function groupWithStaleReplica(syncDelay: number, primaryLines: readonly string[] = []): Group {
  const serverLines = (i: number): string[] => [
    ...['appendonly yes', 'repl-backlog-size 16384', ...(i === 0 ? primaryLines : [])],
  ];
  const group = new Group(4, { shards: [2], downAfterMs: 5000, serverLines });
  group.settle();
  const [primary, replica] = group.servers;
  const set = (key: string): void =>
    group.order(primary.machine, serverPort, ['SET', key, 'v'.repeat(10_000)]);
  set('first');
  group.advance(2000);
  replica.machine.stop();
  for (let i = 1; i < 20; i++) set(`key:${i}`);
  const delay = ['CONFIG', 'SET', 'repl-diskless-sync-delay', String(syncDelay)];
  group.order(primary.machine, serverPort, delay);
  group.advance(1000);
  replica.boot();
  group.advance(1500);
  assert.deepEqual([keysOf(primary), keysOf(replica)], [20, 1]);
  group.order(group.sentinels[0].machine, sentinelPort, ['SENTINEL', 'FAILOVER', primaryName]);
  return group;
}

function keysOf({ server }: DataMember): number | undefined {
  return server?.engine.keyspace.databases[0].size;
}

for (const [primaryState, lines, hangsMs] of [
  ['is healthy', [], 0],
  ['cannot run FAILOVER', ['rename-command FAILOVER ""'], 0],
  ['is slow to answer', [], 2000],
] as const) {
  test(`a replica that awaits a full sync is not promoted if the primary ${primaryState}`, () => {
    const group = groupWithStaleReplica(20, lines);
    const [primary] = group.servers;
    primary.machine.pause();
    group.advance(hangsMs);
    primary.machine.resume();
    group.advance(25_000);
    assert.ok(primary.isPrimary && group.isAgreed());
    assert.deepEqual(group.servers.map(keysOf), [20, 20]);
    assert.match(group.sentinels[0].machine.lines.join(), /-failover-abort-no-good-slave/);
  });
}

test('a Sentinel that once found no replica still waits for the one that it votes for', () => {
  // The promotion cannot succeed, so the first attempt lasts until its timeout.
  const lines = ['replica-priority 0', 'rename-command SLAVEOF ""', 'rename-command REPLICAOF ""'];
  const group = new Group(1, { serverLines: () => lines });
  const countOf = (event: string): number =>
    group.sentinels.flatMap(({ machine }) => machine.lines).filter((line) => line.includes(event))
      .length;
  group.settle();
  const [old, ...replicas] = group.servers;
  old.machine.pause();
  group.until(() => countOf('-failover-abort-no-good-slave') >= 3);
  old.machine.resume();
  group.advance(3000);
  for (const { machine } of replicas) {
    group.order(machine, serverPort, ['CONFIG', 'SET', 'replica-priority', '100']);
  }
  group.advance(15_000);
  const before = countOf('+elected-leader');
  old.machine.stop();
  group.until(() => countOf('+elected-leader') > before);
  group.advance(4000);
  assert.equal(countOf('+elected-leader'), before + 1);
});

test('a planned failover waits for a full sync that ends in time', () => {
  const group = groupWithStaleReplica(3);
  group.until(() => group.servers[1].isPrimary && group.isAgreed());
  assert.deepEqual(group.servers.map(keysOf), [20, 20]);
});

test('SENTINEL FAILOVER replaces a primary that has died and is not marked as down yet', () => {
  const group = new Group(4, { shards: [2], downAfterMs: 30_000 });
  group.settle();
  const [old, replica] = group.servers;
  group.order(old.machine, serverPort, ['SET', 'k', 'v']);
  group.advance(100);
  old.machine.stop();
  group.advance(3000);
  group.order(group.sentinels[0].machine, sentinelPort, ['SENTINEL', 'FAILOVER', primaryName]);
  group.until(() => replica.isPrimary, 2_000_000);
});

test('no client stays at a primary that has handed over, whichever Sentinel it asks', () => {
  const group = new Group(4);
  group.settle();
  const [leader, , late] = group.sentinels;
  const { address } = group.primary.machine;
  const reportedPrimary = () =>
    late.node?.sentinel.state.primaries.get(primaryName)?.currentAddress.host;
  const platform = group.world.addMachine('client').boot();
  const connect = () =>
    BlockingClient.connect(group.world, platform, { host: address, port: serverPort });
  let client = connect();
  group.order(leader.machine, sentinelPort, ['SENTINEL', 'FAILOVER', primaryName]);
  let connections = 1;
  while (reportedPrimary() === address) {
    if (client.isLost) {
      client = connect();
      connections++;
    }
    group.advance(1);
  }
  assert.ok(connections > 1, 'it was sent back');
  group.advance(5000);
  assert.ok(client.isLost);
});

test('a client blocked on a queue is disconnected without an error in a failover', () => {
  const group = new Group(4);
  group.settle();
  const [leader] = group.sentinels;
  const { address } = group.primary.machine;
  const platform = group.world.addMachine('worker').boot();
  const worker = BlockingClient.connect(group.world, platform, { host: address, port: serverPort });
  worker.send(['BRPOP', 'celery', 'celery:3', 'celery:6', 'celery:9', 1000]);
  group.advance(10);
  group.order(leader.machine, sentinelPort, ['SENTINEL', 'FAILOVER', primaryName]);
  group.until(() => worker.isLost);
  assert.ok(!worker.hasReply);
  group.until(() => group.isAgreed() && group.primary.machine.address !== address);
});

test('a primary that hangs when asked to hand over does not hand over when it resumes', () => {
  const group = new Group(4);
  group.settle();
  const old = group.primary;
  const [{ machine, node }] = group.sentinels;
  group.order(machine, sentinelPort, ['SENTINEL', 'FAILOVER', primaryName]);
  group.until(() => node?.sentinel.state.primaries.get(primaryName)?.handover === 'asked');
  old.machine.pause();
  const hungUs = group.world.nowUs;
  group.until(() => group.servers.some((server) => server !== old && server.isPrimary));
  const tookMs = (group.world.nowUs - hungUs) / 1000;
  assert.ok(tookMs < 2 * group.plan.downAfterMs + 200, `${tookMs} ms`);
  old.machine.resume();
  group.until(() => group.isAgreed());
  assert.ok(!old.isPrimary);
  const lines = old.machine.lines.join('\n');
  assert.ok(!lines.includes('FAILOVER requested'), lines);
});

/** Returns a group whose primary hung with an unreplicated write and was replaced. */
function groupWithLostWrite(...lines: string[]) {
  const group = new Group(4, { shards: [2], serverLines: () => lines });
  group.settle();
  const [old, successor] = group.servers;
  group.world.wire.cut(old.machine, successor.machine);
  group.order(old.machine, serverPort, ['SET', 'lost', '1']);
  group.advance(100);
  old.machine.pause();
  group.until(() => successor.isPrimary);
  return { group, successor, old };
}

test('lost writes are reported once, and later planned failovers lose none', () => {
  const { group, successor, old } = groupWithLostWrite();
  group.world.wire.heal(old.machine, successor.machine);
  old.machine.resume();
  group.until(() => group.isAgreed());
  group.advance(20_000);
  for (const { machine } of group.sentinels) {
    const before = group.primary;
    group.order(machine, sentinelPort, ['SENTINEL', 'FAILOVER', primaryName]);
    group.until(() => group.isAgreed() && group.primary !== before);
    group.advance(20_000);
  }
  for (const { machine } of group.sentinels) {
    assert.equal(machine.lines.filter((line) => line.includes('+lost-writes')).length, 1);
  }
});

test('a Sentinel with a full disk does not flood its log', () => {
  const group = new Group(1);
  group.settle();
  const [{ machine }] = group.sentinels;
  group.sentinels[0].isDiskFull = true;
  group.primary.machine.stop();
  group.advance(25_000);
  const complaints = machine.lines.filter((line) => line.includes('not able to save'));
  assert.equal(complaints.length, 3);
});

test('Sentinels report lost writes that a full disk cannot store, and their resolution', () => {
  // By default, the server would keep the lost writes in memory and continue.
  const { group, successor, old } = groupWithLostWrite('replica-on-rollback refuse');
  old.isDiskFull = true;
  group.world.wire.heal(old.machine, successor.machine);
  old.machine.resume();
  const areTold = (event: string): boolean =>
    group.sentinels.every(({ machine }) => machine.lines.some((line) => line.includes(event)));
  group.until(() => areTold('+unsaved-writes'));
  assert.ok(!areTold('+lost-writes'));
  old.isDiskFull = false;
  group.until(() => areTold('+lost-writes'));
});

test('a request to hand over that is read too late is refused', () => {
  const group = new Group(4, { sentinels: 1 });
  group.settle();
  const [old, { machine }] = group.servers;
  const order = (beforeMs: number): void => {
    const to = ['FAILOVER', 'TO', machine.address, String(serverPort)];
    group.order(old.machine, serverPort, [...to, 'BEFORE', String(beforeMs)]);
    group.advance(500);
  };
  order(group.world.wallMs - 1);
  assert.ok(old.isPrimary);
  order(group.world.wallMs + 100);
  assert.ok(!old.isPrimary);
});

test('a server of priority 0 is never promoted, and the one with most data is preferred', () => {
  const serverLines = (i: number): string[] => [`replica-priority ${i === 1 ? 0 : 100}`];
  const group = new Group(5, { shards: [4], serverLines });
  group.settle();
  const [old, unwilling, behind, ahead] = group.servers;
  group.world.wire.cut(old.machine, behind.machine);
  const to = { host: old.machine.address, port: serverPort };
  const writer = BlockingClient.connect(group.world, group.world.addMachine('writer').boot(), to);
  assert.equal(writer.ask('SET', 'key', 'value'), 'OK');
  group.advance(100);
  old.machine.stop();
  group.world.wire.heal(old.machine, behind.machine);
  group.until(() => group.isAgreed());
  assert.equal(group.primary, ahead);
  assert.ok(!unwilling.isPrimary);
});

test('Sentinels that use host names follow servers to new addresses', () => {
  const group = new Group(5, { usesNames: true });
  group.settle();
  for (const [i, member] of group.servers.entries()) {
    member.machine.stop();
    member.machine.address = `10.0.1.${i + 1}`;
    group.advance(5000);
    member.boot();
    group.until(() => member.server !== undefined && group.isAgreed(), 60_000_000);
  }
  const replicas = group.servers.filter(({ isPrimary }) => !isPrimary);
  group.until(() =>
    replicas.every(({ server }) => server?.replication.link?.state === 'connected'),
  );
  assert.match(group.sentinels[1].reportedPrimary(), /^10\.0\.1\./);
});

for (const joins of ['before', 'long after'] as const) {
  test(`a replica that joins a primary ${joins} its failover belongs to the group or a chain`, () => {
    const group = new Group(1);
    const [old, successor, late] = group.servers;
    late.machine.stop();
    group.advance(12_000);
    if (joins === 'before') {
      late.boot();
      group.until(() => late.server?.replication.link?.state === 'connected');
    }
    const knowsAll = (): boolean => group.sentinels.some((each) => group.knowsAll(each));
    assert.equal(knowsAll(), false);
    old.machine.stop();
    group.until(() => successor.isPrimary);
    group.advance(60_000);
    old.boot();
    group.advance(60_000);
    if (joins === 'long after') late.boot();
    group.advance(30_000);
    const isAdopted = joins === 'before';
    assert.equal(late.follows, (isAdopted ? successor : old).machine.address);
    assert.equal(knowsAll(), isAdopted);
  });
}
