/**
 * Holds the pieces (consecutive byte ranges) of one diskless RDB payload while they are sent to
 * several replicas, each at its own pace. For example:
 *
 *   piece          4      5         6      7      8
 *   fast replica   sent   sent      sent   sent   sending
 *   slow replica   sent   sending
 *
 * Piece 4 has been sent to both replicas, so it is released. Pieces 5 to 8 are still needed.
 *
 * (1) The producer reuses a piece's memory, so a piece is released only after it has been sent to
 *     every replica. Each replica has a reader. A piece counts as sent to a replica once the next
 *     piece is requested from that replica's reader.
 */
import type { Payload, PayloadPiece } from './replica.ts';

export class SharedPieces {
  readonly #pieces: Uint8Array[] = [];
  /** The number of pieces that have been released and removed from the front of `#pieces`. */
  #dropped = 0;
  #isWhole = false;
  readonly #readers = new Set<PieceReader>();
  readonly #released: (pieces: number) => void;

  /** @param released Called with the number of pieces just released. The oldest go first. */
  constructor(released: (pieces: number) => void) {
    this.#released = released;
  }

  /** Marks the payload as complete. */
  end(): void {
    this.#isWhole = true;
  }

  push(piece: Uint8Array): void {
    this.#pieces.push(piece);
  }

  /** Returns a reader that starts at the first piece. Call it before any piece is released. */
  read(asked: () => void): PieceReader {
    const reader = new PieceReader(this, asked);
    this.#readers.add(reader);
    return reader;
  }

  leave(reader: PieceReader): void {
    this.#readers.delete(reader);
    if (this.#readers.size > 0) this.release();
  }

  at(index: number): Uint8Array | undefined | 'end' {
    const piece = this.#pieces.at(index - this.#dropped);
    return piece ?? (this.#isWhole ? 'end' : undefined);
  }

  /** Releases the pieces that all readers have sent. */
  release(): void {
    let sent = this.#dropped + this.#pieces.length;
    for (const reader of this.#readers) sent = Math.min(sent, reader.sent);
    const count = sent - this.#dropped;
    if (count === 0) return;
    this.#pieces.splice(0, count);
    this.#dropped = sent;
    this.#released(count);
  }
}

export class PieceReader implements Payload {
  readonly isMarked = true;
  readonly isReady = true;
  /** The number of pieces sent completely. */
  sent = 0;
  /** The index of the next piece. The previous one may still be waiting in the connection. */
  #at = 0;
  readonly #shared: SharedPieces;
  readonly #asked: () => void;

  constructor(shared: SharedPieces, asked: () => void) {
    this.#shared = shared;
    this.#asked = asked;
  }

  next(): PayloadPiece | undefined | 'end' {
    this.sent = this.#at;
    this.#asked();
    this.#shared.release();
    const bytes = this.#shared.at(this.#at);
    if (bytes === undefined || bytes === 'end') return bytes;
    this.#at++;
    return { bytes, start: 0, end: bytes.length };
  }
}
