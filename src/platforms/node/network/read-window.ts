/**
 * Adapts the read window: the maximum number of bytes that are read from a connection at once. The
 * requests of one read run together while other clients wait, so the window is sized to hold about
 * 1 ms of work. With cheap requests, the window grows to the whole receive buffer once V8 has
 * optimized the code. The window is small when requests are expensive, and also at start-up, when
 * requests take 30 times as long.
 *
 * (1) Only reads that fill the window are timed, so shorter reads have no overhead.
 */

/**
 * After a read that filled the window, the window doubles if processing took less than
 * `longEnoughMs`, and halves if processing took more than `tooLongMs`.
 */
const longEnoughMs = 1;
const tooLongMs = 4;
const bytesMin = 4096;

export class ReadWindow {
  /** The prefix of the buffer that is the current window. */
  buffer: Uint8Array;
  readonly #whole: Uint8Array;

  constructor(whole: Uint8Array) {
    this.#whole = whole;
    this.buffer = whole.subarray(0, bytesMin);
  }

  /** Records how long it took to process a read that filled the window. */
  took(ms: number): void {
    const { length } = this.buffer;
    if (ms < longEnoughMs) this.#resize(Math.min(2 * length, this.#whole.length));
    else if (ms > tooLongMs) this.#resize(Math.max(length / 2, bytesMin));
  }

  #resize(bytes: number): void {
    if (bytes !== this.buffer.length) this.buffer = this.#whole.subarray(0, bytes);
  }
}
