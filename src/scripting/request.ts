/** Encodes the arguments of `redis.call` as a request. All calls share one buffer. */
import { sourceView, writeLatin1 } from '../base/bytes.ts';
import { formatDouble, integerBytesMax, writeInteger } from '../base/number.ts';
import type { InnerRequest } from '../engine/frame.ts';
import { Stop } from '../lua/stop.ts';
import type { LuaValue } from '../lua/value.ts';

const bytesMin = 4096;
/**
 * The size limit of a request. It equals the default value of client-query-buffer-limit. A limit is
 * needed because a script can pass the same string many times.
 */
const bytesMax = 1024 * 1024 * 1024;
/** A buffer that has grown beyond this size is not reused for the next request. */
const bytesKept = 1024 * 1024;

export class ScriptRequest implements InnerRequest {
  bytes = new Uint8Array(bytesMin);
  bounds = new Int32Array(64);
  count = 0;

  /** Encodes `args`. Returns false if an argument is neither a string nor a number. */
  set(args: readonly LuaValue[]): boolean {
    if (args.length * 2 > this.bounds.length) this.bounds = new Int32Array(args.length * 4);
    if (this.bytes.length > bytesKept) this.bytes = new Uint8Array(bytesMin);
    let at = 0;
    for (let i = 0; i < args.length; i++) {
      const arg = args[i];
      this.bounds[2 * i] = at;
      if (typeof arg === 'string') at = this.#text(arg, at);
      else if (typeof arg === 'number') at = this.#number(arg, at);
      else return false;
      this.bounds[2 * i + 1] = at;
    }
    this.count = args.length;
    // Lets the command hash and compare its keys by words; see `readyView`.
    sourceView(this.bytes);
    return true;
  }

  #text(text: string, at: number): number {
    if (at + text.length > this.bytes.length) this.#grow(at + text.length);
    return writeLatin1(text, this.bytes, at);
  }

  /** Writes a number with full precision, unlike Lua's own conversion to a string. */
  #number(value: number, at: number): number {
    if (!Number.isSafeInteger(value)) {
      const isInt64 = Number.isInteger(value) && Math.abs(value) < 2 ** 63;
      return this.#text(isInt64 ? BigInt(value).toString() : formatDouble(value), at);
    }
    if (at + integerBytesMax > this.bytes.length) this.#grow(at + integerBytesMax);
    return writeInteger(value, this.bytes, at);
  }

  #grow(size: number): void {
    if (size > bytesMax) throw new Stop('memory');
    const grown = new Uint8Array(Math.max(size, Math.min(this.bytes.length * 2, bytesMax)));
    grown.set(this.bytes);
    this.bytes = grown;
  }
}
