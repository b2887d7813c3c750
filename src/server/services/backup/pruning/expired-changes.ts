/**
 * Finds the change files that no restore from some snapshots can read, in a listing that arrives
 * page by page. A restore may read the rest of each snapshot's stream, and the rest of each stream
 * that shares a mark with those files.
 *
 * (1) Files that end at the same mark have nearly the same time, because it comes from the primary.
 *     A file is therefore judged once the listing is `markSpreadMs` past it.
 */
import type { BackupFile, ChangesFile } from '../names.ts';

const markSpreadMs = 60_000;

export interface ChangesWindow {
  /** Every file from this time on is needed. */
  readonly fromMs: number;
  readonly snapshots: readonly BackupFile[];
}

export class ExpiredChanges {
  /** The listing must reach this time. */
  readonly untilMs: number;
  readonly #window: ChangesWindow;
  readonly #firstNumbers = new Map<string, number>();
  #recent: ChangesFile[] = [];

  constructor(window: ChangesWindow) {
    this.#window = window;
    this.untilMs = window.fromMs + markSpreadMs;
    this.#follow(window.snapshots);
  }

  /** Takes the next page, and returns the files that have turned out to be expired. */
  add(page: readonly BackupFile[]): ChangesFile[] {
    const files = [...this.#recent, ...page.filter((file) => file.is === 'changes')];
    for (let isGrowing = true; isGrowing;) {
      const marks = new Set(files.filter(this.#isNeeded).map(({ mark }) => mark));
      marks.delete('');
      const starts = files.filter((file) => !this.#isNeeded(file) && marks.has(file.mark));
      this.#follow(starts);
      isGrowing = starts.length > 0;
    }
    const judgedMs = (files.at(-1)?.atMs ?? 0) - markSpreadMs;
    this.#recent = files.filter(({ atMs }) => atMs >= judgedMs);
    return files.filter((file) => file.atMs < judgedMs && !this.#isNeeded(file));
  }

  /** Returns the remaining expired files, after the last page. */
  end(): ChangesFile[] {
    return this.#recent.filter((file) => !this.#isNeeded(file));
  }

  #follow(starts: readonly BackupFile[]): void {
    for (const { number, stream } of starts) {
      this.#firstNumbers.set(stream, Math.min(number, this.#firstNumbers.get(stream) ?? number));
    }
  }

  readonly #isNeeded = ({ atMs, number, stream }: ChangesFile): boolean =>
    atMs >= this.#window.fromMs ||
    number >= (this.#firstNumbers.get(stream) ?? Number.POSITIVE_INFINITY);
}
