/**
 * Which node has which slot, and which slots are on the move.
 *
 * (1) `owners[slot]` is the node whose `slots` have it; no two nodes have the same slot.
 * (2) A slot that its owner claims no longer stays its own until somebody else claims it: clients
 *     then take a detour instead of seeing errors. Nobody is told that it is the owner's.
 */
import { slotCount } from '../base/crc16.ts';
import { type ClusterNode, nodeFlags } from './node.ts';
import { hasSlot, SlotSet } from './slot-set.ts';

export class SlotMap {
  readonly owners: (ClusterNode | undefined)[] = new Array(slotCount).fill(undefined);
  /** Keys of these slots go to another node, or come from one. */
  readonly migratingTo = new Map<number, ClusterNode>();
  readonly importingFrom = new Map<number, ClusterNode>();
  /** Slots that a command has given to this node: who had them before, and when it was. */
  readonly taken = new Map<number, { readonly from: ClusterNode; readonly atMs: number }>();
  /** See (2). */
  readonly unclaimed = new SlotSet();
  /** Slots that an owner has lost since somebody took these. */
  #released = new SlotSet();

  assign(slot: number, node: ClusterNode): void {
    this.unassign(slot);
    const isFirst = node.slots.size === 0;
    this.owners[slot] = node;
    node.slots.add(slot);
    // Where others have replicas, a new primary may get one of them.
    if (isFirst && this.#hasReplicas()) node.set(nodeFlags.migrationTarget, true);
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
    this.owners[slot] = undefined;
    this.unclaimed.delete(slot);
    this.#released.add(slot);
  }

  /** They are forgotten here; undefined for none. */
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

  /** The node claims no more than these, see (2). */
  disclaim(node: ClusterNode, claimedBits: Uint8Array): void {
    if (node.slots.equals(claimedBits)) return;
    for (const [first, last] of node.slots.ranges()) {
      for (let slot = first; slot <= last; slot++) {
        if (!hasSlot(claimedBits, slot)) this.unclaimed.add(slot);
      }
    }
  }

  /** The node is gone. */
  forget(node: ClusterNode): void {
    this.unassignAll(node);
    for (const moves of [this.migratingTo, this.importingFrom]) {
      for (const [slot, other] of moves) if (other === node) moves.delete(slot);
    }
    for (const [slot, { from }] of this.taken) if (from === node) this.taken.delete(slot);
  }

  /** The slot is not on the move. */
  close(slot: number): void {
    this.migratingTo.delete(slot);
    this.importingFrom.delete(slot);
  }

  /** No slot is on the move. */
  closeAll(): void {
    this.migratingTo.clear();
    this.importingFrom.clear();
    this.taken.clear();
  }

  /** Whether a claim with this epoch beats what is known of the slot. */
  yields(slot: number, epoch: number): boolean {
    const owner = this.owners[slot];
    return owner === undefined || this.unclaimed.has(slot) || owner.configEpoch < epoch;
  }
}
