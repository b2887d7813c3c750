/**
 * The CRC-64 of RDB files and DUMP payloads: the Jones polynomial, reflected, with initial value 0
 * and no final complement. "123456789" gives e9c6d914c4b8d9ca.
 *
 * The 64 bits are stored as two int32 halves. Eight bytes are processed at once ("slicing by 8"):
 * table k holds the effect of a byte followed by k zero bytes, so the eight lookups are
 * independent.
 */

import { sourceView } from './bytes.ts';
import type { Kernels } from './kernels/kernels.ts';
import { kernelsFor } from './kernels/kernels.ts';
import { bigintOf } from './number.ts';

/** The polynomial with its bits reversed. */
const polynomialLo = 0xac4bc9b5 | 0;
const polynomialHi = 0x95ac9329 | 0;

/**
 * Long inputs are split into runs. V8 would compile one long loop during its first call, before the
 * code after it has run, and a new thread then deoptimized at the end of every call.
 */
const runBytes = 1024;
const slices = 8;
const tableLo = new Int32Array(slices * 256);
const tableHi = new Int32Array(slices * 256);

function fillFirstTable(): void {
  for (let byte = 0; byte < 256; byte++) {
    let lo = byte;
    let hi = 0;
    for (let bit = 0; bit < 8; bit++) {
      const carry = lo & 1;
      lo = (lo >>> 1) | (hi << 31);
      hi >>>= 1;
      if (carry === 1) {
        lo ^= polynomialLo;
        hi ^= polynomialHi;
      }
    }
    tableLo[byte] = lo;
    tableHi[byte] = hi;
  }
}

function fillNextTable(slice: number): void {
  for (let i = slice * 256; i < (slice + 1) * 256; i++) {
    const lo = tableLo[i - 256];
    const hi = tableHi[i - 256];
    const byte = lo & 0xff;
    tableLo[i] = ((lo >>> 8) | (hi << 24)) ^ tableLo[byte];
    tableHi[i] = (hi >>> 8) ^ tableHi[byte];
  }
}

// One long loop would start V8's optimizing compiler, which makes 5 MB of Node.js resident.
fillFirstTable();
for (let slice = 1; slice < slices; slice++) fillNextTable(slice);

/** An incrementally computed CRC. */
export class Crc64 {
  /** The halves of the CRC so far: int32 each. */
  lo = 0;
  hi = 0;

  reset(): void {
    this.lo = 0;
    this.hi = 0;
  }

  /** @hot bench/micro/crc64.ts */
  update(bytes: Uint8Array, from: number, end: number): void {
    const kernels = kernelsFor(end - from);
    const start = kernels === undefined ? from : end - ((end - from) & 15);
    if (kernels !== undefined) this.#addBlocks(kernels, bytes, from, start);
    const words = sourceView(bytes);
    const wordsEnd = Math.max(start, end - ((end - start) & 7));
    for (let at = start; at < wordsEnd; at += runBytes) {
      this.#addWords(words, at, Math.min(at + runBytes, wordsEnd));
    }
    this.#addBytes(bytes, wordsEnd, end);
  }

  /** Several times as fast as `#addWords`. */
  #addBlocks(kernels: Kernels, bytes: Uint8Array, start: number, end: number): void {
    const { crcTable, exports, state } = kernels;
    if (crcTable[2] === 0) {
      for (let byte = 0; byte < 256; byte++) crcTable.set([tableLo[byte], tableHi[byte]], 2 * byte);
      exports.prepareCrc();
    }
    state[0] = this.lo;
    state[1] = this.hi;
    kernels.run(exports.crc, bytes, start, end);
    this.lo = state[0];
    this.hi = state[1];
  }

  #addWords(words: DataView, start: number, end: number): void {
    const los = tableLo;
    const his = tableHi;
    let lo = this.lo;
    let hi = this.hi;
    for (let at = start; at < end; at += 8) {
      // Loading two words instead of eight bytes saves 10% of the time.
      const low = words.getInt32(at, true) ^ lo;
      const high = words.getInt32(at + 4, true) ^ hi;
      const a = 0x700 | (low & 0xff);
      const b = 0x600 | ((low >>> 8) & 0xff);
      const c = 0x500 | ((low >>> 16) & 0xff);
      const d = 0x400 | (low >>> 24);
      const e = 0x300 | (high & 0xff);
      const f = 0x200 | ((high >>> 8) & 0xff);
      const g = 0x100 | ((high >>> 16) & 0xff);
      const h = high >>> 24;
      lo = los[a] ^ los[b] ^ los[c] ^ los[d] ^ (los[e] ^ los[f] ^ los[g] ^ los[h]);
      hi = his[a] ^ his[b] ^ his[c] ^ his[d] ^ (his[e] ^ his[f] ^ his[g] ^ his[h]);
    }
    this.lo = lo;
    this.hi = hi;
  }

  #addBytes(bytes: Uint8Array, start: number, end: number): void {
    let lo = this.lo;
    let hi = this.hi;
    for (let at = start; at < end; at++) {
      const byte = (bytes[at] ^ lo) & 0xff;
      lo = ((lo >>> 8) | (hi << 24)) ^ tableLo[byte];
      hi = (hi >>> 8) ^ tableHi[byte];
    }
    this.lo = lo;
    this.hi = hi;
  }

  /** Writes the CRC as 8 little-endian bytes, as in a file trailer. Returns the end position. */
  write(target: Uint8Array, at: number): number {
    for (let i = 0; i < 4; i++) {
      target[at + i] = this.lo >>> (8 * i);
      target[at + 4 + i] = this.hi >>> (8 * i);
    }
    return at + 8;
  }

  /** Returns true if the 8 bytes at `at` equal this CRC. */
  matches(bytes: Uint8Array, at: number): boolean {
    for (let i = 0; i < 4; i++) {
      if (bytes[at + i] !== ((this.lo >>> (8 * i)) & 0xff)) return false;
      if (bytes[at + 4 + i] !== ((this.hi >>> (8 * i)) & 0xff)) return false;
    }
    return true;
  }

  /** The CRC as an unsigned integer, for messages and tools. */
  value(): bigint {
    return BigInt.asUintN(64, bigintOf(this.lo, this.hi));
  }
}
