/**
 * Runs the loops of `kernels.wat` on long byte ranges, which are copied into its memory in blocks.
 *
 * (1) All callers share that memory, so only constants stay in it between calls.
 * (2) A kernel has exactly the result of its caller's fallback.
 */
import { copyShared } from '../shared-copy.ts';
import { systemMemory } from '../system-memory.ts';
import { instantiate } from './instantiate.ts';
import { moduleBytes } from './kernels-module.ts';

type RangeKernel = (at: number, end: number) => number | undefined;

interface Exports extends Record<'countOnes' | 'crc' | 'xxh3', RangeKernel> {
  readonly memory: { readonly buffer: ArrayBuffer };
  prepareCrc(): void;
  /** Returns 1 if the LZF data is valid and yields exactly `plainBytes`. */
  decompress(packedBytes: number, plainBytes: number): number;
  /** These combine the window with the input. */
  and(length: number): void;
  or(length: number): void;
  xor(length: number): void;
  /** Raises the registers in the window to the packed ones at `from`. */
  mergeRegisters(from: number): void;
  /** Packs the registers in the window into the input. */
  packRegisters(): void;
  countRegisters(): void;
  /** These hash the start of the input into the state. */
  shortHash128(length: number): void;
  mixedHash128(length: number): void;
}

/** Shorter inputs do not repay the copy, or the loading of the module. */
const bytesMin = 4096;
/**
 * The window starts in the middle of a page. Long values start just after a page boundary, and on
 * AMD processors a copy is slow if its target's offset in a page is slightly above its source's.
 */
const [stateAt, secretAt, windowAt, inputAt] = [32_768, 33_792, 47_104, 65_536];
const windowBytes = 16_384;
/**
 * The CRC has a fixed cost for each block, whereas others gain if a block stays in the L1 cache.
 */
const blockBytes = { crc: 32_768, others: 16_384 };

let loaded: Kernels | undefined | null = null;

/** Returns the kernels if they can run, and should for an input of this length. */
export function kernelsFor(length: number, lengthMin = bytesMin): Kernels | undefined {
  if (length < lengthMin || systemMemory.isLimited) return undefined;
  if (loaded !== null) return loaded;
  const exports = instantiate<Exports>(moduleBytes);
  loaded = exports && new Kernels(exports);
  return loaded;
}

export class Kernels {
  readonly exports: Exports;
  readonly crcTable: Int32Array;
  readonly state: Int32Array;
  readonly longState: BigUint64Array;
  readonly secret: Uint8Array;
  readonly window: Uint8Array;
  readonly input: Uint8Array;
  readonly inputView: DataView;

  constructor(exports: Exports) {
    const { buffer } = exports.memory;
    this.exports = exports;
    this.crcTable = new Int32Array(buffer, 0, 512);
    this.state = new Int32Array(buffer, stateAt, 256);
    this.longState = new BigUint64Array(buffer, stateAt, 2);
    this.secret = new Uint8Array(buffer, secretAt, 192);
    this.window = new Uint8Array(buffer, windowAt, windowBytes);
    this.input = new Uint8Array(buffer, inputAt);
    this.inputView = new DataView(buffer, inputAt);
  }

  /** Runs a kernel on each block of the range, and returns the sum of its results. */
  run(kernel: RangeKernel, bytes: Uint8Array, start: number, end: number): number {
    let sum = 0;
    const step = kernel === this.exports.crc ? blockBytes.crc : blockBytes.others;
    for (let from = start; from < end; from += step) {
      const length = Math.min(step, end - from);
      const at = this.put(bytes, from, from + length);
      sum += kernel(at, at + length) ?? 0;
    }
    return sum;
  }

  /** Copies a block and returns its address. Shared memory is copied faster at equal alignment. */
  put(bytes: Uint8Array, start: number, end: number): number {
    const at = (bytes.byteOffset + start) & 7;
    copyShared(bytes, start, end, this.input, at);
    return inputAt + at;
  }
}
