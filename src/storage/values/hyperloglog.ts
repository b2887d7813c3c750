/**
 * HyperLogLog estimates the number of distinct elements with an error of about 0.8%, using at most
 * 12 KB. The value is a string, byte-for-byte the same as in Redis:
 *
 *   BYTE     CONTENT
 *   0        "HYLL"
 *   4        encoding: 0 dense, 1 sparse; three unused bytes
 *   8        cached cardinality, 64 bits; the highest bit marks it as stale
 *   16       16384 registers of 6 bits
 *
 *   dense    consecutive registers, starting at the lowest bit of each byte
 *   sparse   runs of equal registers:
 *              00nnnnnn             n + 1 zeros
 *              01nnnnnn nnnnnnnn    n + 1 zeros
 *              1vvvvvnn             n + 1 registers of value v + 1
 *
 * The lowest 14 bits of an element's 64-bit hash select a register. The element's value is the
 * position of the lowest set bit among the other 50 bits, counted from 1. A register keeps the
 * highest value of its elements. This file has the readers; the writers are in
 * hyperloglog-editor.ts.
 *
 * (1) A client can write any string, so the runs of a sparse value are never trusted.
 */
import type { Kernels } from '../../common/base/kernels/kernels.ts';
import { kernelsFor } from '../../common/base/kernels/kernels.ts';
import { murmurHalves, murmurHash } from '../../common/base/murmur-hash.ts';
import { bigintOf, isSafeInt64, joinInt64 } from '../../common/base/number.ts';

export const hllEncodings = { dense: 0, sparse: 1 } as const;
export type HllEncoding = (typeof hllEncodings)[keyof typeof hllEncodings];

export const headBytes = 16;
const encodingAt = 4;
export const countAt = 8;
/** Offset of the byte whose flag marks the cached cardinality as stale. */
export const staleAt = 15;
export const staleFlag = 0x80;

const indexBits = 14;
export const registerCount = 1 << indexBits;
/** The highest register value that an element's hash can produce. */
const valueMax = 64 - indexBits + 1;
export const denseBytes = headBytes + (registerCount * 6) / 8;
/** Maximum size of a valid sparse value. */
export const sparseBytesLimit = headBytes + 2 * registerCount;

const hashSeed = 0xadc83b19;
const magic = [0x48, 0x59, 0x4c, 0x4c];

/** The result when the estimate overflows, which only happens for a forged value. */
const countOverflown = -(2 ** 63);

/** Number of registers with each value. */
const histogram = new Int32Array(64);

/** Returns the encoding, or undefined if the string is not a HyperLogLog. */
export function hllEncoding(
  bytes: Uint8Array,
  start: number,
  end: number,
): HllEncoding | undefined {
  if (end - start < headBytes) return undefined;
  for (let i = 0; i < magic.length; i++) if (bytes[start + i] !== magic[i]) return undefined;
  const encoding = bytes[start + encodingAt];
  if (encoding === hllEncodings.sparse) return encoding;
  const isDense = encoding === hllEncodings.dense && end - start === denseBytes;
  return isDense ? hllEncodings.dense : undefined;
}

/** Returns an element's register index and value, packed as `index | value << 14`. */
export function hashElement(bytes: Uint8Array, start: number, end: number): number {
  murmurHash(bytes, start, end, hashSeed);
  const lo = murmurHalves[0];
  const hi = murmurHalves[1];
  const low = (lo >>> indexBits) | (hi << (32 - indexBits));
  // A sentinel bit above the 50 bits ensures that a set bit is found even if all 50 are zero.
  const rest = low !== 0 ? low : (hi >>> indexBits) | (1 << (32 - indexBits));
  const zeros = 31 - Math.clz32(rest & -rest) + (low !== 0 ? 0 : 32);
  return (lo & (registerCount - 1)) | ((zeros + 1) << indexBits);
}

export function registerIndexOf(place: number): number {
  return place & (registerCount - 1);
}

