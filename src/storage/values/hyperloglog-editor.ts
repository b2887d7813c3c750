/**
 * Modifies a HyperLogLog (hyperloglog.ts) in a private buffer. The caller loads the HyperLogLog,
 * increases registers with `raise`, and then stores the first `length` bytes of `bytes`.
 *
 * (1) A sparse HyperLogLog is run-length encoded, and its runs depend on the order of updates. The
 *     runs are built as in Redis: the run that contains the updated register is split around that
 *     register, then nearby runs of the same value are merged.
 * (2) A sparse HyperLogLog becomes dense when a register exceeds 32, or when its size would exceed
 *     `sparseBytesMax`.
 */
import {
  denseBytes,
  denseRegister,
  headBytes,
  hllEncodings,
  registerCount,
  runBytes,
  runLength,
  runValue,
  sparseBytesLimit,
  staleAt,
  staleFlag,
} from './hyperloglog.ts';

/** Limits of a run. */
const runValueMax = 32;
const valuesPerRun = 4;
const zerosPerShortRun = 64;
/** Number of runs checked for merging after an update. */
const joinedRuns = 5;
/**
 * The length of a one-byte run by its byte, or 0 for a two-byte run. A branch on the kind of each
 * run would be unpredictable.
 */
const shortRuns = new Uint8Array(256);
for (let i = 0; i < 0x40; i++) shortRuns[i] = i + 1;
for (let i = 0x80; i < 0x100; i++) shortRuns[i] = (i & 3) + 1;

/**
 * The result of raising a register. `kept` means that the register is unchanged. `corrupt` means
 * that the HyperLogLog is invalid, and the buffer must not be stored.
 */
export type Raised = 'kept' | 'raised' | 'corrupt';

export class HllEditor {
  /** `hll-sparse-max-bytes` */
  sparseBytesMax = 3000;
  /** Empty until `create` or `load`, because most servers have no HyperLogLog. */
  bytes = new Uint8Array(0);
  length = 0;
  /** Receives the dense representation while the sparse one is read. */
  #other = this.bytes;
  /**
   * The run at which the next search for a register starts: its byte offset and the index of its
   * first register.
   */
  #searchAt = headBytes;
  #searchIndex = 0;

  get isDense(): boolean {
    return this.bytes[4] === hllEncodings.dense;
  }

  /** Initializes an empty HyperLogLog: a single run of zeros. */
  create(): void {
    this.#allocate();
    this.bytes.fill(0, 0, headBytes);
    this.bytes.set([0x48, 0x59, 0x4c, 0x4c, hllEncodings.sparse]);
    this.length = this.#writeRun(headBytes, registerCount, 0);
  }

  /** Loads a value. Returns false if it is too long to be valid. */
  load(bytes: Uint8Array, start: number, end: number): boolean {
    if (end - start > sparseBytesLimit) return false;
    this.#allocate();
    this.bytes.set(bytes.subarray(start, end));
    this.length = end - start;
    return true;
  }

