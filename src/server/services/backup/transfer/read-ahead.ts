/**
 * Downloads several items at once, and hands them over in order. A restore is then limited by the
 * bandwidth and not by the round-trip time.
 *
 * (1) The window starts small and grows, so a search that ends early wastes little.
 */
import { assert } from '../../../../common/base/assert.ts';
import type { Done, Failure } from '../../../../common/platform/failure.ts';
import type { BackupStore, StoredFile } from '../store.ts';
import { readWholeFile } from '../whole-file.ts';

const itemsMin = 4;
const itemsMax = 48;
const defaultBytesMax = 64 * 1024 * 1024;

export class ReadAhead<Item extends { readonly sizeBytes: number }> {
  readonly #items: readonly Item[];
  readonly #read: (item: Item, done: Done<Uint8Array>) => void;
  readonly #bytesMax: number;
  readonly #arrived = new Map<number, Uint8Array | Failure>();
  #started = 0;
  #taken = 0;
  #aheadBytes = 0;
  #waiting: Done<Uint8Array> | undefined;
  #isAdvancing = false;

  constructor(
    items: readonly Item[],
    read: (item: Item, done: Done<Uint8Array>) => void,
    bytesMax = defaultBytesMax,
  ) {
    this.#bytesMax = bytesMax;
    this.#items = items;
    this.#read = read;
  }

  /** Passes the contents of the next item to `done`, possibly before it returns. */
  next(done: Done<Uint8Array>): void {
    assert(
      this.#waiting === undefined && this.#taken < this.#items.length,
      'read-ahead: an item is left',
    );
    this.#waiting = done;
    this.#advance();
  }

  #advance(): void {
    if (this.#isAdvancing) return;
    this.#isAdvancing = true;
    for (let done = this.#waiting; done !== undefined; done = this.#waiting) {
      this.#startReads();
      const result = this.#arrived.get(this.#taken);
      if (result === undefined) break;
      this.#arrived.delete(this.#taken);
      this.#aheadBytes -= this.#items[this.#taken++].sizeBytes;
      this.#waiting = undefined;
      done(result);
    }
    this.#isAdvancing = false;
  }

  #startReads(): void {
    const window = Math.min(itemsMax, itemsMin + 2 * this.#taken);
    const end = Math.min(this.#items.length, this.#taken + window);
    while (this.#started < end && this.#aheadBytes < this.#bytesMax) {
      const index = this.#started++;
      this.#aheadBytes += this.#items[index].sizeBytes;
      this.#read(this.#items[index], (result) => {
        this.#arrived.set(index, result);
        this.#advance();
      });
    }
  }
}

export function readFiles(
  { directory, store }: { readonly directory: string; readonly store: Pick<BackupStore, 'readAt'> },
  files: readonly StoredFile[],
): ReadAhead<StoredFile> {
  return new ReadAhead(files, (file, done) => readWholeFile(store, directory, file, done));
}
