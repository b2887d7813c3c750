/** Planned failovers between servers whose configurations differ. */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import type { Session } from '../../../database/engine/session.ts';
import { silenceMs } from '../../../topologies/sentinel/health.ts';
import { textOf } from '../answer.ts';
import { RequestClient } from '../request-client.ts';
import { serverPort } from '../simulation.ts';
import { Group, type GroupPlan, primaryName, sentinelPort } from './group.ts';

const noFailover = 'rename-command FAILOVER ""';
const defaults = { shards: [2], downAfterMs: 30_000, failoverTimeoutMs: 180_000 };
/** No other Sentinel can abort the handover. */
const alone = { sentinels: 1, quorum: 1 };

function pairWith(primary: readonly string[], replica: readonly string[] = [], seed = 1): Group {
  const serverLines = (i: number): readonly string[] => (i === 0 ? primary : replica);
  const group = new Group(seed, { ...defaults, serverLines });
  group.settle();
  return group;
}

function pairOf(plan: Partial<GroupPlan>): Group {
  const group = new Group(1, { ...defaults, ...plan });
  group.settle();
  return group;
}

function requestFailover(group: Group, sentinel = 0): void {
  const { machine } = group.sentinels[sentinel];
  group.order(machine, sentinelPort, ['SENTINEL', 'FAILOVER', primaryName]);
}

function logOf({ sentinels }: Group): string {
  return sentinels[0].machine.lines.join('\n');
}

/** Adds keys to the first server until a write fails, and counts those that are acknowledged. */
function startWriter({ servers, world }: Group): { acknowledged: number } {
  const client = new RequestClient(world.addMachine('writer').boot());
  const writer = { acknowledged: 0 };
  const write = (): void =>
    client.ask(servers[0].machine.address, ['SET', `k${writer.acknowledged}`, 'v'], (reply) => {
      if (textOf(reply) !== 'OK') return;
      writer.acknowledged++;
      write();
    });
  write();
  return writer;
}

function isPaused({ servers: [{ server }] }: Group): boolean {
  return server?.engine.pause.isActive(server.engine.keyspace.nowMs) === true;
}

test('without a handover, the old primary of a single replica is demoted at once', () => {
  const group = pairWith(['user default on nopass ~* &* +@all -failover -client|pause']);
  const [old, successor] = group.servers;
  requestFailover(group);
  group.until(() => successor.isPrimary);
  group.until(() => !old.isPrimary, 50_000);
  assert.match(logOf(group), /\+failover-without-handover .* NOPERM/);
});

test('after a handover to a single replica, both servers save their roles at once', () => {
  const group = pairWith([]);
  requestFailover(group);
  group.until(() => logOf(group).includes('+switch-master'));
  // Nothing can be repeated on a new connection.
  for (const { machine } of group.sentinels) machine.pause();
  group.advance(100);
  for (const { machine } of group.servers) assert.match(machine.lines.join(), /CONFIG REWRITE/);
});

for (const [problem, primary, replica, cause] of [
  ['has no FAILOVER', [noFailover], [], /unknown command/],
  ['has a wrong masterauth', ['masterauth wrong'], [], /masterauth/],
  ['may not PSYNC', [], ['user default on nopass ~* &* +@all -psync'], /rejected psync/],
] as const) {
  test(`a primary that ${problem} is replaced within a second and loses no write`, () => {
    for (const operators of [1, 2]) {
      const group = pairWith(primary, replica, operators);
      const [old, successor] = group.servers;
      const writer = startWriter(group);
      group.advance(20);
      for (let i = 0; i < operators; i++) requestFailover(group, i);
      group.until(() => successor.isPrimary && !old.isPrimary && !isPaused(group), 1_000_000);
      group.until(() => group.isAgreed());
      const keys = successor.server?.engine.keyspace.databases[0].size ?? 0;
      assert.ok(writer.acknowledged > 0 && keys >= writer.acknowledged);
      if (operators === 1) assert.match(logOf(group), cause);
    }
  });
}

