/**
 * Creates chunks and appends samples to them. A compressed chunk uses Gorilla encoding with Redis's
 * bit layout (docs/formats/time-series.md). An uncompressed chunk holds pairs of 8-byte timestamps
 * and values. 64-bit numbers are handled as two 32-bit halves.
 */
import type { Arena } from '../../../storage/memory/arena.ts';
import { chunkHeadBytes, chunkWords } from './layout.ts';

/**
 * The number of bits that store a timestamp's delta of deltas, indexed by the number of 1 bits in
 * the prefix that precedes it.
 */
export const deltaWidths = Int32Array.of(0, 5, 8, 11, 15, 32, 64);
export const plainSampleBytes = 16;

/**
 * Spare room after a chunk's data. The encoder needs it because it writes a sample before it checks
 * that the sample fits. The decoder needs it because it reads one 32-bit word ahead.
 */
const slackBytes = 32;
const firstRoomBytes = 64;
/**
 * The most bits that an encoded value can take: 2 control bits, 11 bits that describe its window
 * (see `noWindow`), and 64 bits of data.
 */
const valueBitsMax = 77;
/** Writing one value modifies at most this many bytes, because whole 32-bit words are written. */
const valueBytesMax = 16;
const windowBits = 11;
const leadingZerosMax = 31;
/**
 * A value is stored as its XOR with the previous value, and only one range of the XOR's bits, the
 * window, is written. The bits outside the window must be zeros. `noWindow` requires 32 leading and
 * 32 trailing zeros, so no nonzero XOR fits it.
 */
const noWindow = 32 | (32 << 8);
const nanHigh = 0x7ff80000;

const double = new Float64Array(1);
const doubleHalves = new Int32Array(double.buffer);

export class ChunkEncoder {
  readonly #arena: Arena;
  // The chunk that is being written: the array that contains it, the index of its header in that
  // array, and the bit offset in its data at which writing continues.
  #words: Int32Array = new Int32Array(0);
  #head = 0;
  #bit = 0;

  constructor(arena: Arena) {
    this.#arena = arena;
  }

  /** Allocates an empty chunk whose data can grow to `size` bytes. */
  create(size: number, isCompressed: boolean): number {
    const arena = this.#arena;
    const chunk = arena.alloc(chunkHeadBytes + firstRoomBytes);
    arena.fill(chunk, 0, chunkHeadBytes, 0);
    arena.setI32(chunk, chunkWords.size, size);
    arena.setI32(chunk, chunkWords.room, firstRoomBytes);
    arena.setI32(chunk, chunkWords.window, noWindow);
    arena.setI32(chunk, chunkWords.isCompressed, isCompressed ? 1 : 0);
    return chunk;
  }

  /** Makes room for `append`. Returns the chunk, which may have moved. */
  reserve(chunk: number): number {
    const arena = this.#arena;
    const used = (arena.i32(chunk, chunkWords.bits) + 7) >>> 3;
    const room = arena.i32(chunk, chunkWords.room);
    if (used + slackBytes <= room) return chunk;
    const grown = Math.min(room + (room >>> 1), arena.i32(chunk, chunkWords.size) + slackBytes);
    const moved = arena.resize(chunk, chunkHeadBytes + used, chunkHeadBytes + grown);
    arena.setI32(moved, chunkWords.room, grown);
    return moved;
  }

  /**
   * Appends a sample. Returns false if the chunk is full, if `reserve` must be called first, or if
   * the new sample is not later than the chunk's last sample.
   *
   * @hot bench/time-series.ts
   */
  append(chunk: number, timeLow: number, timeHigh: number, value: number): boolean {
    const words = this.#arena.words(chunk);
    const head = this.#arena.base(chunk) >>> 2;
    const bits = words[head + chunkWords.bits];
    if (((bits + 7) >>> 3) + slackBytes > words[head + chunkWords.room]) return false;
    const count = words[head + chunkWords.count];
    const lastLow = words[head + chunkWords.lastTime];
    const borrow = timeLow >>> 0 < lastLow >>> 0 ? 1 : 0;
    const deltaLow = (timeLow - lastLow) | 0;
    const deltaHigh = (timeHigh - words[head + chunkWords.lastTime + 1] - borrow) | 0;
    if (count > 0 && (deltaHigh < 0 || (deltaHigh | deltaLow) === 0)) return false;
    this.#open(chunk, bits, slackBytes);
    splitDouble(value);
    let window = words[head + chunkWords.window];
    let valueBit = 0;
    if (words[head + chunkWords.isCompressed] === 0) {
      this.#write(timeLow, 32);
      this.#write(timeHigh, 32);
      valueBit = this.#bit;
      this.#writePlainValue();
    } else if (count > 0) {
      this.#writeDelta(deltaLow, deltaHigh);
      valueBit = this.#bit;
      window = this.#writeValue(head + chunkWords.lastValue, window);
    }
    if (this.#bit > 8 * words[head + chunkWords.size]) return false;
    if (count === 0) {
      words[head + chunkWords.firstTime] = timeLow;
      words[head + chunkWords.firstTime + 1] = timeHigh;
    } else {
      words[head + chunkWords.lastDelta] = deltaLow;
      words[head + chunkWords.lastDelta + 1] = deltaHigh;
    }
    words[head + chunkWords.count] = count + 1;
    words[head + chunkWords.lastTime] = timeLow;
    words[head + chunkWords.lastTime + 1] = timeHigh;
    words[head + chunkWords.previousWindow] = words[head + chunkWords.window];
    words[head + chunkWords.previousValue] = words[head + chunkWords.lastValue];
    words[head + chunkWords.previousValue + 1] = words[head + chunkWords.lastValue + 1];
    words[head + chunkWords.lastValueBit] = valueBit;
    this.#commitValue(window);
    return true;
  }

  /**
   * Replaces the value of the last sample. Returns false and changes nothing if the new value might
   * not fit in the chunk.
   */
  replaceLast(chunk: number, value: number): boolean {
    const arena = this.#arena;
    const valueBit = arena.i32(chunk, chunkWords.lastValueBit);
    const isCompressed = arena.i32(chunk, chunkWords.isCompressed) !== 0;
    const bitsMax = 8 * arena.i32(chunk, chunkWords.size);
    if (isCompressed && valueBit + valueBitsMax > bitsMax) return false;
    this.#open(chunk, valueBit, valueBytesMax);
    splitDouble(value);
    let window = arena.i32(chunk, chunkWords.previousWindow);
    if (!isCompressed) {
      this.#writePlainValue();
    } else if (arena.i32(chunk, chunkWords.count) > 1) {
      window = this.#writeValue(this.#head + chunkWords.previousValue, window);
    }
    this.#commitValue(window);
    return true;
  }

  #open(chunk: number, bit: number, bytesMax: number): void {
    const arena = this.#arena;
    arena.willWrite(chunk, 0, chunkHeadBytes);
    arena.willWrite(chunk, chunkHeadBytes + ((bit >>> 5) << 2), bytesMax);
    this.#words = arena.words(chunk);
    this.#head = arena.base(chunk) >>> 2;
    this.#bit = bit;
  }

