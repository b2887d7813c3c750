/**
 * Slot ownership and migration state.
 *
 * (1) `owners[slot]` is the only node whose `slots` contain the slot.
 * (2) When an owner stops claiming a slot, the slot is marked as unclaimed but keeps that owner
 *     until another node claims it. Clients therefore get an extra redirect instead of an error.
 *     UPDATE packets omit unclaimed slots.
 */
import { slotCount } from '../../common/base/crc16.ts';
import { type ClusterNode, nodeFlags } from './node.ts';
import { hasSlot, SlotSet } from './slot-set.ts';

export interface OwnedRange {
  readonly first: number;
  readonly last: number;
  readonly owner: ClusterNode;
}

export class SlotMap {
  readonly #owners: (ClusterNode | undefined)[] = new Array(slotCount).fill(undefined);
  readonly owners: readonly (ClusterNode | undefined)[] = this.#owners;
  /** Slots in the MIGRATING or IMPORTING state, each with the other node of its migration. */
  readonly migratingTo = new Map<number, ClusterNode>();
  readonly importingFrom = new Map<number, ClusterNode>();
  /** Slots that this node has imported, each with its previous owner and the time of the change. */
  readonly taken = new Map<number, { readonly from: ClusterNode; readonly atMs: number }>();
  /** Slots whose recorded owner no longer claims them. See (2). */
  readonly unclaimed = new SlotSet();
  /** Slots that have lost an owner since the last `takeReleased`. */
  #released = new SlotSet();
  /** The cached result of `ranges`. Every change of `#owners` clears it. */
  #ranges: readonly OwnedRange[] | undefined;

  /** The assigned slots in order, as the longest ranges that have one owner. */
  get ranges(): readonly OwnedRange[] {
    this.#ranges ??= rangesOf(this.owners);
    return this.#ranges;
  }

  assign(slot: number, node: ClusterNode): void {
    this.unassign(slot);
    const isFirst = node.slots.size === 0;
    this.#owners[slot] = node;
    this.#ranges = undefined;
    node.slots.add(slot);
    // A primary that gets its first slot becomes a possible target of replica migration, provided
    // that some slot owner has replicas.
    if (isFirst && this.#hasReplicas()) node.set(nodeFlags.migrationTarget, true);
  }

  /** Assigns slots that have no owner, without regard to replica migration. */
  fill(first: number, last: number, node: ClusterNode): void {
    this.#owners.fill(node, first, last + 1);
    this.#ranges = undefined;
    node.slots.addRange(first, last);
  }

  #hasReplicas(): boolean {
    let latest: ClusterNode | undefined;
    for (let slot = 0; slot < slotCount; slot++) {
      const owner = this.owners[slot];
      if (owner === latest || owner === undefined) continue;
      if (owner.replicas.length > 0) return true;
      latest = owner;
    }
    return false;
  }

  unassign(slot: number): void {
    const owner = this.owners[slot];
    if (owner === undefined) return;
    owner.slots.delete(slot);
    this.#owners[slot] = undefined;
    this.#ranges = undefined;
    this.unclaimed.delete(slot);
    this.#released.add(slot);
  }

  /** Returns and clears the released slots, or returns undefined if there are none. */
  takeReleased(): SlotSet | undefined {
    if (this.#released.size === 0) return undefined;
    const released = this.#released;
    this.#released = new SlotSet();
    return released;
  }

  unassignAll(node: ClusterNode): void {
    if (node.slots.size === 0) return;
    for (let slot = 0; slot < slotCount; slot++) if (node.slots.has(slot)) this.unassign(slot);
  }

  /** Marks the node's slots that are not in `claimedBits` as unclaimed. See (2). */
  disclaim(node: ClusterNode, claimedBits: Uint8Array): void {
    if (node.slots.equals(claimedBits)) return;
    for (const [first, last] of node.slots.ranges()) {
      for (let slot = first; slot <= last; slot++) {
        if (!hasSlot(claimedBits, slot)) this.unclaimed.add(slot);
      }
    }
  }

  /** Removes all references to the node. */
  forget(node: ClusterNode): void {
    this.unassignAll(node);
    for (const moves of [this.migratingTo, this.importingFrom]) {
      for (const [slot, other] of moves) if (other === node) moves.delete(slot);
    }
    for (const [slot, { from }] of this.taken) if (from === node) this.taken.delete(slot);
  }

  /** Clears the slot's migration state. */
  close(slot: number): void {
    this.migratingTo.delete(slot);
    this.importingFrom.delete(slot);
  }

  /** Clears the migration state of all slots. */
  closeAll(): void {
    this.migratingTo.clear();
    this.importingFrom.clear();
    this.taken.clear();
  }

  /** Returns true if a node that claims the slot with this config epoch becomes its owner. */
  yields(slot: number, epoch: number): boolean {
    const owner = this.owners[slot];
    return owner === undefined || this.unclaimed.has(slot) || owner.configEpoch < epoch;
  }
}

function rangesOf(owners: SlotMap['owners']): OwnedRange[] {
  const ranges: OwnedRange[] = [];
  for (let first = 0; first < slotCount; first++) {
    const owner = owners[first];
    if (owner === undefined) continue;
    let last = first;
    while (last + 1 < slotCount && owners[last + 1] === owner) last++;
    ranges.push({ first, last, owner });
    first = last;
  }
  return ranges;
}
