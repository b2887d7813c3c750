/**
 * The stored form of an HNSW graph (docs/formats/vector-graph.md). It holds the links but not the
 * vectors. A node is identified by a hash of its vector, because the links depend only on the
 * vectors. The stored form therefore stays useful when keys have been renamed, added or deleted.
 *
 * It is written as a sequence of byte arrays, called pieces, and has one record for each node:
 *
 *   first piece   version | format | dimension | M
 *   other pieces  records: ID | hash (2 words) | highest layer | for each layer: count | IDs
 *
 * Words are little-endian 32-bit integers. Each link is listed once, in the record of the node with
 * the higher ID.
 */
import type { SnapshotMemory } from '../../../../storage/memory/pages.ts';
import type { View } from '../../../../storage/memory/view.ts';
import {
  graphWords,
  layersMax,
  nodeAt,
  nodeWords,
} from '../../../../storage/structures/vectors/layout.ts';
import type { NodeImage } from '../../../../storage/structures/vectors/node-image.ts';
import { ownWords } from './node-words.ts';

/**
 * A graph as it was at the start of a snapshot, in shared memory. It is either a view of the nodes
 * in memory, or the pieces of a stored form that has not been restored yet.
 */
export type FrozenGraph =
  | { readonly memory: SnapshotMemory; readonly root: number }
  | { readonly pieces: readonly Uint8Array[] };

const version = 1;
const pieceWords = 1 << 16;
/**
 * `StoredGraph.read` handles only a few records per step, because the first records are slow to add
 * to its two hash tables. The tables start as untouched memory, so each of those records causes two
 * page faults.
 */
const recordsPerStep = 64;
export const recordWords = { id: 0, hashLow: 1, hashHigh: 2, top: 3, layers: 4 } as const;
/** A lookup gives up after this many records, so that no file can make loading slow. */
const chainMax = 64;

/** Encodes a graph. The view must not change until the last piece has been taken. */
export function* graphPieces(view: View, root: number): Generator<Uint8Array> {
  const count = view.i32(root, graphWords.count);
  const links = view.i32(root, graphWords.links);
  const recordWordsMax =
    recordWords.layers + (layersMax + 1) * (1 + view.i32(root, graphWords.degree));
  const piece = new Int32Array(Math.min(pieceWords, count * recordWordsMax) + recordWordsMax);
  yield new Uint8Array(headerOf(view, root).buffer);
  let end = 0;
  for (let i = 0; i < count; i++) {
    const node = nodeAt(view, root, i);
    const top = view.i32(node, nodeWords.top);
    piece[end++] = node;
    piece[end++] = view.i32(node, links + ownWords.hashLow);
    piece[end++] = view.i32(node, links + ownWords.hashHigh);
    piece[end++] = top;
    for (let layer = 0, headAt = links; layer <= top; layer++) {
      const head = view.i32(node, headAt);
      const countAt = end++;
      for (let at = headAt + (head & 0xffff); at > headAt; at--) {
        piece[end] = view.i32(node, at);
        end += +(piece[end] < node);
      }
      piece[countAt] = end - countAt - 1;
      headAt += 1 + (head >>> 16);
    }
    if (end < pieceWords && i < count - 1) continue;
    yield new Uint8Array(piece.slice(0, end).buffer);
    end = 0;
  }
}

export function headerOf(view: View, root: number): Int32Array {
  const { degree, dimension, format } = graphWords;
  return Int32Array.of(version, ...[format, dimension, degree].map((at) => view.i32(root, at)));
}

/** Computes the hash of a vector. The hash function is part of the stored format. */
export function hashVector({ words }: NodeImage, hash: Int32Array): void {
  let low = 0x243f6a88;
  let high = 0x13198a2e;
  for (let i = nodeWords.vector; i < words.length; i++) {
    low = Math.imul(low ^ words[i], 0x9e3779b1);
    low ^= low >>> 15;
    high = Math.imul(high + words[i], 0x85ebca6b);
    high ^= high >>> 13;
  }
  hash[0] = low;
  hash[1] = high;
}

/**
 * A stored graph that has been checked for truncated records. Its links have not been validated.
 */
export class StoredGraph {
  readonly words: Int32Array;
  /** The position of each record in `words`. */
  readonly starts: Int32Array;
  readonly #byId: Chains;
  readonly #byHash: Chains;

  private constructor(words: Int32Array, starts: Int32Array) {
    this.words = words;
    this.starts = starts;
    this.#byId = new Chains(starts.length);
    this.#byHash = new Chains(starts.length);
  }

  static empty(): StoredGraph {
    return new StoredGraph(new Int32Array(0), new Int32Array(0));
  }

