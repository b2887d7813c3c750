/**
 * Runs the LZF compressor of `lzf-compress.wat`. It is faster than `lzfCompress`, but its output is
 * slightly larger and differs from that of Redis (docs/decisions/snapshots.md).
 *
 * (1) The output depends only on the input, not on earlier calls.
 * (2) LZF has no header, so a long input is compressed in blocks, whose outputs are concatenated.
 */
import { blockBytes, blockCopyBytesMax, copyBlocks, sourceView } from '../bytes.ts';
import { copyShared } from '../shared-copy.ts';
import { systemMemory } from '../system-memory.ts';
import { instantiate } from './instantiate.ts';
import { moduleBytes } from './lzf-compress-module.ts';

interface Exports {
  readonly memory: { readonly buffer: ArrayBuffer };
  readonly compress: (at: number, end: number, out: number) => number;
}

const inputAt = 32_768;
const inputBytesMax = 131_072;
const outputAt = 180_224;

let loaded: LzfKernel | undefined | null = null;

/** Returns the kernel if it can run here. */
export function lzfKernel(): LzfKernel | undefined {
  if (systemMemory.isLimited) return undefined;
  if (loaded !== null) return loaded;
  const exports = instantiate<Exports>(moduleBytes);
  loaded = exports && new LzfKernel(exports);
  return loaded;
}

class LzfKernel {
  readonly #compress: Exports['compress'];
  readonly #bytes: Uint8Array;
  readonly #view: DataView;
  readonly #output: Uint8Array;
  /** The length of the latest result. */
  length = 0;

  constructor({ compress, memory }: Exports) {
    this.#compress = compress;
    this.#bytes = new Uint8Array(memory.buffer);
    this.#view = new DataView(memory.buffer);
    this.#output = this.#bytes.subarray(outputAt);
  }

  /**
   * Returns an array that starts with the compressed bytes and is valid until the next call, or
   * undefined if there are more than `most` of them. A long result is put in `scratch`.
   * @hot bench/micro/lzf.ts
   */
  compress(
    source: Uint8Array,
    start: number,
    end: number,
    most: number,
    scratch?: Uint8Array,
  ): Uint8Array | undefined {
    if (end - start > inputBytesMax)
      return this.#inBlocks(source.subarray(start, end), most, scratch);
    this.length = this.#block(source, start, end);
    return this.length <= most ? this.#output : undefined;
  }

  #inBlocks(
    source: Uint8Array,
    most: number,
    target: Uint8Array = new Uint8Array(most),
  ): Uint8Array | undefined {
    const end = source.length;
    this.length = 0;
    for (let from = 0; from < end; from += inputBytesMax) {
      const length = this.#block(source, from, Math.min(from + inputBytesMax, end));
      if (this.length + length > most) return undefined;
      target.set(this.#output.subarray(0, length), this.length);
      this.length += length;
    }
    return target;
  }

  #block(source: Uint8Array, start: number, end: number): number {
    const length = end - start;
    const bytes = this.#bytes;
    if (length > blockCopyBytesMax) copyShared(source, start, end, bytes, inputAt);
    else if (length >= blockBytes) copyBlocks(sourceView(source), start, end, this.#view, inputAt);
    else for (let i = 0; i < length; i++) bytes[inputAt + i] = source[start + i];
    return this.#compress(inputAt, inputAt + length, outputAt) - outputAt;
  }
}
