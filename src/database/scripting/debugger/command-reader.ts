/** Parses the debugger commands that a client sends. Each is a RESP array of a few short words. */
import { latin1 } from '../../../common/base/bytes.ts';

const bytesMax = 1024 * 1024;
const wordsMax = 1024;
const wordBytesMax = 1024;
const header = /([*$])(-?\d+)\r\n/y;

export class CommandReader {
  #text = '';

  add(bytes: Uint8Array): void {
    // Keep one byte over the limit, which is enough for `next` to reject the input.
    const room = bytesMax + 1 - this.#text.length;
    this.#text += latin1(bytes, 0, Math.min(bytes.length, room));
  }

  /**
   * Returns the words of the next command. Returns undefined if the command is incomplete, and an
   * error message if the input is invalid.
   */
  next(): readonly string[] | undefined | string {
    if (this.#text.length > bytesMax) return this.#fail('max client buffer reached');
    const start = this.#text.indexOf('*');
    if (start < 0) return this.#text === '' ? undefined : this.#fail('protocol error');
    const counted = this.#number('*', start);
    if (counted === undefined) return undefined;
    const words: string[] = [];
    let at = counted.end;
    if (!isWithin(counted.value, wordsMax)) return this.#fail('protocol error');
    while (words.length < counted.value) {
      const length = this.#number('$', at);
      if (length === undefined) return undefined;
      const end = length.end + length.value;
      if (!isWithin(length.value, wordBytesMax)) return this.#fail('protocol error');
      if (this.#text.length < end + 2) return undefined;
      if (!this.#text.startsWith('\r\n', end)) return this.#fail('protocol error');
      words.push(this.#text.slice(length.end, end));
      at = end + 2;
    }
    this.#text = this.#text.slice(at);
    return words;
  }

  /**
   * Parses a RESP array or bulk string header. Returns undefined if the header is incomplete. If
   * the header is invalid, the result's `value` is NaN.
   */
  #number(type: string, at: number): { readonly value: number; readonly end: number } | undefined {
    header.lastIndex = at;
    const found = header.exec(this.#text);
    if (found !== null) {
      return { value: found[1] === type ? Number(found[2]) : Number.NaN, end: header.lastIndex };
    }
    const isWhole = this.#text.includes('\r\n', at) || !this.#text.startsWith(type, at);
    return isWhole && at < this.#text.length ? { value: Number.NaN, end: at } : undefined;
  }

  #fail(reason: string): string {
    this.#text = '';
    return reason;
  }
}

/** Returns true if `value` is between 1 and `max`. Returns false for NaN. */
function isWithin(value: number, max: number): boolean {
  return value > 0 && value <= max;
}
