/**
 * Slots that other cluster nodes have taken over from this node. This node deletes its keys in
 * those slots, and the deletions appear in its replication stream. If the node later becomes a
 * replica, a full sync may discard writes that its new primary never received. The node first saves
 * those writes so that they can be replayed. The deletions must be left out of the saved writes,
 * because replaying them would delete the keys on the slots' new owner.
 */
import { keySlot } from '../../../common/base/crc16.ts';
import type { KeptRequest } from '../../../database/engine/args.ts';
import type { Command } from '../../../database/engine/command.ts';
import { findKeys, KeyPositions } from '../../../database/engine/registry/key-specs.ts';

const deletions: readonly string[] = ['del', 'unlink'];

export class LostSlots {
  /** The stream offset at which each slot was lost. */
  readonly #offsets = new Map<number, number>();
  readonly #positions = new KeyPositions();

  add(slots: readonly number[], offset: number): void {
    for (const slot of slots) this.#offsets.set(slot, offset);
  }

  clear(): void {
    this.#offsets.clear();
  }

  /**
   * Returns true if the command deletes keys of a slot that had already been taken over. `end` is
   * the command's end offset in the stream.
   */
  isCleaning(command: Command, request: KeptRequest, end: number): boolean {
    if (this.#offsets.size === 0 || !deletions.includes(command.name)) return false;
    const leftAt = this.#offsets.get(this.slotOf(command, request));
    return leftAt !== undefined && end > leftAt;
  }

  /** Returns the slot of the command's first key, or -1 if it has none. */
  slotOf(command: Command, request: KeptRequest): number {
    const positions = this.#positions;
    findKeys(command, request, positions);
    if (positions.count === 0) return -1;
    const [index] = positions.indexes;
    return keySlot(request.bytes, request.bounds[2 * index], request.bounds[2 * index + 1]);
  }
}