  #commitValue(window: number): void {
    const words = this.#words;
    const head = this.#head;
    words[head + chunkWords.bits] = this.#bit;
    words[head + chunkWords.window] = window;
    words[head + chunkWords.lastValue] = doubleHalves[0];
    words[head + chunkWords.lastValue + 1] = doubleHalves[1];
    if (words[head + chunkWords.count] > 1) return;
    words[head + chunkWords.firstValue] = doubleHalves[0];
    words[head + chunkWords.firstValue + 1] = doubleHalves[1];
  }

  #writePlainValue(): void {
    this.#write(doubleHalves[0], 32);
    this.#write(doubleHalves[1], 32);
  }

  #writeDelta(deltaLow: number, deltaHigh: number): void {
    const at = this.#head + chunkWords.lastDelta;
    const lastLow = this.#words[at];
    const low = (deltaLow - lastLow) | 0;
    const high = (deltaHigh - this.#words[at + 1] - (deltaLow >>> 0 < lastLow >>> 0 ? 1 : 0)) | 0;
    if ((low | high) === 0) {
      this.#write(0, 1);
    } else if (high === low >> 31) {
      const needed = 33 - Math.clz32(low ^ high);
      let ones = 1;
      while (deltaWidths[ones] < needed) ones++;
      this.#write((1 << ones) - 1, ones + 1);
      this.#write(low, deltaWidths[ones]);
    } else {
      this.#write(-1, deltaWidths.length - 1);
      this.#write(low, 32);
      this.#write(high, 32);
    }
  }

  /**
   * Writes the XOR of two values: the new value in `doubleHalves`, and the previous value at index
   * `at` of `#words`. Returns the new window.
   */
  #writeValue(at: number, window: number): number {
    const low = doubleHalves[0] ^ this.#words[at];
    const high = doubleHalves[1] ^ this.#words[at + 1];
    if ((low | high) === 0) {
      this.#write(0, 1);
      return window;
    }
    let leading = Math.min(Math.clz32(high), leadingZerosMax);
    let trailing = low === 0 ? 63 - Math.clz32(high & -high) : 31 - Math.clz32(low & -low);
    const spareLeading = leading - (window & 0xff);
    const spareTrailing = trailing - (window >>> 8);
    if (spareLeading >= 0 && spareTrailing >= 0 && spareLeading + spareTrailing < windowBits) {
      leading -= spareLeading;
      trailing -= spareTrailing;
      this.#write(1, 2);
    } else {
      this.#write(3 | (leading << 2) | ((63 - leading - trailing) << 7), 2 + windowBits);
    }
    const length = 64 - leading - trailing;
    if (trailing >= 32) {
      this.#write(high >>> (trailing - 32), length);
    } else {
      this.#write(low >>> trailing, 32 - trailing);
      this.#write(high, 32 - leading);
    }
    return leading | (trailing << 8);
  }

  /** Appends the low `length` bits (1 to 32) of `bits`, least significant first. */
  #write(bits: number, length: number): void {
    const words = this.#words;
    const at = this.#head + chunkWords.data + (this.#bit >>> 5);
    const offset = this.#bit & 31;
    const masked = bits & (-1 >>> (32 - length));
    words[at] = (words[at] & ~(-1 << offset)) | (masked << offset);
    if (offset + length > 32) words[at + 1] = masked >>> (32 - offset);
    this.#bit += length;
  }
}

/**
 * Stores `value` in `double`, so that its halves can be read from `doubleHalves`. Every NaN is
 * given the same bit pattern, because the bits would otherwise depend on the CPU.
 */
function splitDouble(value: number): void {
  double[0] = value;
  if (!Number.isNaN(value)) return;
  doubleHalves[0] = 0;
  doubleHalves[1] = nanHigh;
}