for (const isKilled of [false, true]) {
  const fault = isKilled ? 'the Sentinel dies' : 'the replica never catches up';
  test(`a paused primary accepts writes again if ${fault}`, () => {
    const group = pairWith([noFailover]);
    const [old, successor] = group.servers;
    group.world.wire.cut(old.machine, successor.machine);
    group.order(old.machine, serverPort, ['SET', 'k', 'v']);
    requestFailover(group);
    group.until(() => isPaused(group));
    if (isKilled) group.sentinels[0].machine.stop();
    group.until(() => !isPaused(group), isKilled ? 3_200_000 : 10_200_000);
    assert.deepEqual([old.isPrimary, successor.isPrimary], [true, false]);
    assert.equal(logOf(group).includes('-failover-abort-slave-timeout'), !isKilled);
  });
}

for (const method of ['FAILOVER', 'CLIENT PAUSE']) {
  test(`a primary that other Sentinels replace during ${method} acknowledges no more`, () => {
    const serverLines = (): string[] => (method === 'FAILOVER' ? [] : [noFailover]);
    for (const seed of [1, 2]) {
      const group = new Group(seed, { shards: [2], failoverTimeoutMs: 60_000, serverLines });
      group.settle();
      const [old, successor] = group.servers;
      const cut = () => group.world.wire.cut(old.machine, successor.machine);
      // FAILOVER pauses only after it has reached the replica.
      if (method !== 'FAILOVER') cut();
      const writer = startWriter(group);
      group.advance(20);
      requestFailover(group);
      group.until(() => isPaused(group));
      if (method === 'FAILOVER') cut();
      group.advance(100);
      const { acknowledged } = writer;
      group.until(() => successor.isPrimary, 9_000_000);
      group.until(() => !old.isPrimary && !isPaused(group), 500_000);
      group.advance(100);
      assert.match(logOf(group), /\+new-epoch 2/);
      assert.equal(writer.acknowledged, acknowledged);
    }
  });
}

/** Starts a handover, and stalls the replica just before it reads the request to take over. */
function stallSuccessor(group: Group): void {
  const [old, successor] = group.servers;
  requestFailover(group);
  group.until(() => old.server?.replication.link?.hasSentPsync === true);
  successor.machine.pause();
}

function hasEnded(group: Group): boolean {
  return /-failover-abort|\+switch-master/.test(logOf(group));
}

/** Makes the successor take over as soon as it reads the request, as Redis does. */
function actLikeRedis(t: TestContext, { servers: [, { server }] }: Group): void {
  const { takeover } = server?.replication ?? assert.fail();
  const requested = takeover.requested.bind(takeover);
  t.mock.method(takeover, 'requested', (session: Session) => requested(session, -1));
}

test('a primary does not take writes again while its silent successor may have taken over', (t) => {
  const group = pairWith([]);
  actLikeRedis(t, group);
  const [old, successor] = group.servers;
  stallSuccessor(group);
  for (const { machine } of [old, ...group.sentinels])
    group.world.wire.cut(successor.machine, machine);
  successor.machine.resume();
  group.advance(25_000);
  assert.deepEqual([old.isPrimary, successor.isPrimary], [false, true]);
  group.world.wire.healAll();
  group.until(() => group.isAgreed(), 10_000_000);
  assert.doesNotMatch(logOf(group), /-failover-abort/);
});

test('a successor that stalls until the handover is aborted does not take over afterwards', () => {
  const group = pairWith([]);
  const [old, successor] = group.servers;
  stallSuccessor(group);
  group.until(() => hasEnded(group), 32_000_000);
  assert.equal(old.isPrimary, true);
  successor.machine.resume();
  group.until(
    () => successor.isPrimary || successor.server?.replication.id === old.server?.replication.id,
  );
  assert.equal(successor.isPrimary, false);
});

