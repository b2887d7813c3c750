/**
 * The set of nodes that a search of a vector graph has visited. The set is a bitmap indexed by node
 * address, and the bitmap mostly stays in the CPU's cache. A membership test reads only the bitmap:
 * it does not have to read the node itself or a larger table with an entry for each node.
 */
import type { Arena } from '../../memory/arena.ts';

const chunkShift = 22;
const unitBytes = 16;

export class Visited {
  /** The visited nodes, in order. */
  nodes = new Int32Array(1024);
  count = 0;
  #bits = new Int32Array(0);
  #shift = 0;

  /** Empties the set and sizes it for nodes that each take at least `nodeBytes` in the arena. */
  clear(arena: Arena, nodeBytes: number): void {
    const { count, nodes } = this;
    const bits = this.#bits;
    const wordShift = this.#shift + 5;
    for (let i = 0; i < count; i++) bits[nodes[i] >>> wordShift] = 0;
    this.count = 0;
    this.#shift = Math.min(chunkShift - 5, 31 - Math.clz32(nodeBytes / unitBytes));
    const words = arena.memory.length << (chunkShift - 5 - this.#shift);
    if (words > bits.length) this.#bits = new Int32Array(2 * words);
  }

  /**
   * Adds the nodes in source[start, end) to the set. Those that are new are appended to `nodes`.
   */
  addAll(source: Int32Array, start: number, end: number): void {
    if (this.count + end - start > this.nodes.length) this.#grow(end - start);
    const { nodes } = this;
    const bits = this.#bits;
    const shift = this.#shift;
    let { count } = this;
    // The loop body has no branches, because the CPU cannot predict which nodes are new.
    for (let i = start; i < end; i++) {
      const node = source[i];
      const bit = node >>> shift;
      const word = bits[bit >>> 5];
      bits[bit >>> 5] = word | (1 << bit);
      nodes[count] = node;
      count += (~word >>> bit) & 1;
    }
    this.count = count;
  }

  #grow(more: number): void {
    const nodes = new Int32Array(2 * (this.count + more));
    nodes.set(this.nodes);
    this.nodes = nodes;
  }
}
