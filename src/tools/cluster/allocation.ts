/**
 * Pure functions that lay out a new cluster: the primaries, their slots and their replicas.
 *
 * Primaries are chosen round-robin across hosts, and a replica is placed on a different host from
 * its primary if possible. If some replicas still share a host with their primary or with each
 * other, pairs of replicas swap primaries. Swaps are used because two replicas may both have to
 * change before either is well placed.
 *
 * (1) The assignment of slots and replicas matches redis-cli's, except for the swaps, which are
 *     random in both tools. Slot ranges are computed in single precision, as in redis-cli, because
 *     the rounding determines where each range ends.
 * (2) The result includes swaps only if they improve the layout.
 */

import { slotCount } from '../../base/crc16.ts';
import type { Prng } from '../../base/prng.ts';
import type { NodeAddress } from '../client/address.ts';

export interface Share<N> {
  readonly node: N;
  readonly first: number;
  readonly last: number;
}

export interface Assignment<N> {
  readonly replica: N;
  readonly primary: N;
}

export interface Allocation<N> {
  readonly shares: readonly Share<N>[];
  readonly assignments: readonly Assignment<N>[];
  /** The number of leftover nodes, which become extra replicas. They come last in `assignments`. */
  readonly extraCount: number;
}

export const primariesMin = 3;

export function primaryCount(nodes: number, replicas: number): number {
  return Math.floor(nodes / (replicas + 1));
}

/** `replicas` is the number of replicas per primary. */
export function allocate<N extends NodeAddress>(
  nodes: readonly N[],
  replicas: number,
): Allocation<N> {
  const count = primaryCount(nodes.length, replicas);
  const ordered = fromHostsInTurn(nodes);
  const primaries = ordered.slice(0, count);
  const [first, ...others] = ordered.slice(count);
  const free = first === undefined ? [] : [...others, first];
  const assignments: Assignment<N>[] = [];
  const assign = (primary: N): void => {
    const elsewhere = free.findIndex((node) => node.host !== primary.host);
    const [replica] = free.splice(Math.max(elsewhere, 0), 1);
    if (replica !== undefined) assignments.push({ replica, primary });
  };
  for (const primary of primaries) for (let i = 0; i < replicas; i++) assign(primary);
  const extraCount = free.length;
  for (const primary of primaries) assign(primary);
  return { shares: shareSlots(primaries), assignments, extraCount };
}

function fromHostsInTurn<N extends NodeAddress>(nodes: readonly N[]): N[] {
  const hosts = new Map<string, N[]>();
  for (const node of nodes) {
    const neighbours = hosts.get(node.host);
    if (neighbours === undefined) hosts.set(node.host, [node]);
    else neighbours.push(node);
  }
  const ordered: N[] = [];
  for (let i = 0; ordered.length < nodes.length; i++) {
    for (const neighbours of hosts.values()) if (i < neighbours.length) ordered.push(neighbours[i]);
  }
  return ordered;
}

/** Divides the slots among the primaries as redis-cli does; see (1). */
function shareSlots<N>(primaries: readonly N[]): Share<N>[] {
  const { fround } = Math;
  const slotsEach = fround(slotCount / primaries.length);
  let cursor = 0;
  let first = 0;
  return primaries.map((node, i) => {
    const end = Math.round(fround(fround(cursor + slotsEach) - 1));
    const last = i === primaries.length - 1 ? slotCount - 1 : Math.max(end, first);
    const share = { node, first, last };
    first = last + 1;
    cursor = fround(cursor + slotsEach);
    return share;
  });
}

/**
 * The penalty for a replica that is on the same host as its primary. If replicas of one primary
 * share a host only with each other, each gets a penalty of 1.
 */
const sharedWithPrimary = 10_000;
const swapsPerNode = 500;

/**
 * Returns the total penalty. It is 0 if no replica shares a host with its primary or with another
 * replica of that primary.
 */
export function hostConflicts<N extends NodeAddress>(
  assignments: readonly Assignment<N>[],
): number {
  const groups = new Map<N, N[]>();
  for (const { replica, primary } of assignments) {
    groups.set(primary, [...(groups.get(primary) ?? []), replica]);
  }
  let sum = 0;
  for (const [primary, replicas] of groups) sum += conflictsOf(primary, replicas);
  return sum;
}

function conflictsOf<N extends NodeAddress>(primary: N, replicas: readonly N[]): number {
  let sum = 0;
  for (const { host } of replicas) {
    if (host === primary.host) sum += sharedWithPrimary;
    else if (replicas.filter((other) => other.host === host).length > 1) sum++;
  }
  return sum;
}

/** Swaps replicas at random and returns the best layout found; see (2). */
export function separateHosts<N extends NodeAddress>(
  assignments: readonly Assignment<N>[],
  random: Prng,
): readonly Assignment<N>[] {
  const layout = new Layout(assignments);
  let best = assignments;
  let fewest = layout.conflicts;
  const swaps = swapsPerNode * assignments.length;
  for (let i = 0; i < swaps && fewest > 0 && assignments.length > 1; i++) {
    layout.swapUnlessWorse(random.below(assignments.length), random.below(assignments.length));
    if (layout.conflicts >= fewest) continue;
    fewest = layout.conflicts;
    best = layout.assignments();
  }
  return best;
}

/** A mutable layout. A swap recounts the conflicts of only the two affected primaries. */
class Layout<N extends NodeAddress> {
  conflicts = 0;
  readonly #primaries: readonly N[];
  readonly #replicas: N[];
  readonly #positions = new Map<N, number[]>();

  constructor(assignments: readonly Assignment<N>[]) {
    this.#primaries = assignments.map(({ primary }) => primary);
    this.#replicas = assignments.map(({ replica }) => replica);
    this.#primaries.forEach((primary, i) => {
      this.#positions.set(primary, [...(this.#positions.get(primary) ?? []), i]);
    });
    for (const primary of this.#positions.keys()) this.conflicts += this.#conflictsOf(primary);
  }

  swapUnlessWorse(one: number, other: number): void {
    const [first, second] = [this.#primaries[one], this.#primaries[other]];
    if (first === second) return;
    const before = this.#conflictsOf(first) + this.#conflictsOf(second);
    this.#swap(one, other);
    const change = this.#conflictsOf(first) + this.#conflictsOf(second) - before;
    if (change > 0) this.#swap(one, other);
    else this.conflicts += change;
  }

  assignments(): Assignment<N>[] {
    return this.#replicas.map((replica, i) => ({ replica, primary: this.#primaries[i] }));
  }

  #swap(one: number, other: number): void {
    const replica = this.#replicas[one];
    this.#replicas[one] = this.#replicas[other];
    this.#replicas[other] = replica;
  }

  #conflictsOf(primary: N): number {
    const positions = this.#positions.get(primary) ?? [];
    return conflictsOf(
      primary,
      positions.map((i) => this.#replicas[i]),
    );
  }
}