export function registerValueOf(place: number): number {
  return place >>> indexBits;
}

/** Returns register `index` of the dense HyperLogLog that begins at `start`. */
export function denseRegister(bytes: Uint8Array, start: number, index: number): number {
  const at = start + headBytes + ((index * 6) >>> 3);
  const shift = (index * 6) & 7;
  const low = bytes[at] >>> shift;
  return (shift <= 2 ? low : low | (bytes[at + 1] << (8 - shift))) & 63;
}

// The runs of a sparse value.

/** Returns the number of registers in the run at `at`. */
export function runLength(bytes: Uint8Array, at: number, end: number): number {
  const first = bytes[at];
  if (first >= 0x80) return (first & 3) + 1;
  if (first < 0x40) return first + 1;
  return (((first & 63) << 8) | (at + 1 < end ? bytes[at + 1] : 0)) + 1;
}

/** Returns the encoded size of a run, given its first byte. */
export function runBytes(first: number): number {
  return first >= 0x40 && first < 0x80 ? 2 : 1;
}

/** Returns the register value of a run, given its first byte. */
export function runValue(first: number): number {
  return first < 0x80 ? 0 : ((first >>> 2) & 31) + 1;
}

/** Formats the runs as PFDEBUG DECODE shows them: `Z:1000 v:2,1 z:19`. */
export function describeRuns(bytes: Uint8Array, start: number, end: number): string {
  const runs: string[] = [];
  for (let at = start + headBytes; at < end; at += runBytes(bytes[at])) {
    const length = runLength(bytes, at, end);
    const value = runValue(bytes[at]);
    if (value > 0) runs.push(`v:${value},${length}`);
    else runs.push(`${runBytes(bytes[at]) === 2 ? 'Z' : 'z'}:${length}`);
  }
  return runs.join(' ');
}

// Cardinality.

/** Returns the cached cardinality, or undefined if it is stale. */
export function keptCount(bytes: Uint8Array, start: number): number | bigint | undefined {
  if ((bytes[start + staleAt] & staleFlag) !== 0) return undefined;
  const lo = readInt32(bytes, start + countAt);
  const hi = readInt32(bytes, start + countAt + 4);
  return isSafeInt64(lo, hi) ? joinInt64(lo, hi) : bigintOf(lo, hi);
}

function readInt32(bytes: Uint8Array, at: number): number {
  return bytes[at] | (bytes[at + 1] << 8) | (bytes[at + 2] << 16) | (bytes[at + 3] << 24);
}

/** Computes the cardinality. Returns NaN unless the runs total 16384 registers. */
export function estimate(bytes: Uint8Array, start: number, end: number): number {
  histogram.fill(0);
  if (bytes[start + encodingAt] === hllEncodings.dense) {
    countDense(bytes, start);
  } else {
    let registers = 0;
    for (let at = start + headBytes; at < end; at += runBytes(bytes[at])) {
      const length = runLength(bytes, at, end);
      histogram[runValue(bytes[at])] += length;
      registers += length;
      if (registers > registerCount) return Number.NaN;
    }
    if (registers !== registerCount) return Number.NaN;
  }
  return estimateOfHistogram();
}

/** Adds the registers of a dense value to `histogram`. Every three bytes hold four registers. */
function countDense(bytes: Uint8Array, start: number): void {
  const end = start + denseBytes;
  const kernels = kernelsFor(denseBytes);
  if (kernels !== undefined) {
    kernels.window.fill(0);
    kernels.exports.mergeRegisters(kernels.put(bytes, start + headBytes, end));
    countWindow(kernels);
    return;
  }
  for (let at = start + headBytes; at < end; at += 3) {
    const word = bytes[at] | (bytes[at + 1] << 8) | (bytes[at + 2] << 16);
    histogram[word & 63]++;
    histogram[(word >>> 6) & 63]++;
    histogram[(word >>> 12) & 63]++;
    histogram[word >>> 18]++;
  }
}

