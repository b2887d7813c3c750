/**
 * Reads this server's RESP2 replies directly from their bytes. For a reply with many small
 * elements, a parsed tree of values would take many times as much memory as the bytes do.
 */
import { latin1 } from '../../../common/base/bytes.ts';
import { ByteBuffer } from './byte-buffer.ts';

const lineFeed = 10;

export interface Element {
  /** The RESP type: `+`, `-`, `:`, `$` or `*`. It is `_` for a null bulk string or a null array. */
  readonly type: string;
  /** The byte range of the element's text or digits. */
  readonly start: number;
  readonly end: number;
  /** The number of items of an array; otherwise 0. */
  readonly count: number;
  /** The offset of the next element. After an array's header, that is the array's first item. */
  readonly next: number;
}

/** Returns the element at offset `at`. The element's first line must be complete. */
export function elementAt(bytes: Uint8Array, at: number): Element {
  const type = String.fromCharCode(bytes[at]);
  const next = bytes.indexOf(lineFeed, at) + 1;
  const line = { type, start: at + 1, end: next - 2, count: 0, next };
  if (type !== '$' && type !== '*') return line;
  const size = Number(latin1(bytes, line.start, line.end));
  if (size < 0) return { ...line, type: '_' };
  if (type === '*') return { ...line, count: size };
  return { type, start: next, end: next + size, count: 0, next: next + size + 2 };
}

/** Returns the message of an error reply. */
export function errorOf(reply: Uint8Array): string | undefined {
  return reply[0] === '-'.charCodeAt(0) ? latin1(reply, 1, reply.length - 2) : undefined;
}

/** Returns the items of an array reply. */
export function itemsOf(reply: Uint8Array): Uint8Array[] {
  return new ReplySplitter().add(reply.subarray(elementAt(reply, 0).next));
}

/** Splits a byte stream into complete replies. */
export class ReplySplitter {
  #buffer = new ByteBuffer();
  /** The offset of the first element that has not been scanned. */
  #at = 0;
  /** The number of elements that are still needed to complete the current reply. */
  #missing = 1;

  /** The number of bytes buffered for the incomplete reply. */
  get pendingBytes(): number {
    return this.#buffer.length;
  }

  /** Returns the replies that `piece` completes. They share no memory with `piece`. */
  add(piece: Uint8Array): Uint8Array[] {
    this.#buffer.add(piece);
    const bytes = this.#buffer.content;
    const replies: Uint8Array[] = [];
    let start = 0;
    while (bytes.includes(lineFeed, this.#at)) {
      const { count, next } = elementAt(bytes, this.#at);
      if (next > bytes.length) break;
      this.#at = next;
      this.#missing += count - 1;
      if (this.#missing > 0) continue;
      replies.push(bytes.subarray(start, next));
      start = next;
      this.#missing = 1;
    }
    if (start > 0) {
      this.#buffer = new ByteBuffer();
      this.#buffer.add(bytes.subarray(start));
      this.#at -= start;
    }
    return replies;
  }
}
