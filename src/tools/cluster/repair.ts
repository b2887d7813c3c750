/**
 * Plans the steps with which `--cluster fix` repairs a slot that is open (migrating or importing)
 * or uncovered (without an owner). The functions are pure. Their input is each node's state for the
 * slot and the number of keys that the node holds in the slot.
 *
 *   an interrupted migration          is completed
 *   a migration that never started    is closed
 *   anything else                     all keys move to one owner, which is announced to all nodes
 *
 * (1) The owner is the node to which the cluster configuration assigns the slot. If the slot is
 *     assigned to no node or to several, the node with the most keys becomes the owner.
 * (2) A node that holds keys but will not be the owner is set to importing before another node
 *     claims the slot. Otherwise the node that holds the keys would delete them on learning of the
 *     new owner.
 */

import type { ClusterNode } from '../client/cluster-node.ts';
import { address } from './description.ts';

/** A primary and the number of keys that it holds in the slot. */
export interface Holder<N> {
  readonly node: N;
  readonly keys: number;
}

export type Step<N> =
  | { readonly do: 'say'; readonly tone: Tone; readonly text: string }
  /** The node takes the slot and bumps its config epoch to the highest in the cluster. */
  | { readonly do: 'take'; readonly node: N }
  /** The node gives up the slot, but keeps the slot's keys until they are migrated; see (2). */
  | { readonly do: 'yield'; readonly node: N; readonly owner: N }
  /** Migrates the slot and its remaining keys. */
  | { readonly do: 'move'; readonly source: N; readonly target: N }
  /** Migrates only the keys, from a node that has the slot in the importing state. */
  | { readonly do: 'gather'; readonly source: N; readonly owner: N }
  | { readonly do: 'close'; readonly node: N }
  /** Announces the owner to the other nodes. */
  | { readonly do: 'announce'; readonly owner: N };

export type Tone = 'plain' | 'info' | 'warning';

/** Returns the repair steps. `holders` lists all primaries; if it is empty, returns undefined. */
export function repairOpenSlot<N extends ClusterNode>(
  slot: number,
  holders: readonly Holder<N>[],
): Step<N>[] | undefined {
  return holders.length === 0 ? undefined : new OpenSlot(slot, holders).repair();
}

class OpenSlot<N extends ClusterNode> {
  readonly #slot: number;
  readonly #holders: readonly Holder<N>[];
  readonly #steps: Step<N>[] = [];
  readonly #migrating: readonly N[];
  readonly #importing: readonly N[];

  constructor(slot: number, holders: readonly Holder<N>[]) {
    this.#slot = slot;
    this.#holders = holders;
    const nodes = holders.map(({ node }) => node);
    this.#migrating = nodes.filter((node) => node.migrating.has(slot));
    this.#importing = nodes.filter((node) => node.importing.has(slot));
  }

