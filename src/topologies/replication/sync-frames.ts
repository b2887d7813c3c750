/**
 * Frames let a primary send the stream during a full sync, between the pieces of the payload.
 *
 *     [ kind: 1 byte ][ length: 4 bytes, big-endian ][ content ]
 *
 * (1) They begin after the reply to PSYNC, if the replica has announced `syncBufferCapability`, and
 *     end with the payload's last byte. Newlines between them keep the connection alive.
 * (2) A primary that does not know them begins with `$` or `-`, which is no kind of frame.
 */

/** The prefix of a REPLCONF CAPA word, followed by how many bytes of stream frames may be sent. */
export const syncBufferCapability = 'sync-buffer=';

export const frameKinds = { payload: 1, stream: 2 } as const;
export type FrameKind = (typeof frameKinds)[keyof typeof frameKinds];

const lengthBytes = 4;
const newline = 10;

export function frameHeader(kind: FrameKind, length: number): Uint8Array {
  return Uint8Array.of(kind, length >>> 24, length >>> 16, length >>> 8, length);
}

interface FrameSink {
  /** Returns the position after the bytes that it has used. */
  payload(bytes: Uint8Array, start: number, end: number): number;
  stream(bytes: Uint8Array, start: number, end: number): void;
  broken(): void;
}

export class FrameReader {
  readonly #sink: FrameSink;
  #kind: FrameKind | 'unknown' | 'unframed' = 'unknown';
  /** What is missing of the current frame's length, and of its content. */
  #lengthBytes = 0;
  #contentBytes = 0;

  constructor(sink: FrameSink) {
    this.#sink = sink;
  }

  /** Consumes the start of bytes[at, end), and returns the position after it. */
  take(bytes: Uint8Array, at: number, end: number): number {
    if (this.#kind === 'unframed') return this.#sink.payload(bytes, at, end);
    const byte = bytes[at];
    if (this.#lengthBytes > 0) {
      this.#lengthBytes--;
      this.#contentBytes = this.#contentBytes * 256 + byte;
    } else if (this.#contentBytes > 0) {
      const until = Math.min(end, at + this.#contentBytes);
      this.#contentBytes -= until - at;
      if (this.#kind === frameKinds.payload) return this.#sink.payload(bytes, at, until);
      this.#sink.stream(bytes, at, until);
      return until;
    } else if (byte === frameKinds.payload || byte === frameKinds.stream) {
      this.#kind = byte;
      this.#lengthBytes = lengthBytes;
    } else if (byte !== newline && this.#kind === 'unknown') {
      this.#kind = 'unframed';
      return this.#sink.payload(bytes, at, end);
    } else if (byte !== newline) this.#sink.broken();
    return at + 1;
  }
}
