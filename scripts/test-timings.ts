/**
 * How long each test file took, so that the runner can start the longest first.
 *
 * (1) A table has the columns group, file and seconds. Each group has its own table in the results
 *     directory, because CI runs several groups at once.
 * (2) `test-timings.tsv` beside this file has the same form, and serves a fresh clone.
 * (3) Timings only order the files. A missing or damaged row never changes which tests run.
 */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

const committed = join(import.meta.dirname, 'test-timings.tsv');

export class Timings {
  readonly #group: string;
  readonly #path: string;
  readonly #measured: Map<string, number>;
  readonly #known: ReadonlyMap<string, number>;

  constructor(directory: string, group: string, fallback = committed) {
    this.#group = group;
    this.#path = join(directory, `timings-${group}.tsv`);
    const own = rowsOf(this.#path);
    const others = rowsOf(fallback);
    // Later rows win. A file's time in another group is better than none.
    const all = [...others, ...others.filter((row) => row.group === group), ...own];
    this.#measured = new Map(own.map(({ file, seconds }) => [file, seconds]));
    this.#known = new Map(all.map(({ file, seconds }) => [file, seconds]));
  }

  /** A job with no known file may be long, so it comes first. */
  longestFirst<T extends { readonly files: readonly string[] }>(jobs: readonly T[]): T[] {
    const secondsOf = ({ files }: T): number =>
      files.some((file) => this.#known.has(file))
        ? files.reduce((sum, file) => sum + (this.#known.get(file) ?? 0), 0)
        : Number.MAX_SAFE_INTEGER;
    return jobs.toSorted((a, b) => secondsOf(b) - secondsOf(a));
  }

  /** Saves at once, so that an interrupted run keeps what it has measured. */
  record(secondsByFile: ReadonlyMap<string, number>): void {
    for (const [file, seconds] of secondsByFile) this.#measured.set(file, seconds);
    const rows = [...this.#measured].map(
      ([file, seconds]) => `${this.#group}\t${file}\t${seconds.toFixed(1)}\n`,
    );
    writeFileSync(this.#path, rows.sort().join(''));
  }
}

function rowsOf(path: string): { group: string; file: string; seconds: number }[] {
  const text = existsSync(path) ? readFileSync(path, 'utf8') : '';
  return [...text.matchAll(/^([^\t\n]+)\t([^\t\n]+)\t(\d+\.\d)$/gm)].map(
    ([, group, file, time]) => ({
      group,
      file,
      seconds: Number(time),
    }),
  );
}
