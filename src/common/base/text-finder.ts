/**
 * Searches many byte strings for the same substring. Each search takes linear time
 * (Knuth-Morris-Pratt) and can ignore ASCII case.
 */
export class TextFinder {
  readonly #text: Uint8Array;
  readonly #ignoresCase: boolean;
  /**
   * The KMP failure function. It takes four times as much memory as the substring, so it is not
   * built until an input is long enough to contain the substring.
   */
  #fallbacks: Int32Array | undefined;

  constructor(bytes: Uint8Array, start: number, end: number, ignoresCase: boolean) {
    const text = bytes.slice(start, end);
    if (ignoresCase) for (let i = 0; i < text.length; i++) text[i] = lower(text[i]);
    this.#text = text;
    this.#ignoresCase = ignoresCase;
  }

  isIn(bytes: Uint8Array, start: number, end: number): boolean {
    const { length } = this.#text;
    if (end - start < length) return false;
    this.#fallbacks ??= this.#compare();
    let fitting = 0;
    for (let at = start; at < end && fitting < length; at++) {
      const byte = this.#ignoresCase ? lower(bytes[at]) : bytes[at];
      fitting = this.#advance(this.#fallbacks, fitting, byte);
    }
    return fitting === length;
  }

  /** Builds the failure function by matching the substring against itself. */
  #compare(): Int32Array {
    const text = this.#text;
    const fallbacks = new Int32Array(text.length + 1);
    for (let i = 1, fitting = 0; i < text.length; i++) {
      fitting = this.#advance(fallbacks, fitting, text[i]);
      fallbacks[i + 1] = fitting;
    }
    return fallbacks;
  }

  /** Returns the length of the matched prefix after one more byte, given the previous length. */
  #advance(fallbacks: Int32Array, fitting: number, byte: number): number {
    let fits = fitting;
    while (fits > 0 && this.#text[fits] !== byte) fits = fallbacks[fits];
    return this.#text[fits] === byte ? fits + 1 : fits;
  }
}

function lower(byte: number): number {
  return byte >= 0x41 && byte <= 0x5a ? byte | 0x20 : byte;
}