  /**
   * Reads a graph in steps. The result is empty if the pieces are malformed or do not start with
   * `header`.
   */
  static *read(pieces: readonly Uint8Array[], header: Int32Array): Generator<void, StoredGraph> {
    if (pieces.some(({ length }) => length % 4 > 0)) return StoredGraph.empty();
    const words = yield* joined(pieces);
    if (header.some((word, i) => word !== words[i])) return StoredGraph.empty();
    const starts = new Int32Array(Math.floor(words.length / (recordWords.layers + 1)));
    let count = 0;
    for (let at = header.length; at < words.length;) {
      starts[count++] = at;
      at = recordEnd(words, at);
      if (at < 0) return StoredGraph.empty();
      if (count % recordsPerStep === 0) yield;
    }
    const graph = new StoredGraph(words, starts.subarray(0, count));
    for (let record = 0; record < count; record++) {
      graph.#byId.add(record, words[starts[record] + recordWords.id]);
      graph.#byHash.add(record, words[starts[record] + recordWords.hashLow]);
      if (record % recordsPerStep === 0) yield;
    }
    return graph;
  }

  /** Returns the graph in its stored form. */
  pieces(): Uint8Array[] {
    const bytes = new Uint8Array(this.words.buffer);
    const pieceBytes = 4 * pieceWords;
    return Array.from({ length: Math.ceil(bytes.length / pieceBytes) }, (_, i) =>
      bytes.subarray(i * pieceBytes, (i + 1) * pieceBytes),
    );
  }

  get bytes(): number {
    return this.words.byteLength + this.starts.byteLength + this.#byId.bytes + this.#byHash.bytes;
  }

  top(record: number): number {
    return this.words[this.starts[record] + recordWords.top];
  }

  /** Returns the record with this ID, or -1. */
  find(id: number): number {
    return this.#byId.find(id);
  }

  /** Returns a record with this hash that was not returned before, or -1. */
  claim(hash: Int32Array): number {
    const { starts, words } = this;
    return this.#byHash.take(hash[0], (it) => words[starts[it] + recordWords.hashHigh] === hash[1]);
  }
}

/** Returns the position after the record at `start`, or -1 if the record is malformed. */
function recordEnd(words: Int32Array, start: number): number {
  const top = words[start + recordWords.top];
  if (!(top >= 0 && top < layersMax)) return -1;
  let at = start + recordWords.layers;
  for (let layer = 0; layer <= top; layer++) {
    if (!(words[at] >= 0 && words[at] < words.length - at)) return -1;
    at += 1 + words[at];
  }
  return at;
}

/**
 * Concatenates the pieces in shared memory, so that the snapshot thread can save the result without
 * a copy.
 */
function* joined(pieces: readonly Uint8Array[]): Generator<void, Int32Array> {
  const buffer = new SharedArrayBuffer(pieces.reduce((sum, { length }) => sum + length, 0));
  let end = 0;
  for (const piece of pieces) {
    for (let at = 0; at < piece.length; at += 4 * pieceWords, yield) {
      new Uint8Array(buffer).set(piece.subarray(at, at + 4 * pieceWords), end + at);
    }
    end += piece.length;
  }
  return new Int32Array(buffer);
}

/** A hash table from keys to positions. Several positions can have the same key. */
class Chains {
  readonly #keys: Int32Array;
  /**
   * This array has two parts. The first gives, for each position, the next position in its chain.
   * The second gives the first position of each bucket. Each value is stored as the position plus
   * 1, so that 0 means none and the array needs no initialization.
   */
  readonly #next: Int32Array;
  readonly #shift: number;

  constructor(positions: number) {
    this.#keys = new Int32Array(positions);
    this.#shift = Math.clz32(positions | 1);
    this.#next = new Int32Array(positions + 2 ** (32 - this.#shift));
  }

  get bytes(): number {
    return this.#keys.byteLength + this.#next.byteLength;
  }

  add(position: number, key: number): void {
    const bucket = this.#bucket(key);
    this.#keys[position] = key;
    this.#next[position] = this.#next[bucket];
    this.#next[bucket] = position + 1;
  }

  find(key: number): number {
    let at = this.#next[this.#bucket(key)] - 1;
    for (let left = chainMax; at >= 0 && left > 0; left--, at = this.#next[at] - 1) {
      if (this.#keys[at] === key) return at;
    }
    return -1;
  }

  /** Removes and returns a position that has this key and passes `accepts`, or returns -1. */
  take(key: number, accepts: (position: number) => boolean): number {
    const next = this.#next;
    let before = this.#bucket(key);
    for (let left = chainMax; next[before] > 0 && left > 0; left--, before = next[before] - 1) {
      const at = next[before] - 1;
      if (this.#keys[at] !== key || !accepts(at)) continue;
      next[before] = next[at];
      return at;
    }
    return -1;
  }

  #bucket(key: number): number {
    return this.#keys.length + (Math.imul(key, 0x9e3779b1) >>> this.#shift);
  }
}
