/** A growable byte buffer. */
import { writeLatin1 } from '../../../common/base/bytes.ts';

export class ByteBuffer {
  /** The storage, which `reserve` may replace. Only the first `length` bytes are in use. */
  bytes = new Uint8Array(64);
  length = 0;

  get content(): Uint8Array {
    return this.bytes.subarray(0, this.length);
  }

  /** Makes room for `count` more bytes, and returns the array to write them to. */
  reserve(count: number): Uint8Array {
    if (this.length + count > this.bytes.length) {
      const larger = new Uint8Array(Math.max(this.length + count, 2 * this.bytes.length));
      larger.set(this.content);
      this.bytes = larger;
    }
    return this.bytes;
  }

  add(bytes: Uint8Array): void {
    this.reserve(bytes.length).set(bytes, this.length);
    this.length += bytes.length;
  }

  /** Appends `text`, each character of which stands for one byte. */
  addText(text: string): void {
    this.length = writeLatin1(text, this.reserve(text.length), this.length);
  }
}
