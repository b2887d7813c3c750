import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  branchesOf,
  failoverPlan,
  isHealthy,
  lastSlots,
  movePlan,
  reachablePrimaries,
  slotCount,
  type Topology,
  type TopologyNode,
} from './topology.ts';
import { topologyFindings } from './topology-findings.ts';

const node = (id: string, more: Partial<TopologyNode> = {}): TopologyNode => ({
  id,
  address: `${id}:1`,
  role: 'primary',
  primary: null,
  offset: 0,
  lag: null,
  state: 'online',
  slots: [],
  memory: null,
  requestsPerSecond: null,
  version: null,
  isHere: false,
  ...more,
});

test('each node appears once, below its primary', () => {
  const nodes = [
    node('c', { primary: 'b' }),
    node('b', { primary: 'a' }),
    node('a', { slots: [[5, 9]] }),
    node('first', { slots: [[0, 4]] }),
    node('x', { primary: 'y' }),
    node('y', { primary: 'x' }),
    node('orphan', { primary: 'unknown' }),
  ];
  const trees = branchesOf(nodes);
  assert.deepEqual(
    trees.map((tree) => tree.node.id),
    ['first', 'a', 'orphan', 'x', 'y'],
  );
  assert.equal(trees[1].followers[0].followers[0].node.id, 'c');
  assert.ok(isHealthy(trees[1]));
  assert.ok(
    !isHealthy({
      node: nodes[1],
      followers: [{ node: node('z', { state: 'failed' }), followers: [] }],
    }),
  );
});

test('the last slots of a node go first', () => {
  const slots = [
    [0, 9],
    [20, 24],
  ] as const;
  assert.deepEqual(lastSlots(slots, 3), [[22, 24]]);
  assert.deepEqual(lastSlots(slots, 7), [
    [8, 9],
    [20, 24],
  ]);
  assert.equal(slotCount(lastSlots(slots, 100)), 15);
});

test('a failover is sent to the right node for each kind of topology', () => {
  const primary = node('p');
  const replica = node('r', { role: 'replica', primary: 'p', lag: 2048, state: 'loading' });
  const plan = failoverPlan({ kind: 'server', primary, replica });
  assert.deepEqual(plan.steps, [
    { address: 'p:1', command: ['FAILOVER', 'TO', 'r', '1', 'TIMEOUT', '10000'] },
  ]);
  assert.match(plan.happens[0], /lag: 2 KB/);
  assert.deepEqual(plan.warnings, ['r:1 is still syncing.']);
  assert.equal(failoverPlan({ kind: 'cluster', primary, replica }).steps[0].address, 'r:1');
  const sentinel = failoverPlan({ kind: 'sentinel', primary, replica, group: 'main' });
  assert.deepEqual(sentinel.steps[0].command, ['SENTINEL', 'FAILOVER', 'main']);
});

test('a migration plan names the slots and the amount of data', () => {
  const plan = movePlan(node('a', { slots: [[0, 99]], memory: 1024 }), node('b'), 25);
  assert.match(plan.happens[0], /^25 slots \(about 256 B\) will move to b:1: 75–99\.$/);
  assert.deepEqual(plan.steps[0].command.slice(2), ['SLOTSRANGE', '75', '99', 'NODE', 'b']);
});

const cluster = (nodes: readonly TopologyNode[], missing: Topology['missing'] = []): Topology => ({
  kind: 'cluster',
  nodes,
  moves: [],
  missing,
});
const textsOf = (topology: Topology): string[] =>
  topologyFindings(topology).map(({ text }) => text);
const [a, b] = [node('a', { slots: [[0, 99]] }), node('b', { slots: [[100, 199]] })];

test('a dead node and a shard without a working replica are reported', () => {
  const replica = node('r', { role: 'replica', primary: 'a' });
  const dead = node('old', { state: 'failed' });
  assert.deepEqual(textsOf(cluster([a, replica, b, dead], [{ node: 'old:1', why: 'No reply' }])), [
    'Node old:1 is down.',
    'Primary b:1 has no replica to fail over to.',
  ]);
  assert.deepEqual(textsOf(cluster([a, { ...replica, state: 'suspected' }, b])), [
    'Node r:1 is not responding.',
    'Primaries a:1, b:1 have no replica to fail over to.',
  ]);
  assert.deepEqual(textsOf(cluster([a, b])), []);
});

test('a node without a status is neither healthy nor offered as a target', () => {
  const topology = cluster([a, b, node('c', { state: 'failed' })], [{ node: 'b:1', why: 'BUSY' }]);
  assert.ok(textsOf(topology).includes('No status from b:1: BUSY'));
  assert.deepEqual(reachablePrimaries(topology), [a]);
});
