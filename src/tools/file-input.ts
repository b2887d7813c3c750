/** A buffered file reader that reads lines or pieces of known length. */
import { closeSync, fstatSync, ftruncateSync, openSync, readSync } from 'node:fs';

const blockBytes = 256 * 1024;
const newline = 10;

export class Input {
  readonly size: number;
  /** A directory reads as empty. */
  readonly isDirectory: boolean;
  /** The offset of the next read. */
  position = 0;
  /** True once a read has tried to go past the end, like `feof`. */
  isAtEnd = false;
  readonly #number: number;
  readonly #block = Buffer.alloc(blockBytes);
  #blockAt = 0;
  #blockEnd = 0;
  #isOpen = true;

  /** Opens the file, or throws the system's error. `path` holds one character per byte. */
  constructor(path: string, mode: 'r' | 'r+') {
    this.#number = openSync(Buffer.from(path, 'latin1'), mode);
    const stat = fstatSync(this.#number);
    this.size = stat.size;
    this.isDirectory = stat.isDirectory();
  }

  close(): void {
    if (this.#isOpen) closeSync(this.#number);
    this.#isOpen = false;
  }

  truncate(size: number): void {
    ftruncateSync(this.#number, size);
  }

  /** Returns the next byte without consuming it, or -1 at the end. */
  peek(): number {
    if (!this.#has()) {
      this.isAtEnd = true;
      return -1;
    }
    return this.#block[this.position - this.#blockAt];
  }

  /**
   * Reads a line including its newline, but no more than `bytesMax` bytes, like `fgets`. Returns a
   * string with one character per byte, or undefined at the end of the file.
   */
  line(bytesMax: number): string | undefined {
    let text = '';
    while (text.length < bytesMax && this.#has()) {
      const at = this.position - this.#blockAt;
      const end = Math.min(this.#blockEnd - this.#blockAt, at + bytesMax - text.length);
      const feed = this.#block.subarray(at, end).indexOf(newline);
      const to = feed < 0 ? end : at + feed + 1;
      text += this.#block.toString('latin1', at, to);
      this.position += to - at;
      if (feed >= 0) return text;
    }
    if (text.length < bytesMax) this.isAtEnd = true;
    return text === '' ? undefined : text;
  }

  /**
   * Consumes up to `count` bytes. Returns the number of bytes consumed, and the first `shown` of
   * those bytes as a string.
   */
  take(count: number, shown: number): { readonly count: number; readonly text: string } {
    let text = '';
    let taken = 0;
    while (taken < count && this.#has()) {
      const at = this.position - this.#blockAt;
      const length = Math.min(count - taken, this.#blockEnd - this.position);
      const wanted = Math.max(0, Math.min(length, shown - taken));
      text += this.#block.toString('latin1', at, at + wanted);
      this.position += length;
      taken += length;
    }
    if (taken < count) this.isAtEnd = true;
    return { count: taken, text };
  }

  /**
   * Consumes the next buffered bytes and returns them without copying. Returns an empty array at
   * the end of the file.
   */
  piece(): Uint8Array {
    if (!this.#has()) return this.#block.subarray(0, 0);
    const from = this.position - this.#blockAt;
    this.position = this.#blockEnd;
    return this.#block.subarray(from, this.#blockEnd - this.#blockAt);
  }

  #has(): boolean {
    if (this.position >= this.#blockAt && this.position < this.#blockEnd) return true;
    if (this.isDirectory) return false;
    const count = readSync(this.#number, this.#block, 0, blockBytes, this.position);
    this.#blockAt = this.position;
    this.#blockEnd = this.position + count;
    return count > 0;
  }
}
