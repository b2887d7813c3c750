/**
 * Pure functions that choose the slots and nodes for `reshard` and `rebalance`.
 *
 * (1) The choices match redis-cli's. The functions use single-precision arithmetic so that they
 *     round as redis-cli does.
 */
import { slotCount } from '../../common/base/crc16.ts';
import type { SlotSet } from '../../topologies/cluster/slot-set.ts';

export interface SlotHolder {
  readonly slots: SlotSet;
}

export interface SlotMove<N> {
  readonly slot: number;
  readonly source: N;
}

const { fround } = Math;

/**
 * Chooses `count` slots to move. Each source contributes its lowest-numbered slots, in proportion
 * to the number of slots that it owns.
 */
export function chooseSlots<N extends SlotHolder>(
  sources: readonly N[],
  count: number,
): SlotMove<N>[] {
  const total = sources.reduce((sum, { slots }) => sum + slots.size, 0);
  const largestFirst = [...sources].sort((one, other) => other.slots.size - one.slots.size);
  const moves: SlotMove<N>[] = [];
  largestFirst.forEach((source, i) => {
    const share = fround(fround(fround(count) / total) * source.slots.size);
    // The largest source's share is rounded up, because all other shares are rounded down.
    const wanted = Math.min(i === 0 ? Math.ceil(share) : Math.floor(share), count - moves.length);
    moves.push(...lowestSlots(source, wanted));
  });
  return moves;
}

function lowestSlots<N extends SlotHolder>(source: N, count: number): SlotMove<N>[] {
  const moves: SlotMove<N>[] = [];
  for (let slot = 0; slot < slotCount && moves.length < count; slot++) {
    if (source.slots.has(slot)) moves.push({ slot, source });
  }
  return moves;
}

export interface Weighted<N> {
  readonly node: N;
  readonly weight: number;
}

/** The number of slots that a node owns beyond its weighted share. Negative if it owns too few. */
export interface Surplus<N> {
  readonly node: N;
  slots: number;
}

export interface Transfer<N> {
  readonly source: N;
  readonly target: N;
  readonly count: number;
}

export interface Balance<N> {
  /** In ascending order of surplus. */
  readonly surpluses: readonly Readonly<Surplus<N>>[];
  readonly transfers: readonly Transfer<N>[];
}

/** Returns undefined if every node is within `threshold` percent of its share. */
export function planBalance<N extends SlotHolder>(
  nodes: readonly Weighted<N>[],
  threshold: number,
): Balance<N> | undefined {
  const total = nodes.reduce((sum, { weight }) => fround(sum + fround(weight)), 0);
  const dues = nodes.map(({ weight }) =>
    Math.trunc(fround(fround(slotCount / total) * fround(weight))),
  );
  const isFar = nodes.some(({ node }, i) => isOver(node.slots.size, dues[i], threshold));
  if (!isFar) return undefined;
  const surpluses = nodes.map(({ node }, i) => ({ node, slots: node.slots.size - dues[i] }));
  spreadRemainder(surpluses);
  surpluses.sort((one, other) => one.slots - other.slots);
  return { surpluses: surpluses.map((entry) => ({ ...entry })), transfers: match(surpluses) };
}

function isOver(slots: number, due: number, threshold: number): boolean {
  if (threshold <= 0) return false;
  return slots === 0 ? due > 1 : Math.abs(100 - (100 * due) / slots) > threshold;
}

/**
 * Distributes the slots that are left over because the shares were rounded down. They go to the
 * nodes that have no surplus.
 */
function spreadRemainder<N>(surpluses: readonly Surplus<N>[]): void {
  let rest = surpluses.reduce((sum, { slots }) => sum + slots, 0);
  const takers = surpluses.filter(({ slots }) => slots <= 0);
  while (rest > 0 && takers.length > 0) {
    for (const taker of takers.slice(0, rest)) {
      taker.slots--;
      rest--;
    }
  }
}

/** Repeatedly transfers slots from the largest surplus to the largest deficit. */
function match<N>(surpluses: readonly Surplus<N>[]): Transfer<N>[] {
  const transfers: Transfer<N>[] = [];
  let low = 0;
  let high = surpluses.length - 1;
  while (low < high) {
    const target = surpluses[low];
    const source = surpluses[high];
    const count = Math.min(-target.slots, source.slots);
    if (count > 0) {
      transfers.push({ source: source.node, target: target.node, count });
      target.slots += count;
      source.slots -= count;
    }
    if (target.slots >= 0) low++;
    if (source.slots <= 0) high--;
  }
  return transfers;
}
