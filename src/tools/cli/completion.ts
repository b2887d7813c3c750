/**
 * Tab completion. Each Tab replaces the line with the next candidate. After the last candidate, Tab
 * shows the original line and then starts over. Escape restores the original line. Any other key
 * accepts the line that is shown.
 */
export class Completion {
  readonly #typed: string;
  readonly #candidates: readonly string[];
  #at = -1;

  constructor(typed: string, candidates: readonly string[]) {
    this.#typed = typed;
    this.#candidates = candidates;
  }

  /** Returns the next line to show. `rings` (ring the bell) is true if no candidate is left. */
  next(): { readonly line: string; readonly rings: boolean } {
    this.#at = this.#at + 1 > this.#candidates.length ? 0 : this.#at + 1;
    const candidate = this.#candidates[this.#at];
    return { line: candidate ?? this.#typed, rings: candidate === undefined };
  }

  /** The line as it was before the user first pressed Tab. */
  get typed(): string {
    return this.#typed;
  }
}
