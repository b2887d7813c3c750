/**
 * A reusable id, such as a stream ID: two unsigned 64-bit numbers that are compared and incremented
 * as one 128-bit number. It is stored in four 32-bit words, most significant first, so that no
 * command needs a bigint.
 */

const halfRange = 0x1_0000_0000;

export class Id {
  /** The words are stored as int32 and interpreted as unsigned. */
  high = 0;
  highLow = 0;
  low = 0;
  lowLow = 0;

  get isZero(): boolean {
    return (this.high | this.highLow | this.low | this.lowLow) === 0;
  }

  get isMax(): boolean {
    return (this.high & this.highLow & this.low & this.lowLow) === -1;
  }

  /** Sets the high and low halves of the first number, then those of the second. */
  set(high: number, highLow: number, low: number, lowLow: number): this {
    this.high = high;
    this.highLow = highLow;
    this.low = low;
    this.lowLow = lowLow;
    return this;
  }

  copy(id: Id): this {
    return this.set(id.high, id.highLow, id.low, id.lowLow);
  }

  setMax(): this {
    return this.set(-1, -1, -1, -1);
  }

  /** Sets the first number to a safe integer and the second to 0. */
  setFirst(value: number): this {
    return this.set(Math.floor(value / halfRange) | 0, value | 0, 0, 0);
  }

  /** The first number (a stream ID's milliseconds). It is rounded if it exceeds 2^53. */
  get first(): number {
    return (this.high >>> 0) * halfRange + (this.highLow >>> 0);
  }

  /** The second number (a stream ID's sequence number). It is rounded if it exceeds 2^53. */
  get second(): number {
    return (this.low >>> 0) * halfRange + (this.lowLow >>> 0);
  }

  /** Returns -1, 0 or 1 if this id is less than, equal to or greater than `id`. */
  compare(id: Id): number {
    if (this.high !== id.high) return this.high >>> 0 < id.high >>> 0 ? -1 : 1;
    if (this.highLow !== id.highLow) return this.highLow >>> 0 < id.highLow >>> 0 ? -1 : 1;
    if (this.low !== id.low) return this.low >>> 0 < id.low >>> 0 ? -1 : 1;
    if (this.lowLow !== id.lowLow) return this.lowLow >>> 0 < id.lowLow >>> 0 ? -1 : 1;
    return 0;
  }

  /** Adds 1. Returns false if the id wraps around to zero. */
  increment(): boolean {
    this.lowLow = (this.lowLow + 1) | 0;
    if (this.lowLow !== 0) return true;
    this.low = (this.low + 1) | 0;
    if (this.low !== 0) return true;
    this.highLow = (this.highLow + 1) | 0;
    if (this.highLow !== 0) return true;
    this.high = (this.high + 1) | 0;
    return this.high !== 0;
  }

  /** Subtracts 1. Returns false if the id wraps around to the maximum. */
  decrement(): boolean {
    const isZero = this.isZero;
    if (this.lowLow-- === 0) {
      if (this.low-- === 0) {
        if (this.highLow-- === 0) this.high = (this.high - 1) | 0;
        this.highLow |= 0;
      }
      this.low |= 0;
    }
    this.lowLow |= 0;
    return !isZero;
  }

  /** Reads 16 bytes, big-endian. */
  readBytes(bytes: Uint8Array, at: number): this {
    return this.set(
      wordAt(bytes, at),
      wordAt(bytes, at + 4),
      wordAt(bytes, at + 8),
      wordAt(bytes, at + 12),
    );
  }

  /** Writes 16 bytes, big-endian. */
  writeBytes(bytes: Uint8Array, at: number): void {
    setWordAt(bytes, at, this.high);
    setWordAt(bytes, at + 4, this.highLow);
    setWordAt(bytes, at + 8, this.low);
    setWordAt(bytes, at + 12, this.lowLow);
  }
}

export const idBytes = 16;

function wordAt(bytes: Uint8Array, at: number): number {
  return (bytes[at] << 24) | (bytes[at + 1] << 16) | (bytes[at + 2] << 8) | bytes[at + 3];
}

function setWordAt(bytes: Uint8Array, at: number, word: number): void {
  bytes[at] = word >>> 24;
  bytes[at + 1] = word >>> 16;
  bytes[at + 2] = word >>> 8;
  bytes[at + 3] = word;
}