  repair(): Step<N>[] {
    this.#say('info', `>>> Fixing open slot ${this.#slot}`);
    for (const { node, keys } of this.#holders) {
      if (keys === 0 || node.slots.has(this.#slot)) continue;
      const where = `in non-owner node ${address(node)}`;
      this.#say('warning', `*** Found keys about slot ${this.#slot} ${where}!`);
    }
    this.#reportOpen('migrating', this.#migrating);
    this.#reportOpen('importing', this.#importing);
    const owners = this.#holders
      .map(({ node }) => node)
      .filter(({ slots }) => slots.has(this.#slot));
    const owner = owners.length === 1 ? owners[0] : undefined;
    if (owner === undefined) this.#gather(this.#choose(), owners);
    else if (this.#canFinish(owner)) this.#finish(owner);
    else if (this.#isOnlyMigrating(owner)) this.#close(owner);
    else this.#gather(owner, owners);
    return this.#steps;
  }

  /** True if the owner is migrating the slot to an importing node and no other node has keys. */
  #canFinish(owner: N): boolean {
    const target = this.#targetOf(owner);
    return (
      target?.importing.has(this.#slot) === true &&
      this.#holders.every(({ node, keys }) => keys === 0 || node === owner || node === target)
    );
  }

  /**
   * Returns the node to which `owner` is migrating the slot. If that node is no longer a primary
   * and exactly one node is importing the slot, returns the importing node instead.
   */
  #targetOf(owner: N): N | undefined {
    const id = owner.migrating.get(this.#slot);
    const named = this.#holders.find(({ node }) => node.id === id)?.node;
    const isAlone = id !== undefined && this.#importing.length === 1;
    return named ?? (isAlone ? this.#importing[0] : undefined);
  }

  #finish(source: N): void {
    const target = this.#targetOf(source);
    if (target === undefined) return;
    const others = this.#holders
      .map(({ node }) => node)
      .filter((node) => node !== source && node !== target && this.#isOpenAt(node));
    const way = `Moving slot ${this.#slot} from ${address(source)} to ${address(target)}`;
    if (others.length === 0) this.#say('info', `>>> Case 1: ${way}`);
    else this.#say('info', `>>> Case 3: ${way} and closing it on all the other importing nodes.`);
    this.#steps.push({ do: 'move', source, target });
    for (const node of others) this.#steps.push({ do: 'close', node });
  }

  #isOnlyMigrating(owner: N): boolean {
    const others = this.#holders.filter(({ node }) => node !== owner);
    return this.#importing.length === 0 && others.every(({ keys }) => keys === 0);
  }

  #close(owner: N): void {
    for (const node of this.#migrating) {
      this.#say('info', `>>> Case 4: Closing slot ${this.#slot} on ${address(node)}`);
      this.#steps.push({ do: 'close', node });
    }
    if (this.#migrating.some((node) => node !== owner)) this.#steps.push({ do: 'announce', owner });
  }

  /** Chooses the node with the most keys as the owner; see (1). */
  #choose(): N {
    this.#say('info', '>>> No single clear owner for the slot, selecting an owner by # of keys...');
    const owner = nodeWithMostKeys(this.#holders);
    this.#say('warning', `*** Configuring ${address(owner)} as the slot owner`);
    return owner;
  }

  #gather(owner: N, owners: readonly N[]): void {
    const sources = this.#holders
      .filter(({ node, keys }) => node !== owner && (keys > 0 || this.#isInvolved(node)))
      .map(({ node }) => node);
    for (const node of sources) this.#steps.push({ do: 'yield', node, owner });
    const isOwner = owners.length === 1 && owners[0] === owner;
    if (!isOwner) this.#steps.push({ do: 'take', node: owner });
    const what = `Moving all the ${this.#slot} slot keys to its owner ${address(owner)}`;
    this.#say('info', `>>> Case 2: ${what}`);
    for (const source of sources) {
      this.#steps.push({ do: 'gather', source, owner });
      this.#say('info', `>>> Setting ${this.#slot} as STABLE in ${address(source)}`);
      this.#steps.push({ do: 'close', node: source });
    }
    if (isOwner && this.#isOpenAt(owner)) this.#steps.push({ do: 'close', node: owner });
    this.#steps.push({ do: 'announce', owner });
  }

  #isInvolved(node: N): boolean {
    return node.slots.has(this.#slot) || this.#isOpenAt(node);
  }

  #isOpenAt(node: N): boolean {
    return node.migrating.has(this.#slot) || node.importing.has(this.#slot);
  }

  #reportOpen(state: string, nodes: readonly N[]): void {
    if (nodes.length === 0) return;
    this.#say('plain', `Set as ${state} in: ${nodes.map(address).join(',')}`);
  }

  #say(tone: Tone, text: string): void {
    this.#steps.push({ do: 'say', tone, text });
  }
}

/** Returns the node with the most keys. On a tie, the first in the list wins. */
export function nodeWithMostKeys<N>(holders: readonly Holder<N>[]): N {
  return holders.reduce((best, holder) => (holder.keys > best.keys ? holder : best)).node;
}

/** Uncovered slots, grouped by whether zero, one or several nodes hold their keys. */
export interface Coverage<N> {
  readonly keyless: readonly Cover<N>[];
  readonly single: readonly Cover<N>[];
  readonly scattered: readonly Cover<N>[];
}

export interface Cover<N> {
  readonly slot: number;
  readonly owner: N;
  /** Other nodes that hold keys of the slot. */
  readonly others: readonly N[];
}

/** Chooses owners for uncovered slots. Empty slots go to the nodes with the fewest slots. */
export function coverSlots<N extends ClusterNode>(
  slots: readonly { readonly slot: number; readonly holders: readonly Holder<N>[] }[],
  primaries: readonly N[],
): Coverage<N> {
  const keyless: Cover<N>[] = [];
  const single: Cover<N>[] = [];
  const scattered: Cover<N>[] = [];
  const sizes = new Map(primaries.map((node) => [node, node.slots.size]));
  for (const { slot, holders } of slots) {
    const withKeys = holders.filter(({ keys }) => keys > 0);
    const owner = withKeys.length === 0 ? smallest(sizes) : nodeWithMostKeys(withKeys);
    sizes.set(owner, (sizes.get(owner) ?? 0) + 1);
    const others = withKeys.map(({ node }) => node).filter((node) => node !== owner);
    const list = withKeys.length === 0 ? keyless : others.length === 0 ? single : scattered;
    list.push({ slot, owner, others });
  }
  return { keyless, single, scattered };
}

function smallest<N>(sizes: ReadonlyMap<N, number>): N {
  return [...sizes].reduce((best, entry) => (entry[1] < best[1] ? entry : best))[0];
}

/** Returns the steps that assign an uncovered slot and gather all of its keys. */
export function takeSlot<N extends ClusterNode>({ owner, others }: Cover<N>): Step<N>[] {
  return [
    ...others.map((node): Step<N> => ({ do: 'yield', node, owner })),
    { do: 'take', node: owner },
    ...others.flatMap((source): Step<N>[] => [
      { do: 'gather', source, owner },
      { do: 'close', node: source },
    ]),
  ];
}
