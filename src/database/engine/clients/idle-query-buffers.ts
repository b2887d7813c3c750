/**
 * The query buffers that are empty but still have their memory. A client that needs memory takes it
 * from one of them. The total then depends on how many requests are incomplete at once, and not on
 * how many clients have recently sent a long one.
 */

export interface IdleBuffer {
  /** The length does not change while the buffer is listed. */
  readonly bytes: Uint8Array;
  /** Gives up the memory, and leaves the list. */
  surrender(): Uint8Array;
}

/** How many buffers of a size class are examined. */
const triesMax = 4;

export class IdleQueryBuffers {
  /** The released memory that the garbage collector does not count (`systemMemory.newRegion`). */
  droppedBytes = 0;
  /** By the number of leading zeros in the length. */
  readonly #classes = Array.from({ length: 33 }, () => new Set<IdleBuffer>());

  add(buffer: IdleBuffer): void {
    this.#classes[Math.clz32(buffer.bytes.length)].add(buffer);
  }

  delete(buffer: IdleBuffer): void {
    this.#classes[Math.clz32(buffer.bytes.length)].delete(buffer);
  }

  /** Returns an array of at least `size` bytes and at most twice that, if one is found. */
  take(size: number): Uint8Array | undefined {
    return this.#takeFrom(Math.clz32(size), size) ?? this.#takeFrom(Math.clz32(2 * size), size);
  }

  #takeFrom(sizeClass: number, size: number): Uint8Array | undefined {
    let tries = 0;
    for (const buffer of this.#classes[sizeClass]) {
      const { length } = buffer.bytes;
      if (length >= size && length <= 2 * size) return buffer.surrender();
      // The oldest buffers would otherwise be in the way of every search.
      if (length < size) buffer.surrender();
      if (++tries === triesMax) break;
    }
    return undefined;
  }

  /** Releases the memory of all buffers, and returns its size. */
  release(): number {
    let bytes = 0;
    for (const buffers of this.#classes) for (const one of buffers) bytes += one.surrender().length;
    return bytes;
  }
}
