/**
 * Tests the state machines of a slot migration's source and target, including the moment at which
 * the slots change owner.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Lab, type LabNode } from '../testing.ts';
import { grantMs, type SlotJob } from './job.ts';

const slots = [3, 4, 5];

interface Pair {
  readonly lab: Lab;
  readonly source: LabNode;
  readonly target: LabNode;
  readonly sent: SlotJob;
  readonly taken: SlotJob;
  /** Delivers a message to `node` as if the other node of the migration had sent it. */
  deliver(node: LabNode, ...words: string[]): void;
}

/**
 * Slots 3 to 5 are migrating from `a` to `b`, and `b` has all of their keys. `prepare` runs before
 * the migration begins.
 */
function pair(prepare?: (lab: Lab, target: LabNode) => void): Pair {
  const lab = new Lab();
  const [source, target] = ['a', 'b'].map((name) => lab.add(name));
  const all = Array.from({ length: 16_384 }, (_, slot) => slot);
  for (const [i, { cluster }] of [source, target].entries()) {
    cluster.currentEpoch = i + 1;
    cluster.myself.configEpoch = i + 1;
  }
  lab.input(source, () => source.cluster.operator.assign(all.slice(0, 8192), true));
  lab.input(target, () => target.cluster.operator.assign(all.slice(8192), true));
  const { settings } = source.cluster;
  const address = { host: '127.0.0.1', port: settings.port, tlsPort: 0, busPort: settings.busPort };
  lab.input(target, () => target.cluster.members.meet(address));
  lab.run(4000);
  prepare?.(lab, target);
  return begin(lab, source, target);
}

function begin(lab: Lab, source: LabNode, target: LabNode): Pair {
  const { exports } = source.cluster.slotMigrations;
  const { imports } = target.cluster.slotMigrations;
  const other = source.cluster.members.get(target.cluster.myself.id);
  assert.ok(other !== undefined);
  const ranges = [[3, 5]] as const;
  lab.input(source, () => exports.begin({ ranges, target: other }));
  const [sent] = source.cluster.slotMigrations.jobs;
  const order = { name: sent.name, ranges, sourceId: source.cluster.myself.id };
  lab.input(target, () => imports.establish(order));
  const [taken] = target.cluster.slotMigrations.jobs;
  const deliver = (node: LabNode, ...words: string[]): void => {
    const job = node === source ? sent : taken;
    for (const word of words) {
      lab.input(node, () => node.cluster.slotMigrations.heard(job, word));
    }
  };
  lab.input(source, () => {
    exports.opened(sent);
    exports.answered(sent, undefined);
    exports.snapshotStarted(sent);
    exports.copied(sent);
  });
  deliver(target, 'ack', 'snapshot-eof');
  if (hasRequestedPause(target)) deliver(source, 'request-pause');
  return { lab, source, target, sent, taken, deliver };
}

function hasRequestedPause({ steps }: LabNode): boolean {
  return steps.some((step) => step.is === 'say' && step.words[2] === 'REQUEST-PAUSE');
}

/**
 * Returns a migration in which the source has allowed the target to take over the slots, but the
 * target has not received that message yet.
 */
function granted(grantMsMax: number = grantMs.short): Pair {
  const ends = pair();
  for (const job of [ends.sent, ends.taken]) job.grantMsMax = grantMsMax;
  const { lab, sent, source, target, deliver } = ends;
  lab.input(source, () => source.cluster.slotMigrations.exports.caughtUp(sent));
  deliver(target, 'paused');
  deliver(source, 'request-failover');
  return ends;
}

function ownerOf({ cluster }: LabNode): string {
  const owners = new Set(slots.map((slot) => cluster.slots.owners[slot]?.id[0]));
  return [...owners].join();
}

function holdsOf({ cluster }: LabNode): string | undefined {
  return cluster.slotMigrations.exports.holds(4);
}

