/** Encodes the arguments of `redis.call` as a request. All calls share one buffer. */
import { latin1Words, sourceView, writeLatin1 } from '../../common/base/bytes.ts';
import { formatDouble, integerBytesMax, writeInteger } from '../../common/base/number.ts';
import type { Command } from '../engine/command.ts';
import type { InnerRequest } from '../engine/frame.ts';
import { Stop } from '../lua/stop.ts';
import type { CallShape, LuaValue } from '../lua/value.ts';

const bytesMin = 4096;
/**
 * The size limit of a request. It equals the default value of client-query-buffer-limit. A limit is
 * needed because a script can pass the same string many times.
 */
const bytesMax = 1024 * 1024 * 1024;
/** A buffer that has grown beyond this size is not reused for the next request. */
const bytesKept = 1024 * 1024;

/** A longer constant is written as fast by `writeLatin1`. */
const constantBytesMax = 64;

/** What is the same in every run of one `redis.call` in a script's source. */
export class CallSite {
  readonly usesReply: boolean;
  /** The constant arguments as words, which are written several times faster than characters. */
  readonly words: readonly (readonly number[] | undefined)[];
  command: Command | undefined = undefined;

  constructor({ texts, usesResults }: CallShape) {
    this.usesReply = usesResults;
    this.words = texts.map((text) =>
      text !== undefined && text.length <= constantBytesMax ? latin1Words(text) : undefined,
    );
  }

  /** Remembers the command if the constants determine it. */
  found(command: Command | undefined): void {
    const isWhole = command?.parent === undefined && command?.subcommandNames === undefined;
    if (isWhole && this.words.at(0) !== undefined) this.command = command;
  }
}

export const unknownSite: CallSite = new CallSite({ texts: [], usesResults: true });

export class ScriptRequest implements InnerRequest {
  bytes = new Uint8Array(bytesMin);
  bounds = new Int32Array(64);
  count = 0;

  /** Encodes `args`. Returns false if an argument is neither a string nor a number. */
  set(args: readonly LuaValue[], { words } = unknownSite): boolean {
    if (args.length * 2 > this.bounds.length) this.bounds = new Int32Array(args.length * 4);
    if (this.bytes.length > bytesKept) this.bytes = new Uint8Array(bytesMin);
    const { bounds } = this;
    let at = 0;
    for (let i = 0; i < args.length; i++) {
      const arg = args[i];
      const known = i < words.length ? words[i] : undefined;
      bounds[2 * i] = at;
      if (typeof arg === 'string') {
        at = known === undefined ? this.#text(arg, at) : this.#words(known, arg.length, at);
      } else if (typeof arg === 'number') at = this.#number(arg, at);
      else return false;
      bounds[2 * i + 1] = at;
    }
    this.count = args.length;
    // Lets the command hash and compare its keys by words; see `readyView`.
    sourceView(this.bytes);
    return true;
  }

  #words(words: readonly number[], length: number, at: number): number {
    if (at + 4 * words.length > this.bytes.length) this.#grow(at + 4 * words.length);
    const view = sourceView(this.bytes);
    for (let i = 0; i < words.length; i++) view.setInt32(at + 4 * i, words[i], true);
    return at + length;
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