  #allocate(): void {
    if (this.bytes.length > 0) return;
    this.bytes = new Uint8Array(sparseBytesLimit);
    this.#other = new Uint8Array(sparseBytesLimit);
  }

  /** Sets a register to `value` if that is greater than its current value. */
  raise(index: number, value: number): Raised {
    this.#searchAt = headBytes;
    this.#searchIndex = 0;
    return this.#raise(index, value);
  }

  /**
   * Raises every register to its value in `registers`. Returns false if the HyperLogLog is corrupt.
   */
  raiseAll(registers: Uint8Array): boolean {
    this.#searchAt = headBytes;
    this.#searchIndex = 0;
    for (let index = 0; index < registerCount; index++) {
      const value = registers[index];
      if (value > 0 && this.#raise(index, value) === 'corrupt') return false;
    }
    return true;
  }

  markStale(): void {
    this.bytes[staleAt] |= staleFlag;
  }

  /** Converts a sparse value to dense. Returns false unless its runs total 16384 registers. */
  toDense(): boolean {
    if (this.isDense) return true;
    const { bytes, length } = this;
    const dense = this.#other;
    dense.set(bytes.subarray(0, headBytes));
    dense[4] = hllEncodings.dense;
    dense.fill(0, headBytes, denseBytes);
    let index = 0;
    for (let at = headBytes; at < length; at += runBytes(bytes[at])) {
      const next = index + runLength(bytes, at, length);
      const value = runValue(bytes[at]);
      if (next > registerCount) return false;
      if (value > 0) for (; index < next; index++) setDense(dense, index, value);
      index = next;
    }
    if (index !== registerCount) return false;
    this.#other = bytes;
    this.bytes = dense;
    this.length = denseBytes;
    return true;
  }

  #raise(index: number, value: number): Raised {
    if (this.isDense) {
      if (denseRegister(this.bytes, 0, index) >= value) return 'kept';
      setDense(this.bytes, index, value);
      return 'raised';
    }
    return value > runValueMax ? this.#raiseAsDense(index, value) : this.#raiseRun(index, value);
  }

  #raiseAsDense(index: number, value: number): Raised {
    return this.toDense() ? this.#raise(index, value) : 'corrupt';
  }

  #raiseRun(index: number, value: number): Raised {
    const { bytes, length } = this;
    let at = this.#searchAt;
    let first = this.#searchIndex;
    if (at > headBytes && index < first + runLength(bytes, at, length)) {
      // This run may have to be merged with the previous one, so search from the start.
      at = headBytes;
      first = 0;
    }
    let previousAt = at;
    let previousFirst = first;
    // The next search starts two runs before the updated run, because merging may change the run in
    // between.
    let searchAt = at;
    let searchIndex = first;
    let run = 0;
    while (at < length) {
      const shortRun = shortRuns[bytes[at]];
      run = shortRun || runLength(bytes, at, length);
      if (index < first + run) break;
      searchAt = previousAt;
      searchIndex = previousFirst;
      previousAt = at;
      previousFirst = first;
      at += shortRun === 0 ? 2 : 1;
      first += run;
      // Most of the time goes into this search, so skip one-byte runs four at a time.
      for (; at + 4 <= length; at += 4) {
        const a = shortRuns[bytes[at]];
        const b = shortRuns[bytes[at + 1]];
        const c = shortRuns[bytes[at + 2]];
        const d = shortRuns[bytes[at + 3]];
        if (a === 0 || b === 0 || c === 0 || d === 0 || index < first + a + b + c + d) break;
        searchAt = at + 2;
        searchIndex = first + a + b;
        previousAt = at + 3;
        previousFirst = searchIndex + c;
        first = previousFirst + d;
      }
    }
    this.#searchAt = searchAt;
    this.#searchIndex = searchIndex;
    if (at >= length) return 'corrupt';
    const had = runValue(bytes[at]);
    if (had >= value) return 'kept';
    const before = index - first;
    const behind = run - 1 - before;
    const oldBytes = runBytes(bytes[at]);
    const newBytes = bytesFor(before, had) + 1 + bytesFor(behind, had);
    const growth = newBytes - oldBytes;
    if (growth > 0 && length + growth > Math.min(this.sparseBytesMax, sparseBytesLimit)) {
      return this.#raiseAsDense(index, value);
    }
    if (growth !== 0) bytes.copyWithin(at + newBytes, at + oldBytes, length);
    this.length = length + growth;
    this.#writeRun(this.#writeRun(this.#writeRun(at, before, had), 1, value), behind, had);
    this.#joinRuns(previousAt);
    this.markStale();
    return 'raised';
  }

  /** Merges adjacent runs of the same value, starting at `from`. */
  #joinRuns(from: number): void {
    const { bytes } = this;
    let at = from;
    for (let left = joinedRuns; left > 0 && at < this.length; left--) {
      const value = runValue(bytes[at]);
      const isEqual = value > 0 && at + 1 < this.length && runValue(bytes[at + 1]) === value;
      const together = isEqual ? (bytes[at] & 3) + (bytes[at + 1] & 3) + 2 : 0;
      if (together > 0 && together <= valuesPerRun) {
        this.#writeRun(at + 1, together, value);
        bytes.copyWithin(at, at + 1, this.length);
        this.length--;
      } else {
        at += runBytes(bytes[at]);
      }
    }
  }

  /** Writes a run, which may be empty. Returns the offset after it. */
  #writeRun(at: number, registers: number, value: number): number {
    const { bytes } = this;
    const written = bytesFor(registers, value);
    if (value > 0 && written > 0) bytes[at] = 0x80 | ((value - 1) << 2) | (registers - 1);
    else if (written === 1) bytes[at] = registers - 1;
    else if (written === 2) {
      bytes[at] = 0x40 | ((registers - 1) >> 8);
      bytes[at + 1] = (registers - 1) & 255;
    }
    return at + written;
  }
}

/** Returns the encoded size of a run. */
function bytesFor(registers: number, value: number): number {
  if (registers === 0) return 0;
  return value === 0 && registers > zerosPerShortRun ? 2 : 1;
}

export function setDense(bytes: Uint8Array, index: number, value: number): void {
  const at = headBytes + ((index * 6) >>> 3);
  const pair = densePair(bytes[at] | (bytes[at + 1] << 8), index, value);
  bytes[at] = pair & 255;
  if (((index * 6) & 7) > 2) bytes[at + 1] = pair >>> 8;
}

/** Returns the two bytes that contain a dense register, with the register set to `value`. */
export function densePair(pair: number, index: number, value: number): number {
  const shift = (index * 6) & 7;
  return (pair & ~(63 << shift)) | (value << shift);
}
