/**
 * Memory for kernel chunks: arena chunks that WebAssembly code can read in place. The buffer of a
 * shared `WebAssembly.Memory` is a SharedArrayBuffer, so the arena and snapshot threads treat it
 * like any other chunk (docs/decisions/vector-kernels.md).
 *
 *   0        the chunk's pages
 *   64 MiB   scratch space for kernels, which belongs to no block and is not part of a snapshot
 *
 * (1) Each memory reserves about 10 GiB of address space. If that is not available, the chunk is a
 *     plain SharedArrayBuffer, and kernels must copy from it.
 */
import { chunkPages, pageBytes } from './page-runs.ts';

/** A `WebAssembly.Memory`. */
export interface KernelMemory {
  readonly buffer: SharedArrayBuffer;
}

/** The part of the WebAssembly global that is used. It is missing if Node runs without a JIT. */
declare const WebAssembly: {
  readonly Memory: new (limits: { initial: number; maximum: number; shared: true }) => KernelMemory;
};

const chunkBytes = chunkPages * pageBytes;
const scratchBytes = 2 << 20;
const wasmPageBytes = 65_536;
const reservedBytes = 10 * 2 ** 30;
/** Kernel memories take at most this share of a limited address space. */
const addressShareMax = 1 / 4;
/**
 * After a failed reservation, this many attempts are skipped, because each failure costs several
 * garbage collections.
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

/** Returns undefined if the runtime or the address space does not allow another memory. */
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
 * Sets the function that returns the process's address space limit in bytes (`ulimit -v`). If the
 * limit is unknown, reservations could succeed and leave too little address space for the data.
 */
export function setAddressSpaceLimit(limit: () => number): void {
  addressSpace = limit;
}
