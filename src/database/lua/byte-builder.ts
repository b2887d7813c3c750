/**
 * Builds a string from many small pieces, for the libraries that encode values. The pieces are
 * written to a buffer, because concatenating them would allocate memory for each piece.
 *
 * (1) All builders share the buffer, so only one builder can be in use at a time.
 */
import { latin1, writeLatin1 } from '../../common/base/bytes.ts';
import type { Heap } from './heap.ts';
import { numberBytesMax, writeNumber } from './number-text.ts';
import { TextBuilder } from './text-builder.ts';

const buffer = new Uint8Array(4096);

export class ByteBuilder {
  readonly #heap: Heap;
  #at = 0;
  /** The part of the string that has already been flushed from the buffer. */
  #text: TextBuilder | undefined = undefined;

  constructor(heap: Heap) {
    this.#heap = heap;
  }

  byte(code: number): void {
    if (this.#at === buffer.length) this.flush();
    buffer[this.#at++] = code;
  }

  add(piece: string): void {
    if (this.#at + piece.length > buffer.length) this.flush().add(piece);
    else this.#at = writeLatin1(piece, buffer, this.#at);
  }

  /**
   * Adds the piece unless it has a byte whose entry in `refused` is not 0. Returns false in that
   * case, or if the piece does not fit in the rest of the buffer.
   */
  addUnless(piece: string, refused: Uint8Array): boolean {
    if (this.#at + piece.length > buffer.length) return false;
    const end = writeLatin1(piece, buffer, this.#at);
    for (let at = this.#at; at < end; at++) if (refused[buffer[at]] !== 0) return false;
    this.#at = end;
    return true;
  }

  /** Adds a number in Lua's format. */
  number(value: number): void {
    if (this.#at + numberBytesMax > buffer.length) this.flush();
    this.#at = writeNumber(value, buffer, this.#at);
  }

  /** Empties the buffer. Returns the string so far, to which long pieces can be added directly. */
  flush(): TextBuilder {
    this.#text ??= new TextBuilder(this.#heap);
    this.#text.add(latin1(buffer, 0, this.#at));
    this.#at = 0;
    return this.#text;
  }

  finish(): string {
    if (this.#text !== undefined) return this.flush().finish();
    this.#heap.charge(this.#at);
    return latin1(buffer, 0, this.#at);
  }
}