/** Adds the registers in the kernels' window to `histogram`. */
function countWindow({ exports, state }: Kernels): void {
  state.fill(0);
  exports.countRegisters();
  for (let i = 0; i < state.length; i++) histogram[i & 63] += state[i];
}

/**
 * Estimates the cardinality from `histogram`, with algorithm 6 of Otmar Ertl, "New cardinality
 * estimation algorithms for HyperLogLog sketches" (2017).
 */
function estimateOfHistogram(): number {
  let sum = registerCount * tau((registerCount - histogram[valueMax]) / registerCount);
  for (let value = valueMax - 1; value >= 1; value--) sum = (sum + histogram[value]) * 0.5;
  sum += registerCount * sigma(histogram[0] / registerCount);
  const count = Math.round(((0.5 / Math.LN2) * registerCount * registerCount) / sum);
  return count < 2 ** 63 ? count : countOverflown;
}

function sigma(share: number): number {
  if (share === 1) return Number.POSITIVE_INFINITY;
  let power = share;
  let weight = 1;
  let sum = share;
  for (let last = Number.NaN; last !== sum;) {
    power *= power;
    last = sum;
    sum += power * weight;
    weight += weight;
  }
  return sum;
}

function tau(share: number): number {
  if (share === 0 || share === 1) return 0;
  let root = share;
  let weight = 1;
  let sum = 1 - share;
  for (let last = Number.NaN; last !== sum;) {
    root = Math.sqrt(root);
    last = sum;
    weight *= 0.5;
    sum -= (1 - root) * (1 - root) * weight;
  }
  return sum / 3;
}

/** The union of several HyperLogLogs: the maximum of each register. */
export class HllUnion {
  readonly registers = new Uint8Array(registerCount);

  clear(): void {
    this.registers.fill(0);
  }

  /**
   * Merges a HyperLogLog into the union. Returns false if it is sparse and its runs do not total
   * 16384 registers.
   */
  add(bytes: Uint8Array, start: number, end: number): boolean {
    if (bytes[start + encodingAt] === hllEncodings.dense) {
      this.#addDense(bytes, start);
      return true;
    }
    const { registers } = this;
    let index = 0;
    for (let at = start + headBytes; at < end; at += runBytes(bytes[at])) {
      const next = index + runLength(bytes, at, end);
      const value = runValue(bytes[at]);
      if (next > registerCount) return false;
      if (value === 0) index = next;
      else for (; index < next; index++) if (registers[index] < value) registers[index] = value;
    }
    return index === registerCount;
  }

  #addDense(bytes: Uint8Array, start: number): void {
    const { registers } = this;
    let at = start + headBytes;
    const kernels = this.#inWindow();
    if (kernels !== undefined) {
      kernels.exports.mergeRegisters(kernels.put(bytes, at, start + denseBytes));
      registers.set(kernels.window);
      return;
    }
    for (let index = 0; index < registerCount; index += 4, at += 3) {
      const word = bytes[at] | (bytes[at + 1] << 8) | (bytes[at + 2] << 16);
      for (let i = 0; i < 4; i++) {
        const value = (word >>> (6 * i)) & 63;
        if (registers[index + i] < value) registers[index + i] = value;
      }
    }
  }

  estimate(): number {
    histogram.fill(0);
    const kernels = this.#inWindow();
    if (kernels !== undefined) countWindow(kernels);
    else for (const value of this.registers) histogram[value]++;
    return estimateOfHistogram();
  }

  /** Replaces the registers of a dense value. Returns false, and does nothing, without kernels. */
  packInto(dense: Uint8Array): boolean {
    const kernels = this.#inWindow();
    if (kernels === undefined) return false;
    kernels.exports.packRegisters();
    dense.set(kernels.input.subarray(0, denseBytes - headBytes), headBytes);
    return true;
  }

  #inWindow(): Kernels | undefined {
    const kernels = kernelsFor(registerCount);
    kernels?.window.set(this.registers);
    return kernels;
  }
}
