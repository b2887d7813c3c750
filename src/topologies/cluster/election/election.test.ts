import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Lab, type LabNode } from '../testing.ts';

const nodeTimeoutMs = 5000;
const slotsEach = 5461;

/** Creates primaries a, b and c, and the given replicas of a. */
function found(...replicas: string[]): { lab: Lab; nodes: LabNode[] } {
  const lab = new Lab();
  const nodes = ['a', 'b', 'c', ...replicas].map((name) => lab.add(name, { nodeTimeoutMs }));
  const [a] = nodes;
  for (const [i, node] of nodes.slice(0, 3).entries()) {
    const count = i === 2 ? slotsEach + 1 : slotsEach;
    const slots = Array.from({ length: count }, (_, k) => i * slotsEach + k);
    lab.input(node, () => node.cluster.operator.assign(slots, true));
  }
  for (const { cluster } of nodes.slice(1)) {
    const { busPort, port } = cluster.settings;
    lab.input(a, () => a.cluster.members.meet({ host: '127.0.0.1', port, tlsPort: 0, busPort }));
  }
  lab.run(10_000);
  for (const node of nodes.slice(3)) {
    lab.input(node, () => node.cluster.operator.replicate(a.cluster.myself.id));
  }
  lab.run(10_000);
  return { lab, nodes };
}

/** Makes node d request votes while it can reach only node b, and then kills node a. */
function wasteVote(lab: Lab): void {
  const d = lab.get('d');
  lab.cuts.add('da').add('dc');
  lab.input(d, () => d.cluster.operator.failOver('force'));
  lab.deliver();
  lab.cuts.clear();
  lab.kill(lab.get('a'));
}

/** Returns how long it takes for one of the replicas to be promoted. */
function awaitLeader(lab: Lab, replicas: readonly LabNode[]): number {
  const sinceMs = lab.nowMs;
  const leads = ({ cluster }: LabNode): boolean => cluster.myself.isPrimary;
  while (!replicas.some(leads) && lab.nowMs < sinceMs + 10 * nodeTimeoutMs) lab.run(100);
  return lab.nowMs - sinceMs;
}

/** Runs until a voter has refused node e because of its vote for node d. */
function awaitRefusal(lab: Lab): void {
  const isRefused = (line: string): boolean => line.includes("denied to e: can't vote");
  for (let ms = 0; ms < 2 * nodeTimeoutMs && !lab.lines.some(isRefused); ms += 100) lab.run(100);
  assert.ok(lab.lines.some(isRefused));
}

test('a replica that got a vote but lost gets that vote again within seconds', () => {
  const { lab, nodes } = found('d');
  const isLogged = (text: string): boolean => lab.lines.some((line) => line.includes(text));
  lab.kill(nodes[0]);
  for (let ms = 0; ms < 2 * nodeTimeoutMs && !isLogged('election delayed'); ms += 100) lab.run(100);
  lab.cuts.add('dc');
  lab.run(1100);
  lab.cuts.clear();
  assert.ok(isLogged('b: Failover auth granted to d') && nodes[3].cluster.myself.isReplica);
  const waitedMs = awaitLeader(lab, nodes.slice(3));
  assert.ok(waitedMs < 2500, `${waitedMs} ms`);
});

test('a sibling that is unaware of that vote gets a vote after the vote pause', () => {
  const { lab, nodes } = found('d', 'e');
  wasteVote(lab);
  lab.kill(lab.get('d'));
  const waitedMs = awaitLeader(lab, nodes.slice(4));
  assert.ok(lab.lines.some((line) => line.includes("denied to e: can't vote about this master")));
  assert.ok(waitedMs >= 2 * nodeTimeoutMs && waitedMs < 2.1 * nodeTimeoutMs, `${waitedMs} ms`);
});

