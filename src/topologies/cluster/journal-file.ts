/**
 * The file that stores the cluster journal, which records failovers and role changes. The file is
 * kept next to nodes.conf. Lines are appended, and the file is rewritten when it grows too large.
 * Nothing depends on the journal, so write errors are ignored.
 */
import { latin1Bytes } from '../../common/base/bytes.ts';
import type { Disk, File } from '../../common/platform/disk.ts';
import { Failure } from '../../common/platform/failure.ts';
import type { ClusterJournal } from './journal.ts';

const bytesMax = 512 * 1024;

export class JournalFile {
  readonly #disk: Disk;
  readonly #path: string;
  readonly #journal: ClusterJournal;
  #file: File | undefined;
  #bytes = 0;

  constructor(disk: Disk, path: string, journal: ClusterJournal) {
    this.#disk = disk;
    this.#path = path;
    this.#journal = journal;
  }

  load(): void {
    const text = this.#disk.loadTextNow(this.#path);
    if (text instanceof Failure) return;
    this.#journal.read(text);
    this.#bytes = text.length;
  }

  add(line: string): void {
    const isFull = this.#bytes > bytesMax;
    if (isFull) {
      this.#file?.closeNow();
      this.#file = undefined;
      this.#bytes = 0;
    }
    if (this.#file === undefined) {
      const opened = this.#disk.openNow(this.#path, isFull ? 'write' : 'append');
      if (opened instanceof Failure) return;
      this.#file = opened;
    }
    const bytes = latin1Bytes(isFull ? this.#journal.text : line);
    this.#bytes += bytes.length;
    this.#file.writeNow(bytes, 0, bytes.length);
  }
}
