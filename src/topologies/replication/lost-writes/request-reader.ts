/**
 * A cursor over the requests in a part of the replication stream, an AOF or a ledger. These can
 * hold millions of requests, so the reader itself stands for the current one and nothing is kept.
 */
import { latin1 } from '../../../common/base/bytes.ts';
import { RequestParser } from '../../../common/resp/request-parser.ts';
import type { KeptRequest } from '../../../database/engine/args.ts';

const hash = 35;
const newline = 10;
const lowerCaseBit = 32;

export class RequestReader implements KeptRequest {
  readonly input: Uint8Array;
  bytes: Uint8Array;
  bounds: Int32Array = new Int32Array(0);
  /** 0 for an AOF annotation or an empty request. */
  count = 0;
  /** The whole request is input[start, end). Set `end` to continue reading elsewhere. */
  start = 0;
  end = 0;
  readonly #parser = new RequestParser({ maxBulkBytes: Number.POSITIVE_INFINITY });

  constructor(input: Uint8Array) {
    this.input = input;
    this.bytes = input;
  }

  /** Advances to the next request. Returns false at `limit`, or if it is invalid or incomplete. */
  next(limit: number = this.input.length): boolean {
    const { end: start, input } = this;
    if (start >= limit) return false;
    const lineEnd = input[start] === hash ? input.indexOf(newline, start) : -1;
    const parser = this.#parser;
    const count = lineEnd < 0 ? parser.next(input, start, input.length) : 0;
    if (count < 0) return false;
    this.bytes = parser.source;
    this.bounds = parser.bounds;
    this.count = count;
    this.start = start;
    this.end = lineEnd < 0 ? parser.position : lineEnd + 1;
    return true;
  }

  is(name: 'exec' | 'multi' | 'ping' | 'select'): boolean {
    const { bounds, bytes } = this;
    if (this.count === 0 || bounds[1] - bounds[0] !== name.length) return false;
    for (let i = 0; i < name.length; i++) {
      if ((bytes[bounds[0] + i] | lowerCaseBit) !== name.charCodeAt(i)) return false;
    }
    return true;
  }

  /** The first argument after the command's name, or an empty string. */
  get argument(): string {
    return this.count < 2 ? '' : latin1(this.bytes, this.bounds[2], this.bounds[3]);
  }

  /** Returns true for a PING whose argument starts with `mark`. */
  isMark(mark: string): boolean {
    return this.count === 2 && this.is('ping') && this.argument.startsWith(mark);
  }
}
