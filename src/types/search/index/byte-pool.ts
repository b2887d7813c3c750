/**
 * The allocator for an index's variable-length data: keys, terms, postings and sortable strings.
 * Indexes do not use the arena (the memory that holds the keyspace), because snapshots and the test
 * kit's `server.fork()` would then copy the index data along with the keys.
 *
 *   address = page (14 bits) | 8-byte unit within the page (17 bits)
 *
 * Successive pages double in size from 1 KiB to 1 MiB, so that a small index stays small. Freed
 * blocks are kept in a list for each size class. A large block has its own page, which is released
 * when the block is freed.
 *
 * (1) Address 0 is never allocated.
 * (2) The pool does not record the length of a block, so the block's owner must remember it.
 */
import { assert } from '../../../base/assert.ts';
import { latin1, writeLatin1 } from '../../../base/bytes.ts';

const pageShift = 17;
const unitMask = 0x1ffff;
const pagesMax = 1 << 14;
const pageBytesMin = 1024;
const pageBytesMax = 1024 * 1024;
const sharedBlockBytesMax = 256 * 1024;
const noWords = new Int32Array(0);
const noBytes = new Uint8Array(0);

/**
 * Rounds a length up to its size class. The classes are the multiples of 8 up to 64, and above that
 * there are four classes per doubling.
 */
function blockSize(length: number): number {
  const step = length <= 64 ? 8 : 1 << (29 - Math.clz32(length - 1));
  return Math.max(8, (length + step - 1) & -step);
}

export class BytePool {
  /** The total size of the allocated blocks. */
  usedBytes = 0;
  readonly #bytes: Uint8Array[] = [];
  readonly #words: Int32Array[] = [];
  readonly #releasedPages: number[] = [];
  /** The first free block of each size. A free block starts with the address of the next one. */
  readonly #free = new Map<number, number>();
  #page = this.#addPage(pageBytesMin);
  #pageUsed = 8;

  /** The array that holds the block. */
  bytes(address: number): Uint8Array {
    return this.#bytes[address >>> pageShift];
  }

  /**
   * A 32-bit view of the array that `bytes` returns. In this view, the block starts at index
   * `base(address) >>> 2`.
   */
  words(address: number): Int32Array {
    return this.#words[address >>> pageShift];
  }

  /** The offset of the block in `bytes(address)`. */
  base(address: number): number {
    return (address & unitMask) << 3;
  }

  alloc(length: number): number {
    const size = blockSize(length);
    this.usedBytes += size;
    if (size > sharedBlockBytesMax) return this.#addPage(size) << pageShift;
    const free = this.#free.get(size) ?? 0;
    if (free !== 0) {
      this.#free.set(size, this.words(free)[this.base(free) >>> 2]);
      return free;
    }
    const { length: pageBytes } = this.#bytes[this.#page];
    if (this.#pageUsed + size > pageBytes) {
      this.#page = this.#addPage(Math.min(pageBytesMax, 2 * Math.max(pageBytes, size)));
      this.#pageUsed = 0;
    }
    const address = (this.#page << pageShift) | (this.#pageUsed >>> 3);
    this.#pageUsed += size;
    return address;
  }

  /** Does nothing for address 0. */
  free(address: number, length: number): void {
    if (address === 0) return;
    const size = blockSize(length);
    this.usedBytes -= size;
    if (size > sharedBlockBytesMax) {
      const page = address >>> pageShift;
      this.#bytes[page] = noBytes;
      this.#words[page] = noWords;
      this.#releasedPages.push(page);
      return;
    }
    this.words(address)[this.base(address) >>> 2] = this.#free.get(size) ?? 0;
    this.#free.set(size, address);
  }

  /**
   * Changes the length of a block and returns its new address. If `address` is 0, it allocates a
   * block.
   */
  resize(address: number, length: number, newLength: number): number {
    if (address === 0) return this.alloc(newLength);
    if (blockSize(length) === blockSize(newLength)) return address;
    const moved = this.alloc(newLength);
    const from = this.words(address);
    const to = this.words(moved);
    const fromAt = this.base(address) >>> 2;
    const toAt = this.base(moved) >>> 2;
    const count = (Math.min(length, newLength) + 3) >>> 2;
    for (let i = 0; i < count; i++) to[toAt + i] = from[fromAt + i];
    this.free(address, length);
    return moved;
  }

  /** Allocates a block that holds the byte string. */
  putText(text: string): number {
    const address = this.alloc(text.length);
    writeLatin1(text, this.bytes(address), this.base(address));
    return address;
  }

  text(address: number, length: number): string {
    const start = this.base(address);
    return latin1(this.bytes(address), start, start + length);
  }

  #addPage(size: number): number {
    const page = this.#releasedPages.pop() ?? this.#bytes.length;
    assert(page < pagesMax, 'search: an index has at most 16 GiB of postings');
    // Full-size pages use shared memory, because V8 starts a full garbage collection whenever
    // ordinary buffers have grown by a few megabytes.
    const memory = size === pageBytesMax ? new SharedArrayBuffer(size) : new ArrayBuffer(size);
    this.#bytes[page] = new Uint8Array(memory);
    this.#words[page] = new Int32Array(memory);
    return page;
  }
}
