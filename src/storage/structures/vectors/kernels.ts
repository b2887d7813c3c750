/**
 * Instances of the kernels: the WebAssembly routines that compute vector distances (kernels.wat).
 * Each instance is bound to one WebAssembly memory.
 *
 * The nodes of a vector graph are stored in the arena, which consists of large buffers called
 * chunks. A chunk that is backed by a WebAssembly memory has its own instance, which reads the
 * nodes in place. Nodes in any other chunk are copied to the memory of a shared instance.
 */
import { type KernelMemory, kernelMemoryOf, newKernelMemory } from '../../memory/kernel-memory.ts';
import { type ElementKind, formats } from './formats.ts';
import { moduleBytes } from './kernels-module.ts';

type Export = (first: number, bytes: number, prefetches?: number) => void;

/** The part of the WebAssembly API used here. The global is missing if Node runs without a JIT. */
declare const WebAssembly: {
  readonly Module: new (bytes: Uint8Array) => object;
  readonly Instance: new (
    module: object,
    imports: { chunk: { memory: KernelMemory } },
  ) => { readonly exports: Readonly<Record<string, Export>> };
};

/** The kernels' scratch space has room for vectors of up to this many dimensions. */
export const kernelDimensionMax = 65_536;
/** Maximum number of nodes per call. */
export const batchMax = 256;

// Byte offsets of the scratch areas that follow the chunk, as defined in kernels.wat.
const refsAt = 0x400_0000;
const distancesAt = 0x400_0400;
const queryAt = 0x400_1000;

const loaders: Readonly<Record<ElementKind, string>> = {
  float32: 'loadWhole',
  float64: 'loadWhole',
  float16: 'loadHalf',
  bfloat16: 'loadBfloat',
  int8: 'loadSigned',
  uint8: 'loadUnsigned',
  bit: 'loadWhole',
};

export class Kernels {
  readonly bytes: Uint8Array;
  /** A kernel call reads node references from `refs` and writes its results to `distances`. */
  readonly refs: Int32Array;
  readonly distances: Float64Array;
  /**
   * The caller sets `count` to the number of nodes in `refs`, and `places` to the index of each of
   * those nodes in the caller's own list.
   */
  count = 0;
  readonly places = new Int32Array(batchMax);
  /** The ID of the query that is currently loaded. The caller keeps this field up to date. */
  query = 0;
  /**
   * Both arrays are indexed by vector format. A loader prepares the query for the kernels, and its
   * first argument is the query's byte offset. A kernel's first argument is the number of nodes in
   * `refs`.
   */
  readonly loaders: readonly Export[];
  readonly kernels: readonly Export[];

  constructor(module: object, memory: KernelMemory) {
    const { exports } = new WebAssembly.Instance(module, { chunk: { memory } });
    this.bytes = new Uint8Array(memory.buffer);
    this.refs = new Int32Array(memory.buffer, refsAt, batchMax);
    this.distances = new Float64Array(memory.buffer, distancesAt, batchMax);
    this.loaders = formats.map(({ element }) => exports[loaders[element]]);
    this.kernels = formats.map(({ element, measure }) => exports[`${element} ${measure}`]);
  }

  /** Copies a query into the scratch space, and returns the byte offset to pass to a loader. */
  receive(node: Uint8Array): number {
    this.bytes.set(node, queryAt);
    return queryAt;
  }
}

/** These two variables are `null` until first use, and undefined if kernels are unavailable. */
let module: object | undefined | null = null;
let copying: Kernels | undefined | null = null;
/**
 * The kernels of each memory. They are cached by memory because a memory can outlive its arena and
 * be reused (memory/spare-chunks.ts).
 */
const bound = new WeakMap<KernelMemory, Kernels>();

/** Returns the kernels that read this chunk in place, or undefined if that is not possible. */
export function kernelsIn(chunk: SharedArrayBuffer): Kernels | undefined {
  return bind(kernelMemoryOf(chunk));
}

/**
 * Returns the shared instance to which nodes are copied. Its memory is not used by any arena, so
 * the space that a chunk would occupy is free for the copies.
 */
export function copyingKernels(): Kernels | undefined {
  if (copying === null) copying = bind(newKernelMemory());
  return copying;
}

function bind(memory: KernelMemory | undefined): Kernels | undefined {
  if (memory === undefined) return undefined;
  if (module === null) module = compile();
  if (module === undefined) return undefined;
  const kernels = bound.get(memory) ?? new Kernels(module, memory);
  bound.set(memory, kernels);
  return kernels;
}

/** Compilation fails on CPUs without SIMD, and where the host forbids generated code. */
function compile(): object | undefined {
  try {
    return new WebAssembly.Module(Uint8Array.from(moduleBytes));
  } catch {
    return undefined;
  }
}
