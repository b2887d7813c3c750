/**
 * The server's metrics history: one row per second for the last 10 minutes, or one per minute for
 * the last day. New rows are appended as they are fetched.
 */

export interface HistoryPart {
  /** Milliseconds between rows. */
  readonly step: number;
  readonly names: readonly string[];
  /** Each row holds a timestamp in milliseconds, followed by one value for each of `names`. */
  readonly rows: readonly Row[];
}

type Row = readonly (number | null)[];

export const secondsMs = 600_000;
const rowsMax = 1440;

export class History {
  readonly #names: readonly string[];
  readonly #rows: readonly Row[];

  constructor(names: readonly string[] = [], rows: readonly Row[] = []) {
    this.#names = names;
    this.#rows = rows;
  }

  /** Returns a copy of this history with the newly fetched rows appended. */
  with({ names, rows }: HistoryPart): History {
    const isSame =
      names.length === this.#names.length && names.every((n, i) => n === this.#names[i]);
    if (!isSame) return new History(names, rows);
    const lastMs = this.lastMs;
    const more = rows.filter(([at]) => (at ?? 0) > lastMs);
    return new History(names, [...this.#rows, ...more].slice(-rowsMax));
  }

  get lastMs(): number {
    return this.#rows.at(-1)?.[0] ?? 0;
  }

  since(ms: number): History {
    return new History(
      this.#names,
      this.#rows.filter(([at]) => (at ?? 0) >= ms),
    );
  }

  /** Returns the timestamps in seconds. */
  times(): number[] {
    return this.#rows.map(([at]) => (at ?? 0) / 1000);
  }

  has(name: string): boolean {
    return this.#names.includes(name);
  }

  values(name: string): (number | null)[] {
    const at = this.#names.indexOf(name) + 1;
    return this.#rows.map((row) => (at === 0 ? null : (row[at] ?? null)));
  }

  /** Returns the mean of the last `rows` values, or NaN if there are none. */
  recent(name: string, rows: number): number {
    const values = this.values(name)
      .slice(-rows)
      .filter((value) => value !== null);
    return values.reduce((sum, value) => sum + value, 0) / values.length;
  }
}
