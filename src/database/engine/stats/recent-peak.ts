/** The highest value of the last 8 seconds, the period that Redis uses for its clients' buffers. */

const seconds = 8;

export class RecentPeak {
  readonly #peaks = new Float64Array(seconds);
  /** The Unix second to which each peak belongs. */
  readonly #times = new Float64Array(seconds);

  note(value: number, nowMs: number): void {
    const second = Math.floor(nowMs / 1000);
    const slot = second % seconds;
    if (this.#times[slot] === second && this.#peaks[slot] >= value) return;
    this.#times[slot] = second;
    this.#peaks[slot] = value;
  }

  at(nowMs: number): number {
    const second = Math.floor(nowMs / 1000);
    let peak = 0;
    for (let slot = 0; slot < seconds; slot++) {
      if (Math.abs(second - this.#times[slot]) < seconds) peak = Math.max(peak, this.#peaks[slot]);
    }
    return peak;
  }
}
