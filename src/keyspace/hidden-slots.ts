/**
 * The hash slots whose keys must stay invisible: slots that are being imported from another node,
 * and slots that have migrated away and whose keys are being deleted. Operations that traverse a
 * whole database use this class to skip such keys. Commands that name such a key need no filter,
 * because they are redirected to the slot's owner.
 */
import { keySlot, slotCount } from '../base/crc16.ts';
import type { Arena } from '../memory/arena.ts';
import { keyAt, keyLength } from '../structures/record.ts';
import type { Database } from './database.ts';

export class HiddenSlots {
  readonly #slots: readonly number[];
  readonly #marks = new Uint8Array(slotCount);

  constructor(slots: readonly number[]) {
    this.#slots = slots;
    for (const slot of slots) this.#marks[slot] = 1;
  }

  has(arena: Arena, ref: number): boolean {
    const start = arena.base(ref) + keyAt(arena, ref);
    return this.#marks[keySlot(arena.bytes(ref), start, start + keyLength(arena, ref))] === 1;
  }

  countIn(db: Database): number {
    return this.#slots.reduce((sum, slot) => sum + db.sizeOfSlot(slot), 0);
  }
}
