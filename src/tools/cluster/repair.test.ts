/**
 * Tests repairs on a model of nodes that follow Redis's rules for one slot. One of these rules can
 * lose data. When the slot's owner learns of another owner with a higher epoch, it deletes its
 * keys, unless it is importing the slot. This can happen between any two steps of a repair.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Prng } from '../../common/base/prng.ts';
import { slowTest } from '../../common/base/slow-test.conformance.ts';
import type { ClusterNode } from '../client/cluster-node.ts';
import { coverSlots, type Holder, repairOpenSlot, type Step, takeSlot } from './repair.ts';
import { nodeOf } from './testing.ts';

const slot = 5;

class ModelNode {
  readonly id: string;
  /** The slot's owner in this node's view. */
  owner = '';
  epoch = 1;
  migratingTo = '';
  importingFrom = '';
  keys = new Set<number>();

  constructor(id: string) {
    this.id = id;
  }

  get isOwner(): boolean {
    return this.owner === this.id;
  }

  get isOpen(): boolean {
    return this.migratingTo !== '' || this.importingFrom !== '';
  }

  /** The state that the tool receives. */
  get holder(): Holder<ClusterNode> {
    const { id, keys, migratingTo, importingFrom } = this;
    const open = (other: string): Map<number, string> =>
      new Map(other === '' ? [] : [[slot, other]]);
    const node = nodeOf(id, {
      slots: this.isOwner ? [[slot, slot]] : [],
      migrating: open(migratingTo),
      importing: open(importingFrom),
    });
    return { node, keys: keys.size };
  }

  close(): void {
    this.migratingTo = '';
    this.importingFrom = '';
  }
}

class Model {
  readonly nodes: readonly ModelNode[];

  constructor(names: string) {
    this.nodes = [...names].map((id) => new ModelNode(id));
  }

  get(id: string): ModelNode {
    return this.nodes.find((node) => node.id === id) ?? assert.fail(id);
  }

  /** Delivers every node's state to all others. */
  gossip(): void {
    const owners = this.nodes.filter((node) => node.isOwner);
    for (const node of this.nodes) {
      if (node.importingFrom !== '') continue;
      const claim = owners.find((owner) => owner !== node && owner.epoch > node.epoch);
      if (claim === undefined && node.isOwner) continue;
      const latest = [...owners].sort((one, other) => other.epoch - one.epoch)[0];
      if (latest === undefined || latest === node) continue;
      if (node.isOwner) node.keys.clear();
      node.owner = latest.id;
    }
  }

  perform(step: Step<ClusterNode>): void {
    switch (step.do) {
      case 'say':
        break;
      case 'take':
        this.#own(this.get(step.node.id));
        break;
      case 'yield': {
        const node = this.get(step.node.id);
        node.owner = step.owner.id;
        node.importingFrom = step.owner.id;
        break;
      }
      case 'gather':
        this.#gather(this.get(step.source.id), this.get(step.owner.id));
        break;
      case 'move': {
        const [source, target] = [this.get(step.source.id), this.get(step.target.id)];
        assert.ok(source.isOwner && !target.isOwner, 'a move begins at the owner');
        copy(source, target);
        this.#own(target);
        source.migratingTo = '';
        this.#announce(target);
        break;
      }
      case 'close':
        this.get(step.node.id).close();
        break;
      case 'announce':
        this.#announce(this.get(step.owner.id));
        break;
    }
  }

  #own(node: ModelNode): void {
    node.owner = node.id;
    node.epoch = Math.max(...this.nodes.map(({ epoch }) => epoch)) + 1;
    node.close();
  }

  #gather(source: ModelNode, owner: ModelNode): void {
    assert.notEqual(source.importingFrom, '', 'a node that is not the owner only migrates so');
    assert.ok(owner.isOwner);
    copy(source, owner);
  }

  #announce(owner: ModelNode): void {
    for (const node of this.nodes) {
      if (node === owner) continue;
      assert.ok(!node.isOwner || node.keys.size === 0, 'an owner with keys refuses');
      node.owner = owner.id;
    }
  }
}

function copy(source: ModelNode, target: ModelNode): void {
  for (const key of source.keys) target.keys.add(key);
  source.keys.clear();
}

function repair(model: Model): Step<ClusterNode>[] {
  const steps = repairOpenSlot(
    slot,
    model.nodes.map(({ holder }) => holder),
  );
  return steps ?? assert.fail('there is a primary');
}