test('a Redis successor that takes over after the abort is demoted, and never announced', (t) => {
  const group = pairOf({ downAfterMs: 5000 });
  const [old, successor] = group.servers;
  actLikeRedis(t, group);
  stallSuccessor(group);
  group.until(() => hasEnded(group) && old.isPrimary, 7_000_000);
  const writer = startWriter(group);
  group.advance(100);
  successor.machine.resume();
  group.until(() => successor.isPrimary);
  group.until(() => !successor.isPrimary, 1_200_000);
  assert.ok(group.isAgreed() && old.isPrimary && writer.acknowledged > 0);
  assert.doesNotMatch(logOf(group), /\+switch-master/);
});

test('a promotion that arrives after the pause has ended loses no write', () => {
  const group = pairWith([noFailover]);
  const [old, successor] = group.servers;
  requestFailover(group);
  group.until(() => logOf(group).includes('+failover-state-wait-promotion'));
  successor.machine.pause();
  group.until(() => !isPaused(group), 5_200_000);
  group.order(old.machine, serverPort, ['SET', 'k', 'v']);
  group.advance(100);
  successor.machine.resume();
  group.until(() => successor.isPrimary);
  group.until(() => !successor.isPrimary, 100_000);
  group.until(() => successor.hasKeys, 9_000_000);
  assert.ok(old.isPrimary && old.hasKeys);
});

test('a second handover does not adopt the late takeover of the first', (t) => {
  const group = pairOf({ failoverTimeoutMs: 2000 });
  const [old, successor] = group.servers;
  actLikeRedis(t, group);
  stallSuccessor(group);
  group.until(() => hasEnded(group) && old.isPrimary, 7_000_000);
  group.order(old.machine, serverPort, ['SET', 'k', 'v']);
  // This Sentinel knows nothing of the first attempt.
  const { machine, node } = group.sentinels[1];
  const watched = node?.sentinel.state.primaries.get(primaryName);
  requestFailover(group, 1);
  const endUs = group.world.nowUs + 500_000;
  group.until(() => watched?.handover === 'asked' || group.world.nowUs > endUs);
  assert.equal(watched?.isFailingOver, true);
  group.world.wire.cut(old.machine, machine);
  successor.machine.resume();
  group.advance(300);
  group.world.wire.healAll();
  group.until(() => watched?.isFailingOver === false && successor.hasKeys, 12_000_000);
  assert.ok(old.hasKeys);
});

test('a successor that is promoted before it has caught up is not announced', () => {
  const group = pairWith([noFailover]);
  const [old, successor] = group.servers;
  group.world.wire.cut(old.machine, successor.machine);
  group.order(old.machine, serverPort, ['SET', 'k', 'v']);
  requestFailover(group);
  group.until(() => isPaused(group));
  // The request of an earlier attempt, which was delayed in the network.
  group.order(successor.machine, serverPort, ['REPLICAOF', 'NO', 'ONE']);
  group.until(() => hasEnded(group), 11_000_000);
  group.world.wire.healAll();
  group.until(() => successor.hasKeys, 20_000_000);
  assert.ok(old.isPrimary && old.hasKeys);
});

test('Sentinel promotes a successor that the confirmation of the primary does not reach', () => {
  const group = pairWith([]);
  const [old, successor] = group.servers;
  requestFailover(group);
  group.until(() => successor.machine.lines.some((line) => line.includes('Failover request')));
  group.world.wire.cut(old.machine, successor.machine);
  group.until(() => successor.isPrimary && group.isAgreed(), 3_000_000);
});

for (const isBack of [true, false]) {
  test(`a stalled handover is aborted if its Sentinel ${isBack ? 'restarts' : 'dies'}`, () => {
    const group = pairOf({ downAfterMs: 5000, ...(isBack && alone) });
    const [old] = group.servers;
    const [sentinel] = group.sentinels;
    stallSuccessor(group);
    sentinel.machine.stop();
    if (isBack) sentinel.boot();
    group.advance(4500);
    assert.equal(old.isPrimary, false);
    group.until(() => old.isPrimary, isBack ? 2_000_000 : 5_000_000);
  });
}

