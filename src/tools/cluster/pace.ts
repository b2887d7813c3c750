/**
 * Adapts the number of keys per MIGRATE command (the batch size). MIGRATE blocks the source node,
 * so the size grows only while batches complete quickly. It shrinks if keys are large or the
 * network is slow.
 *
 * (1) A single batch can be slow by chance on a busy machine, so the size is reduced only after
 *     several consecutive slow batches.
 */
const keysMin = 10;
const keysMax = 1000;
const quickMs = 10;
const slowMs = 30;
const slowInRow = 4;

export class Pace {
  keys: number;
  readonly #isFixed: boolean;
  #slowCount = 0;

  /** `keys` is a fixed batch size from the user, if any. */
  constructor(keys: number | undefined) {
    this.#isFixed = keys !== undefined;
    this.keys = keys ?? keysMin;
  }

  /** Records the duration of a batch. Only a full batch can increase the size. */
  note(count: number, tookMs: number): void {
    if (this.#isFixed) return;
    this.#slowCount = tookMs > slowMs ? this.#slowCount + 1 : 0;
    if (tookMs < quickMs && count >= this.keys) this.keys = Math.min(keysMax, this.keys * 2);
    if (this.#slowCount < slowInRow) return;
    this.keys = Math.max(keysMin, Math.floor(this.keys / 2));
    this.#slowCount = 0;
  }
}
