/** A slot bitmap in the format of the cluster bus: one bit per slot, least significant first. */
import { slotCount } from '../../common/base/crc16.ts';
import { slotBytes } from './bus/fields.ts';

/**
 * An empty bitmap, shared by all sets that never had a slot. This saves memory, because about half
 * of the nodes are replicas and have no slots.
 */
const noBits = new Uint8Array(slotBytes);

export class SlotSet {
  #bits: Uint8Array = noBits;
  #view: DataView | undefined;
  size = 0;
  /** The cached results of `ranges` and `text`. */
  #ranges: readonly (readonly [number, number])[] | undefined;
  #text: string | undefined;

  constructor(bits?: Uint8Array) {
    if (bits === undefined) return;
    this.#bits = bits;
    for (let slot = 0; slot < slotCount; slot++) if (this.has(slot)) this.size++;
  }

  /** The caller must not modify the bitmap. */
  get bits(): Uint8Array {
    return this.#bits;
  }

  has(slot: number): boolean {
    return hasSlot(this.#bits, slot);
  }

  add(slot: number): void {
    if (this.has(slot)) return;
    this.#ranges = undefined;
    this.#text = undefined;
    if (this.#bits === noBits) {
      this.#bits = new Uint8Array(slotBytes);
      this.#view = undefined;
    }
    this.#bits[slot >> 3] |= 1 << (slot & 7);
    this.size++;
  }

  addRange(first: number, last: number): void {
    for (let slot = first; slot <= last; slot++) {
      const isEmptyByte = (slot & 7) === 0 && slot + 7 <= last && this.#bits[slot >> 3] === 0;
      this.add(slot);
      if (!isEmptyByte) continue;
      this.#bits[slot >> 3] = 0xff;
      this.size += 7;
      slot += 7;
    }
  }

  delete(slot: number): void {
    if (!this.has(slot)) return;
    this.#ranges = undefined;
    this.#text = undefined;
    this.#bits[slot >> 3] &= ~(1 << (slot & 7));
    this.size--;
  }

  /** Returns true if the bitmap holds exactly the same slots. */
  equals(bits: Uint8Array): boolean {
    // Runs for every ping and usually finds no difference, so compare 32-bit words.
    this.#view ??= viewOf(this.#bits);
    const ours = this.#view;
    const theirs = viewOf(bits);
    for (let at = 0; at < slotBytes; at += 4) {
      if (ours.getInt32(at) !== theirs.getInt32(at)) return false;
    }
    return true;
  }

  /** Returns the slots as sorted [first, last] ranges. */
  ranges(): readonly (readonly [number, number])[] {
    this.#ranges ??= this.#findRanges();
    return this.#ranges;
  }

  /** Returns the ranges as in CLUSTER NODES. Each save of nodes.conf needs those of all nodes. */
  text(): string {
    this.#text ??= this.ranges()
      .map(([first, last]) => (first === last ? first : `${first}-${last}`))
      .join(' ');
    return this.#text;
  }

  #findRanges(): [number, number][] {
    const found: [number, number][] = [];
    for (let slot = 0, left = this.size; left > 0; slot++) {
      // Skip empty bytes: saving nodes.conf scans every node, and each may have few slots.
      if (this.#bits[slot >> 3] === 0) slot |= 7;
      if (!this.has(slot)) continue;
      const first = slot;
      while (slot + 1 < slotCount && this.has(slot + 1)) {
        slot += (slot & 7) === 7 && this.#bits[(slot + 1) >> 3] === 0xff ? 8 : 1;
      }
      found.push([first, slot]);
      left -= slot + 1 - first;
    }
    return found;
  }
}

function viewOf({ buffer, byteOffset }: Uint8Array): DataView {
  return new DataView(buffer, byteOffset, slotBytes);
}

export function hasSlot(bits: Uint8Array, slot: number): boolean {
  return (bits[slot >> 3] & (1 << (slot & 7))) !== 0;
}
