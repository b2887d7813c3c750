/**
 * Counts the replies in a RESP stream without decoding them into objects. A reply may be split
 * across reads at any byte.
 *
 * (1) A push message is not counted, and an attribute belongs to the reply that follows it.
 */
const newline = 10;
const carriageReturn = 13;
const minus = 45;
const zero = 48;
const plus = code('+');
const error = code('-');
const push = code('>');
const attribute = code('|');
/** Types whose header gives a length in bytes. */
const blobs: ReadonlySet<number> = new Set(['$', '=', '!'].map(code));
/** Maps each type whose header gives an entry count to the number of values in one entry. */
const aggregates: ReadonlyMap<number, number> = new Map([
  [code('*'), 1],
  [code('~'), 1],
  [push, 1],
  [code('%'), 2],
  [attribute, 2],
]);

function code(character: string): number {
  return character.charCodeAt(0);
}

export class ReplyCounter {
  /** Complete replies since the caller last reset this field. */
  count = 0;
  /** The text of the latest error reply. */
  error: string | undefined;
  /** The type byte of the current value, or 0 between values. */
  #type = 0;
  #number = 0;
  #isNegative = false;
  /** The remaining bytes of a blob, including its CRLF. */
  #skip = 0;
  /** The remaining values of the current reply. */
  #values = 1;
  #isPush = false;
  #text = '';

  /** Processes bytes[0, end). */
  feed(bytes: Uint8Array, end: number): void {
    let at = 0;
    while (at < end) {
      if (this.#skip > 0) {
        const taken = Math.min(this.#skip, end - at);
        this.#skip -= taken;
        at += taken;
        if (this.#skip === 0) this.#endValue();
        continue;
      }
      const byte = bytes[at++];
      if (this.#type === 0) this.#begin(byte);
      else if (byte === newline) this.#endLine();
      else if (byte !== carriageReturn) this.#takeByte(byte);
    }
  }

  #begin(byte: number): void {
    this.#type = byte;
    this.#number = 0;
    this.#isNegative = false;
    this.#text = '';
  }

  #takeByte(byte: number): void {
    if (this.#type === plus) return;
    if (this.#type === error) this.#text += String.fromCharCode(byte);
    else if (byte === minus) this.#isNegative = true;
    else this.#number = this.#number * 10 + byte - zero;
  }

  #endLine(): void {
    const type = this.#type;
    this.#type = 0;
    if (type === error) this.error = this.#text;
    const perEntry = aggregates.get(type);
    if (perEntry !== undefined) {
      if (type === push && this.#values === 1) this.#isPush = true;
      if (!this.#isNegative) this.#values += this.#number * perEntry;
      // An attribute is not a reply of its own; see (1).
      if (type !== attribute) this.#endValue();
    } else if (blobs.has(type) && !this.#isNegative) this.#skip = this.#number + 2;
    else this.#endValue();
  }

  #endValue(): void {
    this.#values--;
    if (this.#values > 0) return;
    this.#values = 1;
    if (!this.#isPush) this.count++;
    this.#isPush = false;
  }
}
