/**
 * An immutable hash table for case-insensitive lookup of a name given as a byte range. It finds
 * commands on the hot path, so a lookup allocates nothing. The table uses open addressing. A slot
 * holds an entry number, which starts at 1 because 0 marks a free slot. The slot also holds the
 * name's length and its first eight bytes, which are enough to distinguish most names.
 *
 * (1) A lookup ignores case by setting bit 0x20 of each byte. This is fast, but it also makes some
 *     unrelated bytes equal, so a match is confirmed by comparing length and bytes.
 * (2) The load factor is at most 1/4, so a search for a missing name ends quickly.
 */
import { asciiLower } from '../../../common/base/ascii.ts';
import { assert } from '../../../common/base/assert.ts';

const slotsMin = 16;
const slotInts = 4;
/**
 * This bit is set in a slot if the name has at most 8 bytes and all are letters. A match with the
 * slot is then exact, and the name need not be compared.
 */
const provenBit = 1;

interface NameIndex {
  readonly slots: Int32Array;
  readonly names: Uint8Array;
  readonly starts: Int32Array;
}

/**
 * A cache of the arrays that the constructor builds, keyed by the list of names. Servers in one
 * process share these arrays unless they rename commands.
 */
const indexes = new Map<string, NameIndex>();
const indexesMax = 100;

export class NameTable<T> {
  readonly #values: readonly T[];
  /**
   * Each slot has four integers: the entry number with `provenBit`, the name's length, and the
   * first eight bytes of the case-folded name as two 32-bit words.
   */
  readonly #slots: Int32Array;
  /** All names concatenated, in lower case. Entry i starts at #starts[i]. */
  readonly #names: Uint8Array;
  readonly #starts: Int32Array;

  /** Names must be Latin-1 and unique when ASCII case is ignored. */
  constructor(entries: ReadonlyMap<string, T>) {
    this.#values = [...entries.values()];
    const names = [...entries.keys()];
    const key = JSON.stringify(names);
    const known = indexes.get(key);
    if (known !== undefined) {
      this.#slots = known.slots;
      this.#names = known.names;
      this.#starts = known.starts;
      return;
    }
    let slotCount = slotsMin;
    while (slotCount < names.length * 4) slotCount *= 2;
    this.#slots = new Int32Array(slotCount * slotInts);
    this.#names = new Uint8Array(names.join('').length);
    this.#starts = new Int32Array(names.length + 1);
    for (let i = 0; i < names.length; i++) this.#place(i, asciiLower(names[i]));
    if (indexes.size === indexesMax) return;
    indexes.set(key, { slots: this.#slots, names: this.#names, starts: this.#starts });
  }

  /**
   * @hot 10 ns (bench/micro/registry.ts). Creating a string and looking it up in a Map takes 97 ns.
   */
  find(bytes: Uint8Array, start: number, end: number): T | undefined {
    const slots = this.#slots;
    const length = end - start;
    const first = foldWord(bytes, start, length);
    const second = foldWord(bytes, start + 4, length - 4);
    let at = slotAt(first, second, length) & (slots.length - slotInts);
    for (;;) {
      const tag = slots[at];
      if (tag === 0) return undefined;
      if (slots[at + 1] === length && slots[at + 2] === first && slots[at + 3] === second) {
        const entry = (tag >> 1) - 1;
        if ((tag & provenBit) !== 0 || this.#isNamed(entry, bytes, start, end)) {
          return this.#values[entry];
        }
      }
      at = (at + slotInts) & (slots.length - slotInts);
    }
  }

  #isNamed(entry: number, bytes: Uint8Array, start: number, end: number): boolean {
    const names = this.#names;
    for (let i = start, at = this.#starts[entry]; i < end; i++, at++) {
      const byte = bytes[i];
      const named = names[at];
      if (byte !== named && ((byte | 0x20) !== named || !isLowerLetter(named))) return false;
    }
    return true;
  }

  #place(entry: number, name: string): void {
    const start = this.#starts[entry];
    const end = start + name.length;
    let letters = 0;
    for (let i = 0; i < name.length; i++) {
      const byte = name.charCodeAt(i);
      assert(byte < 256, 'name table: a name is Latin-1');
      this.#names[start + i] = byte;
      if (isLowerLetter(byte)) letters++;
    }
    this.#starts[entry + 1] = end;
    const isProven = letters === name.length && name.length <= 8;
    assert(this.find(this.#names, start, end) === undefined, 'name table: names are unique');
    this.#claimSlot(((entry + 1) << 1) | (isProven ? provenBit : 0), start, end);
  }

  #claimSlot(tag: number, start: number, end: number): void {
    const slots = this.#slots;
    const length = end - start;
    const first = foldWord(this.#names, start, length);
    const second = foldWord(this.#names, start + 4, length - 4);
    let at = slotAt(first, second, length) & (slots.length - slotInts);
    while (slots[at] !== 0) at = (at + slotInts) & (slots.length - slotInts);
    slots[at] = tag;
    slots[at + 1] = length;
    slots[at + 2] = first;
    slots[at + 3] = second;
  }
}

function isLowerLetter(byte: number): boolean {
  return byte >= 0x61 && byte <= 0x7a;
}

/**
 * Packs up to four bytes into a word and sets the case bit of each. Bytes that differ only in case
 * fold to the same value, as do a few other pairs. A non-letter never folds to a letter, so a match
 * with a letter is exact.
 */
function foldWord(bytes: Uint8Array, at: number, count: number): number {
  if (count >= 4) {
    return (
      bytes[at] | (bytes[at + 1] << 8) | (bytes[at + 2] << 16) | (bytes[at + 3] << 24) | 0x20202020
    );
  }
  if (count === 3) return bytes[at] | (bytes[at + 1] << 8) | (bytes[at + 2] << 16) | 0x202020;
  if (count === 2) return bytes[at] | (bytes[at + 1] << 8) | 0x2020;
  return count === 1 ? bytes[at] | 0x20 : 0;
}

/** Names with the same length and first eight bytes collide, which is rare for commands. */
function slotAt(first: number, second: number, length: number): number {
  const hash = Math.imul(first ^ Math.imul(second, 0x85ebca6b) ^ length, 0x9e3779b1);
  return (hash >>> 13) * slotInts;
}