test('writes pause once the target has caught up, and reads from the grant until the end', () => {
  const { lab, sent, source, taken, target, deliver } = pair();
  assert.equal(holdsOf(source), undefined);
  lab.input(source, () => source.cluster.slotMigrations.exports.caughtUp(sent));
  assert.equal(holdsOf(source), 'writes');
  assert.deepEqual(
    source.steps.slice(-2).map((step) => (step.is === 'say' ? step.words[2] : step.is)),
    ['cut', 'PAUSED'],
  );
  deliver(target, 'paused');
  deliver(source, 'request-failover');
  assert.equal(holdsOf(source), 'all');
  assert.deepEqual([ownerOf(source), ownerOf(target)], ['a', 'a']);
  deliver(target, 'failover-granted');
  lab.deliver();
  assert.deepEqual([ownerOf(source), ownerOf(target)], ['b', 'b']);
  assert.equal(holdsOf(source), undefined);
  assert.deepEqual([sent.state, taken.state], ['success', 'success']);
  const propagated = target.steps.flatMap((step) =>
    step.is === 'propagate' ? [step.words[4]] : [],
  );
  assert.deepEqual(propagated, ['success'], 'replicas hear that the keys count');
});

test('slots that were just imported can migrate back immediately', () => {
  const there = pair();
  const { lab, source, target } = there;
  for (const isBack of [false, true]) {
    const [from, to] = isBack ? [target, source] : [source, target];
    const { sent, deliver } = isBack ? begin(lab, from, to) : there;
    lab.input(from, () => from.cluster.slotMigrations.exports.caughtUp(sent));
    deliver(to, 'paused');
    deliver(from, 'request-failover');
    deliver(to, 'failover-granted');
    lab.run(1000);
    assert.deepEqual([ownerOf(source), ownerOf(target)], Array(2).fill(to.name));
  }
});

test('a target that has just started requests the pause only when it can serve the slots', () => {
  const { lab, sent, source, taken, target, deliver } = pair((lab, target) => {
    lab.kill(target);
    lab.start(target);
    lab.run(500);
  });
  assert.equal(hasRequestedPause(target), false);
  lab.run(2000);
  assert.equal(hasRequestedPause(target), true);
  deliver(source, 'request-pause');
  lab.input(source, () => source.cluster.slotMigrations.exports.caughtUp(sent));
  deliver(target, 'paused');
  deliver(source, 'request-failover');
  deliver(target, 'failover-granted');
  lab.deliver();
  assert.deepEqual([sent.state, taken.state], ['success', 'success']);
});

test('an import fails without pausing the source if the cluster stays down', () => {
  const { lab, taken, target } = pair((lab, target) => {
    lab.input(target, () => target.cluster.operator.assign([9000], false));
  });
  lab.run(11_000);
  assert.equal(hasRequestedPause(target), false);
  assert.deepEqual([taken.state, taken.message], ['cleaning-up', 'The cluster is down']);
});

/** Handles MFSTART on the source. Any other node can stand for its replica. */
function requestManualFailover({ lab, source, target }: Pair): void {
  const node = source.cluster.members.get(target.cluster.myself.id);
  assert.ok(node?.link !== undefined);
  const { link } = node;
  lab.input(source, () => source.cluster.manual.requested(node, link));
}

test('a source grants no slots during its manual failover', () => {
  const migration = pair();
  const { lab, sent, source, target, deliver } = migration;
  lab.input(source, () => source.cluster.slotMigrations.exports.caughtUp(sent));
  deliver(target, 'paused');
  requestManualFailover(migration);
  deliver(source, 'request-failover');
  assert.equal(sent.state, 'failed');
  assert.equal(source.cluster.manual.isRunning, true);
});

test('a source begins no manual failover until its grant has an outcome', () => {
  const migration = granted();
  const { lab, source, target, deliver } = migration;
  requestManualFailover(migration);
  assert.equal(source.cluster.manual.isRunning, false);
  deliver(target, 'failover-granted');
  lab.deliver();
  requestManualFailover(migration);
  assert.equal(source.cluster.manual.isRunning, true);
});