for (const method of ['FAILOVER', 'CLIENT PAUSE']) {
  test(`a handover with ${method} succeeds with a round trip of 0.9 seconds`, () => {
    const group = pairWith(method === 'FAILOVER' ? [] : [noFailover]);
    const [old, successor] = group.servers;
    for (const { machine } of [...group.servers, ...group.sentinels]) machine.lateMs = 450;
    group.advance(5000);
    const writer = startWriter(group);
    requestFailover(group);
    group.until(() => successor.isPrimary && !old.isPrimary && group.isAgreed(), 20_000_000);
    const keys = successor.server?.engine.keyspace.databases[0].size ?? 0;
    assert.ok(writer.acknowledged > 0 && keys >= writer.acknowledged);
    assert.doesNotMatch(logOf(group), /-failover-abort|without-handover/);
  });
}

for (const silent of ['primary', 'successor']) {
  test(`a handover with a silent ${silent} ends within failover-timeout`, () => {
    const group = pairOf({ failoverTimeoutMs: 5000 });
    const [old, successor] = group.servers;
    if (silent === 'successor') stallSuccessor(group);
    else {
      old.machine.pause();
      requestFailover(group);
    }
    group.until(() => hasEnded(group), 5_100_000);
    (silent === 'primary' ? old : successor).machine.resume();
    group.advance(2000);
    assert.deepEqual([old.isPrimary, successor.isPrimary], [true, false]);
  });
}

test('a successor that resumes just before it is marked as down completes the handover', () => {
  const group = pairWith([]);
  const [old, successor] = group.servers;
  stallSuccessor(group);
  // The successor answers Sentinel before the request to take over reaches it.
  group.world.wire.cut(old.machine, successor.machine);
  group.advance(25_000);
  successor.machine.resume();
  group.advance(1000);
  group.world.wire.healAll();
  group.until(() => hasEnded(group), 3_000_000);
  assert.doesNotMatch(logOf(group), /-failover-abort/);
});

test('a FAILOVER ABORT that is lost with its connection is sent again', () => {
  const group = pairOf(alone);
  const [old] = group.servers;
  const [{ machine: sentinel }] = group.sentinels;
  stallSuccessor(group);
  group.until(() => logOf(group).includes('+sdown slave'));
  group.world.wire.cut(sentinel, old.machine);
  group.advance(300);
  group.order(old.machine, serverPort, ['CLIENT', 'KILL', 'TYPE', 'normal']);
  group.advance(100);
  group.world.wire.healAll();
  group.advance(1000);
  assert.equal(old.isPrimary, false);
  group.until(() => old.isPrimary, 11_000_000);
});

test('a handover is aborted within two seconds if the successor dies', () => {
  const group = pairWith([]);
  const [old, successor] = group.servers;
  stallSuccessor(group);
  successor.machine.stop();
  group.until(() => hasEnded(group), 2_000_000);
  assert.equal(old.isPrimary, true);
});

for (const delayMs of [1000, 15_000]) {
  test(`Sentinel adopts a handover that ends while FAILOVER ABORT is ${delayMs} ms late`, () => {
    const group = pairOf(alone);
    const [old, successor] = group.servers;
    const [{ machine: sentinel }] = group.sentinels;
    const { wire } = group.world;
    stallSuccessor(group);
    group.until(() => logOf(group).includes('+sdown slave'));
    wire.cut(sentinel, old.machine);
    successor.machine.resume();
    group.advance(delayMs);
    wire.healAll();
    group.until(() => hasEnded(group), 3_000_000);
    assert.deepEqual([old.isPrimary, successor.isPrimary], [false, true]);
    assert.doesNotMatch(logOf(group), /-failover-abort/);
  });
}

