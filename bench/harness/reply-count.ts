/** Counts complete RESP2 replies without decoding them. */

const newline = 0x0a;
const carriageReturn = 0x0d;
const array = 0x2a;
const bulk = 0x24;
const minus = 0x2d;

export class ReplyCount {
  /** Remaining bytes of a bulk string, including its CRLF. */
  #skipped = 0;
  /** Remaining elements of the current reply. */
  #missing = 0;
  /** The first byte of the line that is being read; 0 between lines. */
  #kind = 0;
  #number = 0;
  #isNegative = false;

  /** Returns the number of replies that end within bytes[0, length). */
  take(bytes: Uint8Array, length: number): number {
    let whole = 0;
    for (let at = 0; at < length;) {
      if (this.#skipped > 0) {
        const step = Math.min(this.#skipped, length - at);
        this.#skipped -= step;
        at += step;
        if (this.#skipped === 0 && --this.#missing === 0) whole++;
        continue;
      }
      if (this.#step(bytes[at++])) whole++;
    }
    return whole;
  }

  /** Consumes one byte of a line. Returns true if it completes a reply. */
  #step(byte: number): boolean {
    if (this.#kind === 0) {
      if (this.#missing === 0) this.#missing = 1;
      this.#kind = byte;
      this.#number = 0;
      this.#isNegative = false;
      return false;
    }
    if (byte === minus) this.#isNegative = true;
    else if (byte !== newline) {
      if (byte !== carriageReturn) this.#number = this.#number * 10 + byte - 0x30;
      return false;
    }
    if (byte === minus) return false;
    const kind = this.#kind;
    this.#kind = 0;
    if (kind === bulk && !this.#isNegative) {
      this.#skipped = this.#number + 2;
      return false;
    }
    if (kind === array && !this.#isNegative) this.#missing += this.#number;
    return --this.#missing === 0;
  }
}
