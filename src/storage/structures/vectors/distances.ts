/**
 * Computes the distances between one query vector and many nodes of a vector graph. The query is
 * either a node or an image, which is a vector laid out like a node but not stored in a graph.
 *
 *   from(image) or fromNode(node) ──▶ measure(nodes) ──▶ results
 *
 * The arithmetic is done by WebAssembly routines called kernels (kernels.ts). Nodes are stored in
 * the arena, which consists of large buffers called chunks, and a kernel can address only one
 * chunk. The nodes are therefore grouped by chunk, and the query is copied into a chunk the first
 * time that a node in that chunk is measured.
 *
 * (1) The query must not change or be freed while it is in use.
 */
import type { Arena } from '../../memory/arena.ts';
import { formats, vectorBytes } from './formats.ts';
import { batchMax, copyingKernels, Kernels, kernelDimensionMax, kernelsIn } from './kernels.ts';
import { graphWords, nodeHeadBytes, paddedBytes } from './layout.ts';
import { NodeImage } from './node-image.ts';
import { scalarDistance } from './scalar.ts';

const chunkShift = 22;
/**
 * The vectors of a graph up to this size stay in the CPU's cache, so prefetching only costs time.
 */
const cachedBytesMax = 2 * 1024 * 1024;
/** Marks a chunk that kernels cannot read in place. */
const unbound = {};

/**
 * Gives each query a unique number. The counter is global because several arenas can use the same
 * kernels.
 */
let queries = 0;

export class Distances {
  /** The results of `measure`, from index 0. */
  results = new Float64Array(batchMax);
  readonly #arena: Arena;
  readonly #one = new Int32Array(1);
  /** The chunks that contain nodes of the current batch. */
  readonly #chunks = new Int32Array(batchMax);
  #format = 0;
  #dimension = 0;
  #bytes = 0;
  /** 1 if the kernels should prefetch the nodes, otherwise 0. */
  #prefetches = 0;
  #query = 0;
  /** The node that is the query, or 0 if the query is `#image`. */
  #node = 0;
  #image = new NodeImage(0);

  constructor(arena: Arena) {
    this.#arena = arena;
    // Reserve the fallback kernels' memory now, before the address space can run out.
    copyingKernels();
  }

  /** Selects the graph whose nodes are measured. */
  of(root: number): void {
    this.#format = this.#arena.i32(root, graphWords.format);
    this.#dimension = this.#arena.i32(root, graphWords.dimension);
    this.#bytes = paddedBytes(vectorBytes(formats[this.#format].element, this.#dimension));
    this.#prefetches = +(this.#bytes * this.#arena.i32(root, graphWords.count) > cachedBytesMax);
  }

  from(image: NodeImage): void {
    this.#image = image;
    this.fromNode(0);
  }

  fromNode(node: number): void {
    this.#node = node;
    this.#query = ++queries;
  }

  /** Returns the distance from the query to one node. Overwrites `results[0]`. */
  to(node: number): number {
    this.#one[0] = node;
    this.measure(this.#one, 0, 1);
    return this.results[0];
  }

  /** Puts the distances of nodes[first, first + count) in `results`. */
  measure(nodes: Int32Array, first: number, count: number): void {
    if (count > this.results.length) this.results = new Float64Array(2 * count);
    if (this.#dimension > kernelDimensionMax) {
      for (let i = 0; i < count; i++) this.results[i] = this.#scalar(nodes[first + i]);
      return;
    }
    for (let start = 0; start < count; start += batchMax) {
      this.#batch(nodes, first, start, Math.min(count, start + batchMax));
    }
  }

  #batch(nodes: Int32Array, first: number, start: number, end: number): void {
    const bound = this.#arena.kernels;
    const chunks = this.#chunks;
    const { results } = this;
    let chunkCount = 0;
    for (let i = start; i < end; i++) {
      const node = nodes[first + i];
      const kernels = bound[node >>> chunkShift] ?? this.#bind(node >>> chunkShift);
      if (!(kernels instanceof Kernels)) {
        results[i] = this.#copying(node);
        continue;
      }
      const place = kernels.count++;
      chunks[chunkCount] = node >>> chunkShift;
      chunkCount += (place - 1) >>> 31;
      kernels.refs[place] = node;
      kernels.places[place] = i;
    }
    for (let i = 0; i < chunkCount; i++) {
      const kernels = bound[chunks[i]] as Kernels;
      const { count, distances, places } = kernels;
      kernels.count = 0;
      if (kernels.query !== this.#query) this.#load(kernels);
      kernels.kernels[this.#format](count, this.#bytes, this.#prefetches);
      for (let j = 0; j < count; j++) results[places[j]] = distances[j];
    }
  }

  #bind(chunk: number): object {
    const kernels = kernelsIn(this.#arena.memory[chunk]!) ?? unbound;
    this.#arena.kernels[chunk] = kernels;
    return kernels;
  }

  #load(kernels: Kernels): void {
    const node = this.#node;
    let at: number;
    if (node === 0) at = kernels.receive(this.#image.bytes);
    else if (this.#arena.kernels[node >>> chunkShift] === kernels) at = this.#arena.base(node);
    else at = kernels.receive(this.#bytesOf(node));
    kernels.loaders[this.#format](at, this.#bytes);
    kernels.query = this.#query;
  }

  #bytesOf(node: number): Uint8Array {
    const start = this.#arena.base(node);
    return this.#arena.bytes(node).subarray(start, start + nodeHeadBytes + this.#bytes);
  }

  #copying(node: number): number {
    const kernels = copyingKernels();
    if (kernels === undefined) return this.#scalar(node);
    if (kernels.query !== this.#query) this.#load(kernels);
    kernels.bytes.set(this.#bytesOf(node), 0);
    kernels.refs[0] = 0;
    kernels.kernels[this.#format](1, this.#bytes, 0);
    return kernels.distances[0];
  }

  #scalar(node: number): number {
    const arena = this.#arena;
    const locate = (ref: number) =>
      ref === 0
        ? { view: new DataView(this.#image.bytes.buffer), at: 0 }
        : { view: arena.dataView(ref), at: arena.base(ref) };
    const format = formats[this.#format];
    return scalarDistance(format, this.#dimension, [locate(this.#node), locate(node)]);
  }
}
