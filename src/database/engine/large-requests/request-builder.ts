/**
 * Builds a request with any number of arguments, to run or propagate instead of the client's. The
 * arguments are packed into one buffer. An object for each would fill the heap, and spreading them
 * into `ctx.propagateAs` would overflow the stack.
 *
 * (1) A builder must not be used after `propagate`, because the next request reuses it.
 */
import { copyBytes, writeLatin1 } from '../../../common/base/bytes.ts';
import { integerLength, writeInteger } from '../../../common/base/number.ts';
import { requestBytesMax } from '../../../common/resp/limits.ts';
import { Args } from '../args.ts';
import type { Context } from '../context.ts';
import type { FeedPart } from '../feed.ts';

const reusedBytesMax = 64 * 1024;
let spare: RequestBuilder | undefined;

export class RequestBuilder extends Args {
  #usedBytes = 0;

  /** Begins a request with these arguments. */
  static of(...parts: FeedPart[]): RequestBuilder {
    const request = spare ?? new RequestBuilder();
    spare = undefined;
    request.count = 0;
    request.#usedBytes = 0;
    for (const part of parts) request.add(part);
    return request;
  }

  add(part: FeedPart): this {
    if (typeof part === 'number' && Number.isSafeInteger(part)) {
      const at = this.#append(integerLength(part));
      writeInteger(part, this.bytes, at);
      return this;
    }
    const value = typeof part === 'number' ? String(part) : part;
    const at = this.#append(value.length);
    if (typeof value === 'string') writeLatin1(value, this.bytes, at);
    else this.bytes.set(value, at);
    return this;
  }

  addArgument(args: Args, index: number): this {
    const at = this.#append(args.length(index));
    copyBytes(args.bytes, args.start(index), args.end(index), this.bytes, at);
    return this;
  }

  /** Adds the arguments [first, end) of another request. */
  addRange(args: Args, first: number, end: number = args.count): this {
    for (let i = first; i < end; i++) this.addArgument(args, i);
    return this;
  }

  addEach(args: Args, indexes: readonly number[]): this {
    for (const index of indexes) this.addArgument(args, index);
    return this;
  }

  /** Like `ctx.propagateAs`. */
  propagate({ db, engine }: Context): void {
    engine.propagation.suppress();
    engine.feed?.verbatim(db.index, this);
    this.release();
  }

  /** Allows the next request to reuse the buffers. */
  release(): void {
    if (this.bytes.length + this.bounds.byteLength <= reusedBytesMax) spare = this;
  }

  /** Makes room for an argument and returns its position. */
  #append(length: number): number {
    const at = this.#usedBytes;
    const end = at + length;
    if (end > this.bytes.length) {
      const bytes = new Uint8Array(Math.max(end, Math.min(end + at + 256, requestBytesMax)));
      bytes.set(this.bytes);
      this.bytes = bytes;
    }
    if (2 * this.count === this.bounds.length) {
      const bounds = new Int32Array(4 * this.count + 16);
      bounds.set(this.bounds);
      this.bounds = bounds;
    }
    this.bounds[2 * this.count] = at;
    this.bounds[2 * this.count++ + 1] = end;
    this.#usedBytes = end;
    return at;
  }
}
