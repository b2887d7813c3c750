/**
 * A pool of memory chunks from closed arenas, for reuse by new arenas in the same process. The
 * first write to a page causes a page fault, which takes 0.3 µs, or 10 µs on a virtual machine. The
 * fault takes longer than copying the page does. Reused pages cause no such fault.
 *
 * (1) The pool is the only owner of the chunks given to it.
 * (2) The pool holds at most `bytesMax` bytes of touched (resident) pages.
 */
import { kernelMemoryOf } from './kernel-memory.ts';
import { pageBytes, type SpareChunk, tablePages } from './page-runs.ts';

export class SpareChunks {
  readonly #bytesMax: number;
  readonly #chunks: SpareChunk[] = [];
  #bytes = 0;

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  get bytes(): number {
    return this.#bytes;
  }

  /**
   * Removes and returns the chunk with the most touched pages. With `isForKernels`, only chunks
   * that WebAssembly code can read in place (kernel-memory.ts) are considered. Without it, only the
   * other chunks are considered.
   */
  take(isForKernels = false): SpareChunk | undefined {
    const index = this.#chunks.findLastIndex(
      ({ memory }) => (kernelMemoryOf(memory) !== undefined) === isForKernels,
    );
    if (index < 0) return undefined;
    const [chunk] = this.#chunks.splice(index, 1);
    this.#bytes -= bytesOf(chunk);
    return chunk;
  }

  give(chunk: SpareChunk): void {
    const bytes = bytesOf(chunk);
    if (this.#bytes + bytes > this.#bytesMax) return;
    this.#bytes += bytes;
    this.#chunks.push(chunk);
    this.#chunks.sort((a, b) => a.touchedPages - b.touchedPages);
  }

  clear(): void {
    this.#chunks.length = 0;
    this.#bytes = 0;
  }
}

function bytesOf({ touchedPages }: SpareChunk): number {
  return (tablePages + touchedPages) * pageBytes;
}
