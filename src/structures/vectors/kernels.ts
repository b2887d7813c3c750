/**
 * The WebAssembly distance kernels (kernels.wat), bound to one memory. A kernel chunk has its own
 * instance, which reads nodes in place. Nodes in other memory are copied to a shared instance.
 */
import { type KernelMemory, kernelMemoryOf, newKernelMemory } from '../../memory/kernel-memory.ts';
import { type ElementKind, formats } from './formats.ts';
import { moduleBytes } from './kernels-module.ts';

type Export = (first: number, bytes: number) => void;

/** The part of the WebAssembly global that is used. It is missing if Node runs without a JIT. */
declare const WebAssembly: {
  readonly Module: new (bytes: Uint8Array) => object;
  readonly Instance: new (
    module: object,
    imports: { chunk: { memory: KernelMemory } },
  ) => { readonly exports: Readonly<Record<string, Export>> };
};

/** The scratch space has room for vectors of this size. */
export const kernelDimensionMax = 65_536;
/** Maximum number of nodes per call. */
export const batchMax = 256;

// The scratch space, as defined in kernels.wat.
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
  /** The input and the output of a call. */
  readonly refs: Int32Array;
  readonly distances: Float64Array;
  /**
   * Set by the caller: the number of nodes in `refs`, and each node's index in the caller's list.
   */
  count = 0;
  readonly places = new Int32Array(batchMax);
  /** For the caller: identifies the loaded query. */
  query = 0;
  /** Indexed by format. A loader takes the query's position, and a kernel takes the node count. */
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

  /** Copies a query from other memory, and returns its position for a loader. */
  receive(node: Uint8Array): number {
    this.bytes.set(node, queryAt);
    return queryAt;
  }
}

/** These are `null` until first use, and undefined if they are unavailable. */
let module: object | undefined | null = null;
let copying: Kernels | undefined | null = null;
/** The kernels of each memory, which can outlive its arena (memory/spare-chunks.ts). */
const bound = new WeakMap<KernelMemory, Kernels>();

/** Returns the kernels that read a chunk in place, if there can be any. */
export function kernelsIn(chunk: SharedArrayBuffer): Kernels | undefined {
  return bind(kernelMemoryOf(chunk));
}

/**
 * Returns the shared instance to which nodes are copied. Its memory holds no arena chunk, so that
 * space is free for the copies.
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