test('a late grant is refused, and the source keeps its slots', () => {
  const { lab, sent, source, taken, target, deliver } = granted();
  lab.run(1100);
  assert.equal(holdsOf(source), 'all', 'it may still have happened');
  deliver(target, 'failover-granted');
  assert.equal(taken.state, 'cleaning-up');
  lab.run(3000);
  assert.equal(holdsOf(source), undefined);
  assert.equal(sent.state, 'failed');
  assert.deepEqual([ownerOf(source), ownerOf(target)], ['a', 'a']);
  assert.ok(source.cluster.myself.configEpoch > target.cluster.myself.configEpoch);
});

test('a source waits out a long grant, which a slow target can still use', () => {
  for (const delayMs of [4900, 5100]) {
    const { lab, sent, source, taken, target, deliver } = granted(grantMs.long);
    lab.run(delayMs);
    assert.equal(holdsOf(source), 'all');
    deliver(target, 'failover-granted');
    lab.run(2000);
    const [state, owner] = delayMs < grantMs.long ? ['success', 'b'] : ['failed', 'a'];
    assert.deepEqual([sent.state, ownerOf(source), ownerOf(target)], [state, owner, owner]);
    assert.equal(taken.isRunning, false);
  }
});

test('a source suspended after the grant first learns who owns its slots', () => {
  const { lab, sent, source, target, deliver } = granted();
  deliver(target, 'failover-granted');
  lab.pause(source, 8000);
  lab.run(1000);
  assert.equal(sent.state, 'success');
  assert.deepEqual([ownerOf(source), ownerOf(target)], ['b', 'b']);
});

test('a source that takes a new epoch after the grant does not claim the slots with it', () => {
  const { lab, sent, source, target, deliver } = granted();
  lab.cuts.add('ba');
  deliver(target, 'failover-granted');
  lab.run(500);
  // The target restarts, and no longer knows which node the slots came from.
  lab.kill(target);
  lab.cuts.clear();
  lab.input(source, () => source.cluster.takeNextEpoch());
  lab.input(source, () => source.cluster.takeNextEpoch());
  lab.start(target);
  lab.run(3000);
  assert.equal(sent.state, 'success');
  assert.deepEqual([ownerOf(source), ownerOf(target)], ['b', 'b']);
});

test('the source reclaims its slots if the target does not take them', () => {
  const { lab, sent, source, target } = granted();
  lab.input(source, () => {
    source.cluster.takeNextEpoch();
    source.cluster.gossip.announce();
  });
  lab.deliver();
  assert.deepEqual(target.cluster.slots.unclaimed.ranges(), [[3, 5]]);
  lab.run(4000);
  assert.equal(sent.state, 'failed');
  assert.deepEqual(target.cluster.slots.unclaimed.ranges(), []);
});

test('a failure before the grant only makes the target delete the imported keys', () => {
  const { lab, sent, source, taken, target } = pair();
  lab.input(source, () => source.cluster.slotMigrations.exports.caughtUp(sent));
  lab.input(source, () => assert.equal(source.cluster.slotMigrations.cancel(sent), true));
  assert.equal(holdsOf(source), undefined);
  const { slotMigrations } = target.cluster;
  assert.deepEqual(slotMigrations.imports.hidden, slots);
  lab.input(target, () => slotMigrations.lost(taken, 'gone'));
  assert.ok(target.steps.some((step) => step.is === 'clean'));
  assert.deepEqual(slotMigrations.imports.hidden, slots, 'until the last key has gone');
  lab.input(target, () => slotMigrations.imports.cleaned(taken));
  assert.deepEqual([taken.state, slotMigrations.imports.hidden], ['failed', []]);
});

test('a node promoted after an unfinished migration deletes its keys', () => {
  const { lab, source } = pair();
  const { imports } = source.cluster.slotMigrations;
  lab.input(source, () => imports.onAnnouncement({ name: 'f'.repeat(40), ranges: [[9000, 9001]] }));
  lab.input(source, () => source.cluster.operator.verify());
  const [job] = source.cluster.slotMigrations.jobs;
  assert.equal(job.state, 'cleaning-up');
  lab.input(source, () => imports.cleaned(job));
  const step = source.steps.at(-1);
  assert.ok(step?.is === 'propagate');
  assert.deepEqual(step.words.slice(2, 7), ['FINISH', 'STATE', 'failed', 'NAME', 'f'.repeat(40)]);
});
