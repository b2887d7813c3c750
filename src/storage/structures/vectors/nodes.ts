/**
 * Creates, lists, moves and frees the nodes of a vector graph. graph-editor.ts links them. The
 * graph's owner is the vector set or search index that contains it.
 */
import type { Arena } from '../../memory/arena.ts';
import { formatNumber, type VectorFormat, vectorBytes } from './formats.ts';
import {
  graphRootBytes,
  graphWords,
  layersMax,
  nodeAt,
  nodeWords,
  paddedBytes,
  pageNodes,
} from './layout.ts';
import { Links } from './links.ts';
import type { NodeImage } from './node-image.ts';

export interface GraphShape {
  readonly format: VectorFormat;
  readonly dimension: number;
  /** HNSW's `M`. If it is 0, nodes have no links and can be searched only by a linear scan. */
  readonly degree: number;
  /** The number of 32-bit words that the owner keeps in each node. */
  readonly ownerWords: number;
}

export interface NewNode {
  readonly image: NodeImage;
  readonly owner: number;
  readonly top: number;
  /** The maximum number of links in each layer of the node, if it differs from the default. */
  readonly rooms?: readonly number[] | undefined;
}

const pagesFirst = 4;

export class Nodes {
  readonly #arena: Arena;
  readonly #links: Links;

  constructor(arena: Arena) {
    this.#arena = arena;
    this.#links = new Links(arena);
  }

  /** Initializes the words of an empty graph in `root`. */
  createGraph(root: number, { degree, dimension, format, ownerWords }: GraphShape): void {
    const arena = this.#arena;
    const vectorWords = paddedBytes(vectorBytes(format.element, dimension)) / 4;
    arena.fill(root, 0, graphRootBytes, 0);
    arena.setI32(root, graphWords.pages, arena.alloc(4 * pagesFirst));
    arena.setI32(root, graphWords.dimension, dimension);
    arena.setI32(root, graphWords.format, formatNumber(format));
    arena.setI32(root, graphWords.degree, degree);
    arena.setI32(root, graphWords.links, nodeWords.vector + vectorWords + ownerWords);
  }

  /** Adds an unlinked node. The owner's words are not initialized. */
  create(root: number, { image, owner, rooms, top }: NewNode): number {
    const arena = this.#arena;
    const degree = arena.i32(root, graphWords.degree);
    const links = arena.i32(root, graphWords.links);
    const roomOf = (layer: number) => rooms?.[layer] ?? (layer === 0 ? 2 * degree : degree);
    let words = links;
    for (let layer = 0; layer <= top; layer++) words += 1 + roomOf(layer);
    const node = arena.allocForKernels(4 * words);
    arena.copyIn(node, 0, image.bytes, 0, image.bytes.length);
    arena.setI32(node, nodeWords.owner, owner);
    arena.setI32(node, nodeWords.top, top);
    for (let layer = 0, word = links; layer <= top; layer++) {
      arena.setI32(node, word, roomOf(layer) << 16);
      word += 1 + roomOf(layer);
    }
    this.append(root, node);
    return node;
  }

  /** Adds a node to the end of the graph's list of nodes, and stores its index in the node. */
  append(root: number, node: number): void {
    const arena = this.#arena;
    const index = arena.i32(root, graphWords.count);
    let pages = arena.i32(root, graphWords.pages);
    const page = Math.floor(index / pageNodes);
    if (index % pageNodes === 0) {
      if (4 * page >= arena.sizeOf(pages)) {
        pages = arena.resize(pages, 4 * page, 8 * page);
        arena.setI32(root, graphWords.pages, pages);
      }
      arena.setI32(pages, page, arena.alloc(4 * pageNodes));
    }
    this.#place(root, node, index);
    arena.setI32(root, graphWords.count, index + 1);
  }

  /** Frees a node. No other node may link to it, unless the whole graph is being freed. */
  free(root: number, node: number): void {
    const arena = this.#arena;
    const last = arena.i32(root, graphWords.count) - 1;
    this.#place(root, nodeAt(arena, root, last), arena.i32(node, nodeWords.index));
    arena.setI32(root, graphWords.count, last);
    arena.free(node);
    if (last % pageNodes !== 0) return;
    arena.free(arena.i32(arena.i32(root, graphWords.pages), last / pageNodes));
  }

  /** Replaces `old` in the graph with `node`, which is a copy of `old`. The caller frees `old`. */
  replace(root: number, old: number, node: number): void {
    const arena = this.#arena;
    this.#place(root, node, arena.i32(node, nodeWords.index));
    if (arena.i32(root, graphWords.entry) === old) arena.setI32(root, graphWords.entry, node);
    this.#links.root = root;
    for (let layer = arena.i32(node, nodeWords.top); layer >= 0; layer--) {
      this.#links.redirect(old, node, layer);
    }
  }

  #place(root: number, node: number, index: number): void {
    const arena = this.#arena;
    const page = arena.i32(arena.i32(root, graphWords.pages), Math.floor(index / pageNodes));
    arena.setI32(page, index % pageNodes, node);
    arena.setI32(node, nodeWords.index, index);
  }
}

/** Returns the highest layer of a new node. `random` has 32 uniformly distributed bits. */
export function topLayerFor(random: number, degree: number): number {
  let top = 0;
  let share = ((random >>> 0) / 2 ** 32) * degree;
  for (; share < 1 && top < layersMax - 1; top++) share *= degree;
  return top;
}
