/**
 * The memory that the process can still obtain, if the system limits it, as `ulimit -v` does. The
 * limit must never be reached, because V8 terminates the process if it cannot grow its own heap.
 * Code that allocates a large buffer therefore asks here first.
 */

export interface MemoryProbe {
  /** Returns infinity if there is no limit. */
  freeBytes(): number;
  /** Runs a garbage collection. Unless `isUrgent`, does nothing if one ran recently. */
  collect(isUrgent: boolean): void;
  /** Returns true if this thread's unshared buffers are large compared with its heap limit. */
  hasManyBuffers?(): boolean;
}

/** The memory that is left for the JavaScript heap and for small buffers. */
const runtimeBytes = 48 * 1024 * 1024;
/** Measuring takes a system call, so it is repeated only after about this much was allocated. */
const unmeasuredBytesMax = 4 * 1024 * 1024;
/** Each question stands for at least this much, to cover allocations that nobody announces. */
const questionBytes = 16 * 1024;

/** The address space of a new thread: its code, stack and heaps. */
export const threadBytes: number = 256 * 1024 * 1024;

/**
 * glibc gives a buffer of this size its own mapping. Only the pages that are written take memory,
 * and all are returned with it. Shorter buffers can stay in the C heap after they are freed.
 */
export function mappedBytesMin(): number {
  return systemMemory.isLimited ? 0 : 33 * 1024 * 1024;
}

/** Thrown instead of making an allocation that would leave too little memory. */
export class AllocationRefused extends Error {}

class SystemMemory {
  isLimited = false;
  /** True while the running code can be abandoned at any allocation. */
  mayRefuse = false;
  /** Set when large buffers become garbage, so that a collection is sure to help. */
  hasGarbage = false;
  #probe: MemoryProbe | undefined;
  #freeBytes = Number.POSITIVE_INFINITY;
  #unmeasuredBytes = 0;

  use(probe: MemoryProbe | undefined): void {
    this.#probe = probe;
    this.measure();
  }

  measure(): void {
    this.#freeBytes = this.#probe?.freeBytes() ?? Number.POSITIVE_INFINITY;
    this.#unmeasuredBytes = 0;
    this.isLimited = this.#freeBytes !== Number.POSITIVE_INFINITY;
  }

  /** Returns true if at least `keptBytes` would be left after allocating `bytes`. */
  allows(bytes: number, keptBytes: number = runtimeBytes): boolean {
    if (!this.isLimited) return true;
    this.#unmeasuredBytes += questionBytes + bytes;
    if (this.#unmeasuredBytes > unmeasuredBytesMax) this.measure();
    return this.#freeBytes - bytes >= keptBytes;
  }

  /** Like `allows`, but collects garbage before it gives up. */
  obtains(bytes: number, keptBytes: number = runtimeBytes): boolean {
    if (this.allows(bytes, keptBytes)) return true;
    this.#probe?.collect(this.hasGarbage);
    this.hasGarbage = false;
    this.measure();
    return this.allows(bytes, keptBytes);
  }

  /** Measures how much can be allocated without using the memory that is kept for the runtime. */
  spareBytes(): number {
    if (this.isLimited) this.measure();
    return Math.max(0, this.#freeBytes - runtimeBytes);
  }

  /**
   * Allocates memory for a backlog, which can grow without bound. V8 can count unshared buffers
   * toward a multiple of the heap limit, and ends the process there. It does not count shared ones,
   * but they are slower to fill and their owner must report them as dropped memory.
   */
  newRegion(bytes: number): ArrayBufferLike {
    return this.#probe?.hasManyBuffers?.() ? new SharedArrayBuffer(bytes) : new ArrayBuffer(bytes);
  }

  /** Announces an allocation. While `mayRefuse` is set, throws if there is no room for it. */
  announce(bytes: number): void {
    if (this.mayRefuse && !this.obtains(bytes)) throw new AllocationRefused();
  }
}

export const systemMemory: SystemMemory = new SystemMemory();

/** Returns true for an `AllocationRefused`, and for the runtime's error for a failed allocation. */
export function isAllocationFailure(error: unknown): boolean {
  if (error instanceof AllocationRefused) return true;
  return error instanceof RangeError && /allocation failed|out of memory/i.test(error.message);
}