function check(model: Model, steps: readonly Step<ClusterNode>[]): void {
  const keys = new Set(model.nodes.flatMap((node) => [...node.keys]));
  for (const step of steps) {
    model.perform(step);
    model.gossip();
  }
  const [owner, ...others] = model.nodes.filter((node) => node.isOwner);
  assert.equal(others.length, 0, 'one owner');
  assert.deepEqual([...owner.keys].sort(), [...keys].sort(), 'all keys are there');
  for (const node of model.nodes) {
    assert.equal(node.owner, owner.id);
    assert.equal(node.isOpen, false, `${node.id} is closed`);
  }
}

/** Returns the state left by a migration that was interrupted at `step`. */
function interrupted(step: number): Model {
  const model = new Model('abc');
  const [a, b] = model.nodes;
  for (const node of model.nodes) node.owner = 'a';
  a.keys = new Set([1, 2, 3]);
  if (step >= 1) b.importingFrom = 'a';
  if (step >= 2) a.migratingTo = 'b';
  if (step >= 3) {
    a.keys = new Set([3]);
    b.keys = new Set([1, 2]);
  }
  if (step >= 4) {
    a.keys = new Set();
    b.keys = new Set([1, 2, 3]);
  }
  if (step >= 5) {
    b.owner = 'b';
    b.epoch = 2;
    b.importingFrom = '';
  }
  return model;
}

const kinds = (steps: readonly Step<ClusterNode>[]): string[] =>
  steps.map((step) => step.do).filter((kind) => kind !== 'say');

test('a migration interrupted at any step is repaired, and finished if it had begun', () => {
  const plans = [1, 2, 3, 4, 5].map((step) => {
    const model = interrupted(step);
    const steps = repair(model);
    check(model, steps);
    return kinds(steps).join(' ');
  });
  assert.deepEqual(plans.slice(1, 4), ['move', 'move', 'move']);
});

test('a migration whose target was replaced is finished with the successor', () => {
  const model = interrupted(3);
  // No primary has this ID any more.
  model.get('a').migratingTo = 'former';
  const steps = repair(model);
  assert.deepEqual(kinds(steps), ['move']);
  check(model, steps);
});

test('a migrating slot without a target is closed', () => {
  const model = interrupted(2);
  model.get('b').importingFrom = '';
  const steps = repair(model);
  assert.deepEqual(kinds(steps), ['close']);
  check(model, steps);
});

slowTest('whatever state the nodes are in, no key is lost and one node has them all', () => {
  for (let seed = 0; seed < 5000; seed++) {
    const random = new Prng(seed);
    const model = new Model('abcd'.slice(0, 2 + random.below(3)));
    const ids = ['', ...model.nodes.map(({ id }) => id)];
    const pick = (node: ModelNode): string => {
      const id = ids[random.below(ids.length)];
      return id === node.id ? '' : id;
    };
    for (const node of model.nodes) {
      node.owner = ids[random.below(ids.length)];
      node.epoch = 1 + random.below(3);
      if (node.isOwner) node.migratingTo = pick(node);
      else node.importingFrom = pick(node);
      for (let key = 0; key < 4; key++) if (random.chance(0.3)) node.keys.add(key);
    }
    model.gossip();
    const isOpen = model.nodes.some((node) => node.isOpen);
    if (isOpen) check(model, repair(model));
  }
});

test('a slot without an owner goes to the node with most of its keys', () => {
  const model = new Model('abc');
  model.get('b').keys = new Set([1, 2]);
  model.get('c').keys = new Set([3]);
  const holders = model.nodes.map(({ holder }) => holder);
  const nodes = holders.map(({ node }) => node);
  const { keyless, single, scattered } = coverSlots([{ slot, holders }], nodes);
  assert.deepEqual([keyless, single], [[], []]);
  assert.equal(scattered[0].owner.id, 'b');
  check(model, takeSlot(scattered[0]));
});

test('slots without keys are spread over the nodes that have few', () => {
  const nodes = [nodeOf('a', { slots: [[0, 9]] }), nodeOf('b', { slots: [[10, 18]] })];
  const slots = [20, 21, 22].map((missing) => ({
    slot: missing,
    holders: nodes.map((node) => ({ node, keys: 0 })),
  }));
  const { keyless } = coverSlots(slots, nodes);
  assert.deepEqual(
    keyless.map(({ owner }) => owner.id),
    ['b', 'a', 'b'],
  );
});
