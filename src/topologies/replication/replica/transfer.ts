/**
 * Parses the framing of a full sync on the replica and extracts the RDB payload.
 *
 *   $1234\r\n <1234 bytes>                             a file of known length
 *   $EOF:<40-byte mark>\r\n <bytes> <40-byte mark>     diskless; ends with the mark
 *   -ERR …                                             the primary aborted
 *
 * Empty lines before the header keep the connection alive.
 *
 * (1) The mark is never passed on as payload. The parser looks for the mark only at the end of the
 *     received data, because the primary sends nothing after the mark until the replica sends an
 *     ACK.
 */
import { latin1, latin1Bytes } from '../../../common/base/bytes.ts';

const markBytes = 40;
const lineBytesMax = 1024;
const newline = 10;
const carriageReturn = 13;

export interface TransferSink {
  /** Called after the header. `totalBytes` is 0 if the length is unknown. */
  begins(totalBytes: number, isMarked: boolean): void;
  /** Receives the next bytes of the payload. */
  payload(bytes: Uint8Array, start: number, end: number): void;
}

export type TransferState = 'header' | 'payload' | 'done' | 'failed';

export class Transfer {
  state: TransferState = 'header';
  /** The log message, if the transfer failed. */
  error = '';
  /** The payload's length: -1 before the header, 0 if unknown. */
  totalBytes = -1;
  /** The number of bytes received after the header. */
  receivedBytes = 0;
  readonly #sink: TransferSink;
  #line = '';
  #mark = '';
  /** The last bytes received equal this many bytes at the start of the mark, and are held back. */
  #heldBytes = 0;

  constructor(sink: TransferSink) {
    this.#sink = sink;
  }

  /** True if the payload ends with a mark instead of having a known length. */
  get isMarked(): boolean {
    return this.#mark !== '';
  }

  /** Consumes bytes[at, end). Returns the offset of the first byte after the transfer. */
  take(bytes: Uint8Array, at: number, end: number): number {
    let from = at;
    while (this.state === 'header' && from < end) from = this.#header(bytes, from, end);
    if (this.state !== 'payload' || from === end) return from;
    return this.isMarked ? this.#marked(bytes, from, end) : this.#counted(bytes, from, end);
  }

  #header(bytes: Uint8Array, at: number, end: number): number {
    const found = bytes.subarray(at, end).indexOf(newline);
    const lineEnd = found < 0 ? end : at + found;
    this.#line += latin1(bytes, at, lineEnd);
    if (found < 0) {
      if (this.#line.length > lineBytesMax) this.#fail('MASTER did not send a bulk payload header');
      return end;
    }
    const last = this.#line.length - 1;
    const isEnded = this.#line.charCodeAt(last) === carriageReturn;
    const line = isEnded ? this.#line.slice(0, last) : this.#line;
    this.#line = '';
    if (line !== '') this.#begin(line);
    return lineEnd + 1;
  }

  #begin(line: string): void {
    if (line.startsWith('-')) {
      this.#fail(`MASTER aborted replication with an error: ${line.slice(1)}`);
      return;
    }
    if (!line.startsWith('$')) {
      this.#fail(
        `Bad protocol from MASTER, the first byte is not '$' (we received '${line}'), are you ` +
          'sure the host and port are right?',
      );
      return;
    }
    if (line.startsWith('$EOF:') && line.length >= markBytes + 5) {
      this.#mark = line.slice(5, 5 + markBytes);
      this.totalBytes = 0;
      this.state = 'payload';
      this.#sink.begins(0, true);
      return;
    }
    const length = Number(line.slice(1));
    if (!Number.isSafeInteger(length) || length < 0) {
      this.#fail(`Bad protocol from MASTER: a bulk payload of '${line.slice(1)}' bytes`);
      return;
    }
    this.totalBytes = length;
    this.#sink.begins(length, false);
    this.state = length === 0 ? 'done' : 'payload';
  }

  #counted(bytes: Uint8Array, at: number, end: number): number {
    const until = Math.min(end, at + this.totalBytes - this.receivedBytes);
    this.receivedBytes += until - at;
    this.#sink.payload(bytes, at, until);
    if (this.receivedBytes === this.totalBytes) this.state = 'done';
    return until;
  }

  #marked(bytes: Uint8Array, at: number, end: number): number {
    const mark = this.#mark;
    const held = mark.slice(0, this.#heldBytes);
    const tail = held + latin1(bytes, Math.max(at, end - markBytes), end);
    let from = tail.indexOf(mark[0], tail.length - markBytes);
    while (from >= 0 && !mark.startsWith(tail.slice(from))) from = tail.indexOf(mark[0], from + 1);
    this.#heldBytes = from < 0 ? 0 : tail.length - from;
    this.receivedBytes += end - at;
    const released = Math.min(held.length, tail.length - this.#heldBytes);
    if (released > 0) this.#sink.payload(latin1Bytes(held), 0, released);
    if (end - this.#heldBytes > at) this.#sink.payload(bytes, at, end - this.#heldBytes);
    if (this.#heldBytes === markBytes) this.state = 'done';
    return end;
  }

  #fail(error: string): void {
    this.error = error;
    this.state = 'failed';
  }
}
