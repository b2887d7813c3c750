/**
 * A time series of metrics in a fixed-size ring buffer. It holds one row of values for each
 * interval of `stepMs`.
 *
 * (1) Rows are in time order. If the clock is set back, all existing rows are discarded.
 */
export class Series {
  readonly stepMs: number;
  readonly #width: number;
  readonly #rowsMax: number;
  /** Each row is a timestamp followed by its values. */
  readonly #cells: Float64Array;
  #count = 0;
  #next = 0;

  constructor(stepMs: number, spanMs: number, figures: number) {
    this.stepMs = stepMs;
    this.#width = figures + 1;
    this.#rowsMax = Math.ceil(spanMs / stepMs);
    this.#cells = new Float64Array(this.#rowsMax * this.#width);
  }

  get spanMs(): number {
    return this.#rowsMax * this.stepMs;
  }

  /** Appends a row. NaN marks a missing value. */
  add(atMs: number, figures: readonly number[]): void {
    if (this.#count > 0 && atMs <= this.#cells[this.#rowAt(this.#count - 1)]) this.#count = 0;
    const at = this.#next * this.#width;
    this.#cells[at] = atMs;
    this.#cells.set(figures, at + 1);
    this.#next = (this.#next + 1) % this.#rowsMax;
    this.#count = Math.min(this.#rowsMax, this.#count + 1);
  }

  /** Returns the rows after `afterMs`, oldest first, with null instead of NaN. */
  since(afterMs: number): (number | null)[][] {
    const rows: (number | null)[][] = [];
    for (let i = this.#count - 1; i >= 0; i--) {
      const at = this.#rowAt(i);
      if (this.#cells[at] <= afterMs) break;
      const row = [...this.#cells.subarray(at, at + this.#width)];
      rows.push(row.map((cell) => (Number.isNaN(cell) ? null : cell)));
    }
    return rows.reverse();
  }

  /** Returns the index in `#cells` at which row `i` starts. Row 0 is the oldest. */
  #rowAt(i: number): number {
    const row = (this.#next - this.#count + i + this.#rowsMax) % this.#rowsMax;
    return row * this.#width;
  }
}
