/**
 * Provides the memory for *kernel chunks*. A chunk is one of the 64 MiB buffers in which the arena
 * stores data, and a kernel is a WebAssembly routine for vector arithmetic. A kernel chunk is
 * backed by a shared `WebAssembly.Memory`, so kernels can read it without copying. The buffer of
 * such a memory is a SharedArrayBuffer, so the arena and snapshot threads treat it like any other
 * chunk (docs/decisions/values.md). The layout by offset is:
 *
 *   0        the chunk's pages
 *   64 MiB   scratch space for kernels, which belongs to no block and is not part of a snapshot
 *
 * (1) Each `WebAssembly.Memory` reserves about 10 GiB of address space. If that much is not
 *     available, the chunk is a plain SharedArrayBuffer, and its data must be copied for kernels to
 *     read it.
 */
import { chunkPages, pageBytes } from './page-runs.ts';

/** A `WebAssembly.Memory`. */
export interface KernelMemory {
  readonly buffer: SharedArrayBuffer;
}

/** The part of the WebAssembly API used here. The global is missing if Node runs without a JIT. */
declare const WebAssembly: {
  readonly Memory: new (limits: { initial: number; maximum: number; shared: true }) => KernelMemory;
};

const chunkBytes = chunkPages * pageBytes;
const scratchBytes = 2 << 20;
const wasmPageBytes = 65_536;
const reservedBytes = 10 * 2 ** 30;
/** If the process's address space is limited, kernel memories take at most this share of it. */
const addressShareMax = 1 / 4;
/**
 * After a `WebAssembly.Memory` could not be created, this many calls of `newKernelMemory` return
 * without trying, because each failure costs several garbage collections.
 */
const skipsAfterFailure = 256;

const memories = new WeakMap<SharedArrayBuffer, KernelMemory>();
let addressSpace = (): number => Number.POSITIVE_INFINITY;
let created = 0;
let skipsLeft = 0;

/** Returns the memory for a new kernel chunk. */
export function newKernelChunk(): SharedArrayBuffer {
  return newKernelMemory()?.buffer ?? new SharedArrayBuffer(chunkBytes);
}

/**
 * Creates a WebAssembly memory. Returns undefined if the runtime cannot create one, or if there is
 * not enough address space.
 */
export function newKernelMemory(): KernelMemory | undefined {
  if (skipsLeft > 0) {
    skipsLeft--;
    return undefined;
  }
  if ((created + 1) * reservedBytes > addressShareMax * addressSpace()) return undefined;
  try {
    const pages = (chunkBytes + scratchBytes) / wasmPageBytes;
    const memory = new WebAssembly.Memory({ initial: pages, maximum: pages, shared: true });
    memories.set(memory.buffer, memory);
    created++;
    return memory;
  } catch {
    skipsLeft = skipsAfterFailure;
    return undefined;
  }
}

/** Returns the WebAssembly memory of a chunk, if it has one. */
export function kernelMemoryOf(chunk: SharedArrayBuffer): KernelMemory | undefined {
  return memories.get(chunk);
}

/**
 * Sets the function that returns the process's address space limit in bytes (`ulimit -v`). Without
 * this information, WebAssembly memories could reserve so much address space that too little is
 * left for the data.
 */
export function setAddressSpaceLimit(limit: () => number): void {
  addressSpace = limit;
}
