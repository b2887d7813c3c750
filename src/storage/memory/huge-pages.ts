/**
 * Decides which memory of a large arena should use the system's 2 MiB pages. They make lookups
 * cheaper, because the CPU translates fewer addresses, and new memory takes far fewer page faults
 * (docs/decisions/arena.md).
 *
 * (1) A huge page becomes resident as a whole. The advice is therefore given only for chunks that
 *     are resident already, and for new ones, which are filled from their start. Each chunk then
 *     wastes less than one huge page.
 * (2) A small arena gets no advice, because even that waste would be noticeable.
 * (3) A renewed chunk (renewals.ts) has gaps, so it has no huge pages until it is full again.
 * (4) A large data set that is about to be loaded lifts these conditions, as it fills the gaps.
 */
import { type PageRuns, pageBytes } from './page-runs.ts';

/** Asks the system to use huge pages for the first `length` bytes of `memory`. */
export type AdviseHugePages = (memory: SharedArrayBuffer, length: number) => void;

export const hugePageBytes: number = 2 * 1024 * 1024;
/** An arena is large once this much of it is in use. */
const largeBytesMin = 120 * 1024 * 1024;

interface ArenaUse {
  readonly activeBytes: number;
  readonly memory: readonly (SharedArrayBuffer | undefined)[];
}

export class HugePages {
  /** Undefined if huge pages are disabled or unavailable. */
  advise: AdviseHugePages | undefined;
  readonly #arena: ArenaUse;
  readonly #advised = new WeakSet<SharedArrayBuffer>();
  #runs: readonly (PageRuns | undefined)[] = [];
  /** True from `expect` until the arena is large. */
  #isFilling = false;

  constructor(arena: ArenaUse) {
    this.#arena = arena;
  }

  /** Announces that about `bytes` of data will be loaded; see (4). */
  expect(bytes: number): void {
    this.#isFilling = bytes >= largeBytesMin;
    if (this.#isFilling) this.#adviseChunks(-1);
  }

  /** Called when the arena has grown by the chunk `added`. `runs` has the pages of each chunk. */
  chunkAdded(added: number, runs: readonly (PageRuns | undefined)[]): void {
    this.#runs = runs;
    if (this.advise !== undefined) this.#adviseChunks(added);
  }

  /** Called when pages of the chunk were discarded, which ends its advice; see (3). */
  forget(memory: SharedArrayBuffer): void {
    this.#advised.delete(memory);
  }

  #adviseChunks(added: number): void {
    const { advise } = this;
    if (this.#arena.activeBytes >= largeBytesMin) this.#isFilling = false;
    else if (!this.#isFilling) return;
    if (advise === undefined) return;
    this.#runs.forEach((pages, chunk) => {
      const memory = this.#arena.memory[chunk];
      if (pages === undefined || memory === undefined || this.#advised.has(memory)) return;
      const isResident = pages.untouchedPages * pageBytes < hugePageBytes;
      if (!isResident && chunk !== added && !this.#isFilling) return;
      this.#advised.add(memory);
      advise(memory, pages.pages * pageBytes);
    });
  }
}
