/**
 * Builds a string of any length from pieces, and counts the string against the script's memory
 * allowance as it grows. The alternatives (an array of all pieces, a rope or `String.replace`)
 * would take up to 32 times the size of the result, and that memory would not be counted.
 */
import { stringBytesMax } from '../../common/base/bytes.ts';
import { flat, type Heap } from './heap.ts';
import { Stop } from './stop.ts';

/** Pieces are flattened into one chunk once their total length reaches this. */
const chunkBytes = 16 * 1024;

export class TextBuilder {
  readonly #heap: Heap;
  #chunks: string[] | undefined;
  #chunksLength = 0;
  #tail = '';

  constructor(heap: Heap) {
    this.#heap = heap;
  }

  get length(): number {
    return this.#chunksLength + this.#tail.length;
  }

  add(piece: string): void {
    if (piece.length >= chunkBytes) {
      this.#endChunk();
      this.#tail = piece;
    } else this.#tail += piece;
    if (this.#tail.length >= chunkBytes) this.#endChunk();
  }

  /**
   * Converts `text` one chunk at a time and adds it. `convert` must treat each character
   * independently.
   */
  addConverted(text: string, convert: (window: string) => string): void {
    for (let at = 0; at < text.length; at += chunkBytes) {
      this.add(convert(text.slice(at, at + chunkBytes)));
    }
  }

  addReversed(text: string): void {
    for (let end = text.length; end > 0; end -= chunkBytes) {
      const window = text.slice(Math.max(0, end - chunkBytes), end);
      this.add(window.split('').reverse().join(''));
    }
  }

  /** Returns the result as a flat string, not a rope. */
  finish(): string {
    if (this.#chunks === undefined) return this.#heap.flatten(this.#tail);
    this.#endChunk();
    this.#heap.chargeString(this.#chunksLength);
    return this.#chunks.join('');
  }

  #endChunk(): void {
    const tail = this.#tail;
    if (tail === '') return;
    this.#chunksLength += tail.length;
    if (this.#chunksLength > stringBytesMax) throw new Stop('memory');
    this.#heap.reserve(tail.length);
    this.#chunks ??= [];
    this.#chunks.push(flat(tail));
    this.#tail = '';
  }
}
