/** The end of a byte stream, which is kept until the receiver is known to have it. */

export class Backlog {
  /** The offsets in the stream of the first byte that is kept, and of the byte after the last. */
  start: number;
  end: number;
  #pieces: Uint8Array[] = [];
  #first = 0;

  constructor(start = 0) {
    this.start = this.end = start;
  }

  get length(): number {
    return this.end - this.start;
  }

  get pieces(): Uint8Array[] {
    return this.#pieces.slice(this.#first);
  }

  /** The bytes must not change afterwards. */
  append(bytes: Uint8Array): void {
    if (bytes.length > 0) this.#pieces.push(bytes);
    this.end += bytes.length;
  }

  has(offset: number): boolean {
    return offset >= this.start && offset <= this.end;
  }

  dropUntil(offset: number): void {
    const pieces = this.#pieces;
    while (this.start < offset && this.#first < pieces.length) {
      const piece = pieces[this.#first];
      const count = Math.min(piece.length, offset - this.start);
      this.start += count;
      if (count < piece.length) pieces[this.#first] = piece.subarray(count);
      else this.#first++;
    }
    if (2 * this.#first < pieces.length || this.#first === 0) return;
    this.#pieces = this.pieces;
    this.#first = 0;
  }
}