test('a late INFO reply from before the cancellation does not hide a completed handover', () => {
  const group = pairOf(alone);
  const [old, successor] = group.servers;
  const [{ machine: sentinel }] = group.sentinels;
  const { wire } = group.world;
  stallSuccessor(group);
  const state = group.sentinels[0].node?.sentinel.state;
  const promoted = state?.primaries.get(primaryName)?.promoted;
  assert(state !== undefined && promoted !== undefined);
  group.until(() => silenceMs(state, promoted) > 29_700);
  // The reply to one INFO is delayed, and so are FAILOVER ABORT and the INFO that follows it.
  wire.cut(old.machine, sentinel);
  group.advance(150);
  wire.cut(sentinel, old.machine);
  group.advance(1500);
  successor.machine.resume();
  group.until(() => successor.isPrimary);
  wire.heal(old.machine, sentinel);
  group.advance(1000);
  wire.healAll();
  group.until(() => hasEnded(group), 3_000_000);
  assert.equal(old.isPrimary, false);
  assert.doesNotMatch(logOf(group), /-failover-abort/);
});

test('a Sentinel does not mistake its own stall for a hung primary', () => {
  const group = pairWith([noFailover]);
  const [{ machine }] = group.sentinels;
  requestFailover(group);
  group.until(() => logOf(group).includes('+failover-state-send-failover'));
  machine.pause();
  group.advance(1000);
  machine.resume();
  group.until(() => group.servers[1].isPrimary && group.isAgreed());
  assert.doesNotMatch(logOf(group), /without-handover/);
});

test('an unfit replica is promoted after a warning, and a fit one without', () => {
  const lines = ['maxmemory 1gb', 'appendonly yes', 'user app on nopass'];
  const [fit, unfit] = [lines, ['maxmemory 100mb']].map((replica) => {
    const group = pairWith(lines, replica);
    requestFailover(group);
    group.until(() => group.servers[1].isPrimary && group.isAgreed());
    return logOf(group);
  });
  assert.doesNotMatch(fit, /unfit/);
  assert.match(unfit, /\+unfit-slave .*maxmemory.*appendonly.*ACL users.*: app.*send-failover/s);
});

test('a primary without replicas is asked for INFO every 10 seconds', () => {
  const group = new Group(1, { shards: [1], sentinels: 1, quorum: 1 });
  group.advance(15_000);
  const watched = group.sentinels[0].node?.sentinel.state.primaries.get(primaryName);
  const times = new Set<number | undefined>();
  for (let i = 0; i < 60; i++) {
    times.add(watched?.infoAskedMs);
    group.advance(1000);
  }
  assert.ok(times.size === 6 || times.size === 7, `${times.size} requests`);
});

for (const method of ['FAILOVER', 'CLIENT PAUSE']) {
  test(`a handover with ${method} waits for a busy primary and keeps its writes`, () => {
    // The primary stops before the request, or at some step of the handover.
    for (const lines of ['', '+failover-state-send-failover', '+failover-state-send-slaveof']) {
      if (method === 'FAILOVER' && lines.endsWith('slaveof')) continue;
      const group = pairWith(method === 'FAILOVER' ? [] : [noFailover]);
      const [old, successor] = group.servers;
      const writer = startWriter(group);
      group.advance(20);
      requestFailover(group);
      group.until(() => logOf(group).includes(lines));
      old.machine.pause();
      group.advance(12_000);
      assert.equal(successor.isPrimary, false);
      old.machine.resume();
      group.until(() => successor.isPrimary && group.isAgreed(), 5_000_000);
      const keys = successor.server?.engine.keyspace.databases[0].size ?? 0;
      assert.ok(writer.acknowledged > 0 && keys >= writer.acknowledged);
      assert.doesNotMatch(logOf(group), /without-handover/);
    }
  });
}

for (const [fault, limitMs] of [
  ['stop', 2000],
  ['pause', 32_000],
] as const) {
  test(`a Sentinel without a quorum forces out a primary after a ${fault}`, () => {
    const group = pairWith([]);
    for (const { machine } of group.sentinels.slice(1)) machine.stop();
    group.servers[0].machine[fault]();
    requestFailover(group);
    group.until(() => group.servers[1].isPrimary, limitMs * 1000);
  });
}
