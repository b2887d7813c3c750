/**
 * A file that only takes up space. A member deletes it when its disk is full, which leaves room for
 * votes, for the entries that delete data, and for a smaller snapshot.
 */
import { Prng } from '../../../common/base/prng.ts';
import type { Disk } from '../../../common/platform/disk.ts';
import { Failure, failure } from '../../../common/platform/failure.ts';

const pieceBytes = 64 * 1024;

export class Reserve {
  bytes: number;
  readonly #disk: Disk;
  readonly #path: string;

  constructor(disk: Disk, directory: string) {
    this.#disk = disk;
    this.#path = `${directory}/reserve`;
    const stat = disk.statNow(this.#path);
    this.bytes = stat instanceof Failure ? 0 : stat.sizeBytes;
  }

  release(): void {
    if (this.bytes > 0) this.#disk.unlinkNow(this.#path);
    this.bytes = 0;
  }

  /**
   * Makes the file `bytes` long, if the disk has room for `spareBytes` more, and otherwise deletes
   * it. It blocks, so that no write of the log finds the disk full meanwhile.
   */
  fill(bytes: number, spareBytes: number): Failure | undefined {
    const file = this.#disk.openNow(this.#path, 'append');
    if (file instanceof Failure) return file;
    // A file system that compresses would store zeros in no space.
    const random = new Prng(bytes);
    const words = new Uint32Array(pieceBytes / 4);
    const piece = new Uint8Array(words.buffer);
    let failed: Failure | undefined;
    for (let left = bytes + spareBytes - this.bytes; left > 0 && !failed; left -= pieceBytes) {
      const length = Math.min(left, pieceBytes);
      for (let i = 0; 4 * i < length; i++) words[i] = random.next32();
      const written = file.writeNow(piece, 0, length);
      if (written !== length) failed = written instanceof Failure ? written : failure('ENOSPC');
    }
    failed ??= file.truncateNow(bytes);
    file.closeNow();
    this.bytes = bytes;
    if (failed !== undefined) this.release();
    return failed;
  }
}

/** A snapshot's thread reports only the text of an error. */
export function isLackOfSpace(message: string): boolean {
  return /no space left|quota exceeded/i.test(message);
}
