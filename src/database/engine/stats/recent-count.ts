/** Counts the clients that were last active within about half a second, as Redis does. */

const slotMs = 128;
const slots = 4;
/** A time that is further in the past means that the clock was set back. */
const lateSlotsMax = 80;

export class RecentCount {
  readonly #counts = new Float64Array(slots);
  /** The period to which each count belongs, in units of `slotMs`. */
  readonly #periods = new Float64Array(slots);

  /** Records a change of a client's last activity. A negative time means none. */
  move(fromMs: number, toMs: number): void {
    const from = Math.floor(fromMs / slotMs);
    const to = Math.floor(toMs / slotMs);
    if (from === to) return;
    if (from >= 0 && this.#periods[from % slots] === from) this.#counts[from % slots]--;
    const held = this.#periods[to % slots];
    // Clients are not recounted in the order of their activity.
    if (to < 0 || (to < held && held - to <= lateSlotsMax)) return;
    if (held !== to) this.#counts[to % slots] = 0;
    this.#periods[to % slots] = to;
    this.#counts[to % slots]++;
  }

  at(nowMs: number): number {
    const now = Math.floor(nowMs / slotMs);
    let count = 0;
    for (let slot = 0; slot < slots; slot++) {
      if (Math.abs(now - this.#periods[slot]) < slots) count += this.#counts[slot];
    }
    return count;
  }
}
