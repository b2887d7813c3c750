/**
 * Flow control for a bulk transfer whose pieces are acknowledged in order. The window grows while
 * acknowledgements return about as quickly as they ever have, and shrinks once pieces queue up. It
 * therefore fills a long link, but keeps the queue before a slow link or a busy receiver short.
 *
 * A busy sender also delays acknowledgements. A transfer that must outrun the writes which keep the
 * sender busy therefore grows to twice what they add during a round trip.
 *
 * (1) The bytes in flight exceed the window by less than one piece.
 */
import type { Clock } from '../platform/clock.ts';

export const pieceBytes = 256 * 1024;
export const windowBytesMin = 3 * pieceBytes;
export const windowBytesMax = 16 * 1024 * 1024;
/** A transfer begins at 200 Mbit/s, but with no more than TCP's usual send buffer. */
const firstBytesPerMs = 25_000;
const firstBytesMax = 4 * 1024 * 1024;
/** Bounds the queue before a link that is slower than the writes. */
const outrunBytesMax = 8 * 1024 * 1024;

interface Piece {
  readonly bytes: number;
  readonly sentUs: number;
  readonly writtenBytes: number;
}

export class SendWindow {
  /** The most that the receiver accepts. */
  limitBytes = windowBytesMax;
  /** The shortest time in which a piece was acknowledged, or 0 if none has been. */
  roundTripMs = 0;
  readonly #clock: Clock;
  readonly #writtenBytes: () => number;
  readonly #inFlight: Piece[] = [];
  #inFlightBytes = 0;
  #bytes = windowBytesMin;

  /** `writtenBytes` is the running total of the writes that the transfer must outrun. */
  constructor(clock: Clock, writtenBytes = () => 0) {
    this.#writtenBytes = writtenBytes;
    this.#clock = clock;
  }

  get bytes(): number {
    return Math.max(windowBytesMin, Math.min(this.#bytes, this.limitBytes, windowBytesMax));
  }

  get hasRoom(): boolean {
    return this.#inFlightBytes < this.bytes;
  }

  get isEmpty(): boolean {
    return this.#inFlight.length === 0;
  }

  /** Sizes the first window for a link, so that it does not prolong TCP's own slow start. */
  open(roundTripMs: number): void {
    if (this.roundTripMs === 0)
      this.#bytes = Math.min(firstBytesPerMs * roundTripMs, firstBytesMax);
  }

  sent(bytes: number): void {
    const sentUs = this.#clock.monotonicUs();
    this.#inFlight.push({ bytes, sentUs, writtenBytes: this.#writtenBytes() });
    this.#inFlightBytes += bytes;
  }

  acknowledged(): void {
    const piece = this.#inFlight.shift();
    if (piece === undefined) return;
    const tookMs = (this.#clock.monotonicUs() - piece.sentUs) / 1000;
    this.#inFlightBytes -= piece.bytes;
    this.roundTripMs = Math.min(this.roundTripMs || tookMs, tookMs);
    const outrunBytes = Math.min(2 * (this.#writtenBytes() - piece.writtenBytes), outrunBytesMax);
    const grows = tookMs < 2 * this.roundTripMs || this.bytes < outrunBytes;
    this.#bytes = this.bytes + (grows ? piece.bytes : -piece.bytes / 4);
  }
}
