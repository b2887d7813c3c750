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
 * (3) Either all nodes have a zone or none has. Zones are treated like hosts, and take precedence.
 *     The replicas of a zone's primaries are also divided among the other zones, so that these
 *     share the load if it fails.
 */

import { slotCount } from '../../common/base/crc16.ts';
import type { Prng } from '../../common/base/prng.ts';
import type { NodeAddress } from '../client/address.ts';

export interface ZonedAddress extends NodeAddress {
  /** See (3). */
  readonly zone?: string;
}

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
export function allocate<N extends ZonedAddress>(
  nodes: readonly N[],
  replicas: number,
): Allocation<N> {
  const count = primaryCount(nodes.length, replicas);
  const zones = groupsOf(nodes, ({ zone }) => zone);
  const ordered = inTurn(zones.map((zone) => inTurn(groupsOf(zone, ({ host }) => host))));
  const primaries = ordered.slice(0, count);
  const [first, ...others] = ordered.slice(count);
  const free = first === undefined ? [] : [...others, first];
  const assignments: Assignment<N>[] = [];
  const assign = (primary: N): void => {
    const elsewhere =
      primary.zone === undefined
        ? free.findIndex((node) => node.host !== primary.host)
        : bestByZone(free, primary, assignments);
    const [replica] = free.splice(Math.max(elsewhere, 0), 1);
    if (replica !== undefined) assignments.push({ replica, primary });
  };
  for (const primary of primaries) for (let i = 0; i < replicas; i++) assign(primary);
  const extraCount = free.length;
  for (const primary of primaries) assign(primary);
  return { shares: shareSlots(primaries), assignments, extraCount };
}

function groupsOf<N>(nodes: readonly N[], keyOf: (node: N) => unknown): N[][] {
  const groups = new Map<unknown, N[]>();
  for (const node of nodes) {
    const neighbours = groups.get(keyOf(node));
    if (neighbours === undefined) groups.set(keyOf(node), [node]);
    else neighbours.push(node);
  }
  return [...groups.values()];
}

/** Returns the first node of each group, then the second of each, and so on. */
function inTurn<N>(groups: readonly (readonly N[])[]): N[] {
  const length = Math.max(...groups.map((group) => group.length));
  return Array.from({ length }, (_, i) => groups.flatMap((group) => group.slice(i, i + 1))).flat();
}

/** Returns the index of the free node that suits `primary` best; see (3). */
function bestByZone<N extends ZonedAddress>(
  free: readonly N[],
  primary: N,
  assignments: readonly Assignment<N>[],
): number {
  const ofZone = assignments.filter((one) => one.primary.zone === primary.zone);
  const siblings = ofZone.filter((one) => one.primary === primary).map(({ replica }) => replica);
  const uses = new Map<string | undefined, number>();
  for (const { replica } of ofZone) uses.set(replica.zone, (uses.get(replica.zone) ?? 0) + 1);
  // The second term is below 1, so it only breaks ties.
  const costs = free.map(
    (node) =>
      conflictsOf(primary, [...siblings, node]) + (uses.get(node.zone) ?? 0) / (ofZone.length + 1),
  );
  return costs.indexOf(Math.min(...costs));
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
/** The penalties for a shard that is in one zone, and for each further node in one of its zones. */
const confinedToZone = 100_000_000;
const sharedZone = 100;
const swapsPerNode = 500;

/**
 * Returns the total penalty. It is 0 if no replica shares a host or a zone with its primary or
 * with another replica of that primary.
 */
export function hostConflicts<N extends ZonedAddress>(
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

function conflictsOf<N extends ZonedAddress>(primary: N, replicas: readonly N[]): number {
  let sum = 0;
  for (const { host } of replicas) {
    if (host === primary.host) sum += sharedWithPrimary;
    else if (replicas.filter((other) => other.host === host).length > 1) sum++;
  }
  if (primary.zone === undefined) return sum;
  const zones = new Set([primary, ...replicas].map(({ zone }) => zone)).size;
  return sum + (zones === 1 ? confinedToZone : 0) + (replicas.length + 1 - zones) * sharedZone;
}

/** Swaps replicas at random and returns the best layout found; see (2). */
export function separateHosts<N extends ZonedAddress>(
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
class Layout<N extends ZonedAddress> {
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