test('a lagging sibling gets no vote, and the one with more data takes over', () => {
  const { lab, nodes } = found('d', 'e');
  const [a, , , d, e] = nodes;
  lab.cuts.add('ae');
  a.offset = 100;
  lab.run(100);
  wasteVote(lab);
  // Node d keeps its one vote, and gets no more until e has been refused.
  lab.cuts.add('dc');
  awaitRefusal(lab);
  lab.cuts.clear();
  awaitLeader(lab, [d, e]);
  assert.deepEqual([d.cluster.myself.isPrimary, e.cluster.myself.isPrimary], [true, false]);
});

test('a request received during the vote pause is denied once the first candidate has won', () => {
  const { lab, nodes } = found('d', 'e');
  const [, , , d, e] = nodes;
  wasteVote(lab);
  lab.cuts.add('db').add('dc').add('de');
  awaitRefusal(lab);
  lab.cuts.clear();
  lab.cuts.add('de');
  lab.input(d, () => d.cluster.operator.failOver('takeover'));
  lab.run(2 * nodeTimeoutMs);
  assert.ok(!lab.lines.some((line) => line.includes('b: Failover auth granted to e')));
  assert.deepEqual([d.cluster.myself.isPrimary, e.cluster.myself.isPrimary], [true, false]);
});

test('a replica refused for an old epoch retries before its sibling starts', () => {
  const { lab, nodes } = found('d', 'e');
  const [a, , , d, e] = nodes;
  lab.cuts.add('ad').add('ae');
  lab.input(a, () => {
    a.cluster.takeNextEpoch();
    a.cluster.gossip.announce();
  });
  lab.deliver();
  lab.kill(a);
  const count = (text: string): number => lab.lines.filter((line) => line.includes(text)).length;
  while (count('> reqEpoch') === 0 && lab.nowMs < e.heardMs + 3 * nodeTimeoutMs) lab.run(100);
  assert.equal(count('> reqEpoch'), 2);
  const waitedMs = awaitLeader(lab, [d, e]);
  assert.ok(waitedMs < 1000, `${waitedMs} ms`);
  assert.equal(count('Starting a failover election'), 2);
});

test('manual failovers in one shard can follow each other without a pause', () => {
  const { lab, nodes } = found('d', 'e');
  const [a, , , d, e] = nodes;
  for (const node of [d, a, e, a, d, e, d]) {
    lab.input(node, () => node.cluster.operator.failOver('plain'));
    assert.ok(awaitLeader(lab, [node]) <= 200, node.name);
    lab.run(200);
  }
});

test('a manual failover that has timed out does not keep the votes from a sibling', () => {
  const { lab, nodes } = found('d', 'e');
  const [, , , d, e] = nodes;
  Object.assign(d.cluster.settings, { manualFailoverMs: 300 });
  // All voters grant the request, but node d receives none of the votes.
  lab.cuts.add('ad').add('bd').add('cd');
  lab.input(d, () => d.cluster.operator.failOver('force'));
  lab.run(500);
  lab.cuts.clear();
  lab.input(e, () => e.cluster.operator.failOver('plain'));
  assert.ok(awaitLeader(lab, [e]) <= 200);
  assert.ok(d.cluster.myself.isReplica);
});

test('a sibling gets no vote while the first candidate may have won unnoticed', () => {
  const { lab, nodes } = found('d', 'e');
  const [, , , d, e] = nodes;
  lab.input(d, () => d.cluster.operator.failOver('force'));
  // The requests are on their way, but nothing that node d sends after its win arrives.
  for (const other of 'abce') lab.cuts.add(`d${other}`);
  lab.deliver();
  assert.ok(d.cluster.myself.isPrimary);
  lab.input(e, () => e.cluster.operator.failOver('force'));
  lab.run(nodeTimeoutMs);
  assert.ok(e.cluster.myself.isReplica);
});

test('a manual failover requests votes only once', () => {
  const { lab, nodes } = found('d');
  const d = nodes[3];
  lab.cuts.add('db').add('dc');
  lab.input(d, () => d.cluster.operator.failOver('plain'));
  lab.run(500);
  lab.cuts.clear();
  lab.run(d.cluster.settings.manualFailoverMs);
  assert.equal(lab.lines.filter((line) => line.includes('Starting a failover election')).length, 1);
  assert.ok(d.cluster.myself.isReplica);
});
