/**
 * Discards the free pages of idle chunks in slices. Discarding a whole chunk would pause the
 * clients for several milliseconds, and so would the garbage collection that frees a released one.
 */
import { chunkPages, type PageRuns, pageBytes } from './page-runs.ts';

export type ByteRange = [start: number, end: number];

interface DiscardHost {
  readonly runs: readonly (PageRuns | undefined)[];
  /** Returns false if pages cannot be discarded. */
  discard(chunk: number, runs: PageRuns, ranges: readonly ByteRange[]): boolean;
  ended(chunk: number, isDiscarded: boolean): void;
}

const stepBytes = 2 * 1024 * 1024;

export class IdleDiscards {
  readonly #host: DiscardHost;
  /** The position that each chunk has reached. */
  readonly #chunks = new Map<number, number>();

  constructor(host: DiscardHost) {
    this.#host = host;
  }

  add(chunk: number): void {
    if (!this.#chunks.has(chunk)) this.#chunks.set(chunk, 0);
  }

  /** Returns true if work remains. */
  slice(isOver: () => boolean): boolean {
    for (const [chunk, from] of this.#chunks) {
      const runs = this.#host.runs[chunk];
      // Pages may have been allocated since the last slice.
      const idle = runs?.idleRanges() ?? [];
      let works = true;
      for (let at = from; works && at < chunkPages * pageBytes; at += stepBytes) {
        const ranges = clipped(idle, [at, at + stepBytes]);
        if (runs === undefined || ranges.length === 0) continue;
        works = this.#host.discard(chunk, runs, ranges);
        this.#chunks.set(chunk, at + stepBytes);
        if (works && isOver()) return true;
      }
      this.#chunks.delete(chunk);
      this.#host.ended(chunk, works);
    }
    return false;
  }
}

function clipped(ranges: readonly ByteRange[], [from, to]: ByteRange): ByteRange[] {
  return ranges
    .filter((range) => range[0] < to && range[1] > from)
    .map(([start, end]) => [Math.max(start, from), Math.min(end, to)]);
}
