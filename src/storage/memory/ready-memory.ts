/**
 * Pre-faults the memory for one large block while its content is being received. Writing to 512 MiB
 * for the first time takes up to 2 seconds, which is too long for a single pause.
 */
import { systemMemory } from '../../common/base/system-memory.ts';

const pageBytes = 4096;

export class ReadyMemory {
  #memory: SharedArrayBuffer | undefined;
  #bytes: Uint8Array = new Uint8Array(0);
  /** The number of bytes pre-faulted so far, and the same count at the last call of `decay`. */
  #touched = 0;
  #seen = 0;

  /** Resident bytes. */
  get touchedBytes(): number {
    return this.#touched;
  }

  /**
   * Pre-faults the first `arrived` bytes of the memory for a block of `size` bytes. `arrived` is
   * the amount received so far. Does nothing if a block of another size is being prepared.
   */
  expect(size: number, arrived: number): void {
    if (this.#memory === undefined) {
      // With limited memory, the request must first be admitted.
      if (systemMemory.isLimited) return;
      this.#memory = new SharedArrayBuffer(size);
      this.#bytes = new Uint8Array(this.#memory);
    }
    if (this.#memory.byteLength !== size) return;
    const end = Math.min(size, arrived);
    for (; this.#touched < end; this.#touched += pageBytes) this.#bytes[this.#touched] = 0;
  }

  /** Transfers the prepared memory to the caller if its length is exactly `size`. */
  take(size: number): SharedArrayBuffer | undefined {
    const memory = this.#memory;
    if (memory?.byteLength !== size) return undefined;
    this.#drop();
    return memory;
  }

  /** Drops the memory if no data has arrived since the last call. Call it every few seconds. */
  decay(): void {
    if (this.#seen === this.#touched) this.#drop();
    else this.#seen = this.#touched;
  }

  #drop(): void {
    this.#memory = undefined;
    this.#bytes = new Uint8Array(0);
    this.#touched = 0;
    this.#seen = 0;
  }
}
