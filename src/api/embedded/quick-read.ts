/**
 * Runs a quick read of `db.call`, such as GET, on an inline server before the call returns. The
 * server takes an ordinary turn. What is saved is the objects and promise jobs around that turn.
 *
 * (1) The turn runs only if nothing else waits for the server, so no order of commands changes.
 * (2) A reply that is one string, integer or null is decoded in the server's buffer. Any other
 *     reply, and one that the server holds back, arrives on the connection as usual.
 */
import { parseSafeInteger } from '../../common/base/number.ts';
import type { InProcessConnection } from '../../host/in-process/connection.ts';
import type { RunQueue } from '../../host/in-process/run-queue.ts';
import { requestSize, writeRequest } from './request.ts';

export const notSent: unique symbol = Symbol('not sent');
export const sent: unique symbol = Symbol('sent');
/** A reply's value, or one of the two symbols. */
export type Outcome = string | number | null | typeof notSent | typeof sent;

const requestBytesMax = 1024;
const dollar = 36;
const minus = 45;
const zero = 48;
const colon = 58;
const nullBytes = '$-1\r\n'.length;

export class QuickReads {
  readonly #queue: RunQueue;
  readonly #mayRun: (command: unknown) => boolean;
  readonly #request = Buffer.allocUnsafeSlow(requestBytesMax);
  #requestEnd = 0;
  #connection: InProcessConnection | undefined;
  #outcome: Outcome = sent;
  /** The server's latest output, and a `Buffer` for the same memory. */
  #source: Uint8Array | undefined;
  #view: Buffer = this.#request;

  constructor(queue: RunQueue, mayRun: (command: unknown) => boolean) {
    this.#queue = queue;
    this.#mayRun = mayRun;
  }

  /** The connection must await no other reply. */
  run(connection: InProcessConnection, words: readonly unknown[], isBinary: boolean): Outcome {
    if (!this.#mayRun(words[0]) || !connection.isClear) return notSent;
    this.#requestEnd = requestSize(words);
    if (this.#requestEnd > requestBytesMax) return notSent;
    writeRequest(words, this.#request);
    this.#connection = connection;
    this.#outcome = sent;
    connection.reader = isBinary ? undefined : this.#read;
    const hasRun = this.#queue.runNow(this.#handOver);
    connection.reader = undefined;
    return hasRun ? this.#outcome : notSent;
  }

  readonly #handOver = (): void => this.#connection?.handOver(this.#request, this.#requestEnd);

  readonly #read = (bytes: Uint8Array, start: number, end: number): boolean => {
    const textAt = bulkStart(bytes, start, end);
    if (textAt >= 0) {
      if (bytes !== this.#source)
        this.#view = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
      this.#source = bytes;
      this.#outcome = this.#view.toString('utf8', textAt, end - 2);
    } else if (bytes[start] === colon) {
      const value = parseSafeInteger(bytes, start + 1, end - 2);
      if (!Number.isNaN(value)) this.#outcome = value;
    } else if (bytes[start] === dollar && bytes[start + 1] === minus && end - start === nullBytes) {
      this.#outcome = null;
    }
    return this.#outcome !== sent;
  };
}

/**
 * Returns where the text starts if the range is exactly one bulk string, and otherwise -1. Decoding
 * such a reply in place makes GET a third faster.
 */
export function bulkStart(bytes: Uint8Array, start: number, end: number): number {
  if (bytes[start] !== dollar) return -1;
  let length = 0;
  let at = start + 1;
  for (; bytes[at] >= zero && bytes[at] <= zero + 9; at++) length = 10 * length + bytes[at] - zero;
  return at > start + 1 && at + 4 + length === end ? at + 2 : -1;
}
