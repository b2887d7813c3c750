/**
 * A Lua table has an array part for the keys 1 to n, and a hash part for all others.
 *
 * Scripts can observe a table's internals: `next` exposes the order of the keys, `#` of a table
 * with holes depends on the size of the array part, and `cjson.encode` writes objects in the order
 * of `next`. Sizes, hash values and positions therefore match PUC Lua 5.1, with Redis's string
 * hash.
 *
 * The hash part is a chained scatter table. `nodes` holds four elements per node: the key, the
 * value, the index of the next node in the chain, and the key's hash. A key's *main position* is
 * the node that its hash selects. `size` is the logical length of the array part, but memory is
 * allocated only up to the last element that was filled.
 *
 * (1) A key that belongs in the array part is never in the hash part.
 * (2) If a new key's main position is occupied by a key with a different main position, that other
 *     key is moved to a free node. Chains of different main positions therefore never merge.
 * (3) A key whose value becomes nil stays in its node until the next rehash, because `next` must
 *     still be able to continue from that key.
 * (4) Every hash part is created by `new Array` or copied by `slice`, so all have the same V8
 *     elements kind. With a mix of packed and holey arrays, V8 14 deoptimizes lookups again and
 *     again.
 * (5) Sizes are stored as 32-bit integers. Storing a double in one table's field would make V8
 *     change the object layout of all tables.
 */
import { LuaError } from './error.ts';
import { type Heap, objectBytes } from './heap.ts';
import { Stop } from './stop.ts';
import type { LuaObject, LuaValue } from './value.ts';

const width = 4;
const none = -1;

/** Templates of empty hash parts, with 2^i nodes at index i. */
const emptyNodes = Array.from({ length: 7 }, (_, i) => clearNodes(new Array<LuaValue>(width << i)));

/** A shared placeholder for tables that have no hash part. It is never modified. */
const noNodes = emptyNodes[0];

/**
 * When a table outgrows its hash part, the old `nodes` array is kept in a pool for reuse if its
 * length is in this range. The pool holds 8 MiB at most. V8 allocates fresh memory for each array
 * of this size, and the first write to such memory is slow.
 */
const pooledLengths = [2 ** 14, 2 ** 19] as const;

/** Filler for gaps in an array part. */
const blank: readonly undefined[] = Array.from({ length: 4096 }, () => undefined);

const arraySizeMax = 2 ** 26;
/** A hash part with more nodes would not fit in one JavaScript array. */
const nodesMax = 2 ** 24;
/**
 * V8 copies an array to grow it. While a long array part is being filled, the memory for such a
 * copy is counted against the script's memory limit once per this many slots.
 */
const growthSlots = 2 ** 16;

const doubles = new Float64Array(1);
const words = new Uint32Array(doubles.buffer);
/** The number of integer keys in each range (2^(i-1), 2^i] during a rehash, and otherwise zeros. */
const slices = new Uint32Array(32);

/** Redis's string hash, which covers all bytes, from last to first. */
export function hashOfString(text: string): number {
  let hash = text.length | 0;
  for (let i = text.length - 1; i >= 0; i--) {
    hash ^= (hash << 5) + (hash >>> 2) + text.charCodeAt(i);
  }
  return hash;
}

function hashOfNumber(value: number): number {
  doubles[0] = value;
  return (words[0] + words[1]) >>> 0;
}

/** A hash part without its values. */
export interface Layout {
  readonly nodes: readonly LuaValue[];
  readonly free: number;
  /** The offset in `nodes` of each key's node, or -1 if the key has no node. */
  readonly nodeOffsets: readonly number[];
}

export class LuaTable implements LuaObject {
  address = 0;
  #array: LuaValue[] = [];
  /** The keys 1 to `size` live in the array part. */
  #size = 0;
  /** True if the array part may contain nil between values. */
  #hasHoles = false;
  #nodes: LuaValue[] = noNodes;
  #mask = 0;
  /** All nodes from this index on are in use. Between rehashes, the index only decreases. */
  #free = 0;
  readonly #heap: Heap;
  meta: LuaTable | undefined = undefined;
  isReadOnly = false;

  constructor(heap: Heap, arraySize: number, hashSize: number) {
    this.#heap = heap;
    heap.charge(objectBytes.table);
    if (arraySize > 0) this.#resizeArray(arraySize);
    if (hashSize > 0) this.#newNodes(hashSize);
  }

  /** Creates a list. The table takes ownership of `values` instead of copying it. */
  static ofList(heap: Heap, values: LuaValue[]): LuaTable {
    const table = new LuaTable(heap, values.length, 0);
    table.#adopt(values);
    return table;
  }

  /**
   * Creates a table with a cached layout. `fields` holds alternating keys and values, and the keys
   * must be those that the layout was made for. The caller counts the memory of the nodes.
   */
  static ofLayout(heap: Heap, layout: Layout, fields: readonly LuaValue[]): LuaTable {
    const { free, nodeOffsets } = layout;
    const table = new LuaTable(heap, 0, 0);
    const nodes = layout.nodes.slice();
    for (let i = 0; i < nodeOffsets.length; i++) {
      if (nodeOffsets[i] >= 0) nodes[nodeOffsets[i] + 1] = fields[2 * i + 1];
    }
    table.#nodes = nodes;
    table.#mask = (nodes.length / width - 1) | 0;
    table.#free = free;
    return table;
  }

  /** Returns this table's layout. The table must have no array part, and no keys besides `keys`. */
  layoutOf(keys: readonly LuaValue[]): Layout {
    const nodes = this.#nodes.slice();
    for (let at = 0; at < nodes.length; at += width) nodes[at + 1] = undefined;
    return {
      nodes,
      free: this.#free,
      nodeOffsets: keys.map((key) =>
        this.#find(key, this.#mainPosition(key, hashOf(key, this.#heap))),
      ),
    };
  }

  get hasHashPart(): boolean {
    return this.#nodes !== noNodes;
  }

  get(key: LuaValue): LuaValue {
    if (typeof key === 'string') return this.getString(key, hashOfString(key));
    if (typeof key === 'number') return this.getNumber(key);
    if (key === undefined || this.#nodes === noNodes) return undefined;
    const at = this.#find(key, this.#mainPosition(key, hashOf(key, this.#heap)));
    return at < 0 ? undefined : this.#nodes[at + 1];
  }

  /** `hash` is the key's hash, which is precomputed for a script's constants. */
  getString(key: string, hash: number): LuaValue {
    const nodes = this.#nodes;
    let at = (hash & this.#mask) * width;
    do {
      if (nodes[at + 3] === hash && nodes[at] === key) return nodes[at + 1];
      at = nodes[at + 2] as number;
    } while (at >= 0);
    return undefined;
  }

  getNumber(key: number): LuaValue {
    const array = this.#array;
    const index = key - 1;
    if (index >= 0 && index < array.length && (index | 0) === index) return array[index];
    if (this.#nodes === noNodes) return undefined;
    const at = this.#find(key, this.#mainPosition(key, hashOfNumber(key)));
    return at < 0 ? undefined : this.#nodes[at + 1];
  }

  /** Sets a value without metamethods. Throws if the key is nil or NaN. */
  set(key: LuaValue, value: LuaValue): void {
    if (typeof key === 'number') this.setNumber(key, value);
    else if (key === undefined) throw LuaError.runtime('table index is nil');
    else this.#setHashed(key, hashOf(key, this.#heap), value);
  }

  setString(key: string, hash: number, value: LuaValue): void {
    this.#setHashed(key, hash, value);
  }

  setNumber(key: number, value: LuaValue): void {
    const index = key - 1;
    if (index >= 0 && index < this.#size && (index | 0) === index) {
      const array = this.#array;
      if (value === undefined) this.#clear(index);
      else if (index < array.length) array[index] = value;
      else this.#extend(index, value);
      return;
    }
    const isFull = this.#array.length === this.#size && !this.#hasHoles;
    if (index === this.#size && isFull && this.#nodes === noNodes && key <= arraySizeMax) {
      // This is the size that `#rehash` would choose.
      this.#resizeArray(1 << (32 - Math.clz32(index)));
      if (value !== undefined) this.#extend(index, value);
      return;
    }
    if (Number.isNaN(key)) throw LuaError.runtime('table index is NaN');
    this.#setHashed(key, hashOfNumber(key), value);
  }

  /** Replaces the value of a string key. Returns false if the key is absent or its value is nil. */
  replaceString(key: string, hash: number, value: LuaValue): boolean {
    const nodes = this.#nodes;
    let at = (hash & this.#mask) * width;
    do {
      if (nodes[at + 3] === hash && nodes[at] === key) {
        if (nodes[at + 1] === undefined) return false;
        nodes[at + 1] = value;
        return true;
      }
      at = nodes[at + 2] as number;
    } while (at >= 0);
    return false;
  }

  /**
   * The length operator `#`. Returns 0, or an n for which `t[n]` is not nil and `t[n + 1]` is nil.
   * If there are several such borders, it returns the same one as PUC Lua.
   */
  get length(): number {
    const array = this.#array;
    const size = this.#size;
    if (array.length < size || (size > 0 && array[size - 1] === undefined)) {
      if (!this.#hasHoles) return array.length;
      let low = 0;
      let high = size;
      while (high - low > 1) {
        const middle = (low + high) >>> 1;
        if (middle > array.length || array[middle - 1] === undefined) high = middle;
        else low = middle;
      }
      return low;
    }
    return this.#nodes === noNodes ? size : this.#unboundSearch(size);
  }

  /**
   * Returns the iteration position after `key`, from which `seek` continues. Returns 0 if the key
   * is nil, and -1 if the key is not in the table.
   */
  positionAfter(key: LuaValue): number {
    if (key === undefined) return 0;
    const size = this.#size;
    if (typeof key === 'number' && key > 0 && key <= size && (key | 0) === key) return key;
    const at = this.#find(key, this.#mainPosition(key, hashOf(key, this.#heap)));
    return at < 0 ? none : size + at / width + 1;
  }

  /** Returns the first position from `position` on that holds a value, or -1. */
  seek(position: number): number {
    const array = this.#array;
    const size = this.#size;
    for (let at = position; at < array.length; at++) if (array[at] !== undefined) return at;
    const nodes = this.#nodes;
    for (let node = Math.max(0, position - size) * width; node < nodes.length; node += width) {
      if (nodes[node + 1] !== undefined) return size + node / width;
    }
    return none;
  }

  keyAt(position: number): LuaValue {
    const size = this.#size;
    return position < size ? position + 1 : this.#nodes[(position - size) * width];
  }

  valueAt(position: number): LuaValue {
    const size = this.#size;
    return position < size ? this.#array[position] : this.#nodes[(position - size) * width + 1];
  }

  /**
   * Assigns the values to the keys 1, 2 and so on, like the list part of a constructor. The table
   * can take ownership of `values`, so the caller must not reuse the array.
   */
  fill(values: LuaValue[]): void {
    const count = values.length;
    if (count > this.#size) this.#resize(count, this.#nodes === noNodes ? 0 : this.#mask + 1);
    if (this.#array.length > 0) {
      for (let i = 0; i < count; i++) this.setNumber(i + 1, values[i]);
      return;
    }
    this.#adopt(values);
  }

  #adopt(values: LuaValue[]): void {
    this.#array = values;
    for (let i = 0; i < values.length; i++) {
      if (values[i] !== undefined) continue;
      this.#hasHoles = true;
      this.#trim();
      return;
    }
  }

  /** Puts nil into the array part. */
  #clear(index: number): void {
    const array = this.#array;
    if (index >= array.length) return;
    array[index] = undefined;
    if (index === array.length - 1) this.#trim();
    else this.#hasHoles = true;
  }

  /** Removes trailing nils from the allocated array part. */
  #trim(): void {
    const array = this.#array;
    while (array.length > 0 && array[array.length - 1] === undefined) array.pop();
  }

  #extend(index: number, value: LuaValue): void {
    const array = this.#array;
    // V8 copies the array to grow it. Count the memory for that copy here, because only the logical
    // size was counted when the array part was resized.
    if (index >= growthSlots && (index % growthSlots === 0 || index - array.length >= blank.length))
      this.#heap.reserve(index * objectBytes.slot);
    if (index > array.length) {
      this.#hasHoles = true;
      if (index - array.length >= blank.length) {
        this.#array = padArray(array, index + 1);
        this.#array[index] = value;
        return;
      }
      while (array.length < index) array.push(undefined);
    }
    array[index] = value;
  }

  #unboundSearch(size: number): number {
    let low = size;
    let high = size + 1;
    while (this.getNumber(high) !== undefined) {
      low = high;
      high *= 2;
      if (high > 0x7fffffff) return this.#firstBorder();
    }
    while (high - low > 1) {
      const middle = Math.floor((low + high) / 2);
      if (this.getNumber(middle) === undefined) high = middle;
      else low = middle;
    }
    return low;
  }

  /** A linear search, for tables whose keys were chosen to defeat the binary search. */
  #firstBorder(): number {
    let at = 1;
    while (this.getNumber(at) !== undefined) at++;
    return at - 1;
  }

  /** Returns the main position of a key. */
  #mainPosition(key: LuaValue, hash: number): number {
    if (typeof key === 'string' || typeof key === 'boolean') return (hash & this.#mask) * width;
    return key === 0 ? 0 : (hash % (this.#mask | 1)) * width;
  }

  #find(key: LuaValue, position: number): number {
    const nodes = this.#nodes;
    let at = position;
    do {
      if (nodes[at] === key) return at;
      at = nodes[at + 2] as number;
    } while (at >= 0);
    return none;
  }

  #setHashed(key: LuaValue, hash: number, value: LuaValue): void {
    const nodes = this.#nodes;
    const at =
      typeof key === 'string'
        ? this.#findString(key, hash)
        : this.#find(key, this.#mainPosition(key, hash));
    if (at >= 0) nodes[at + 1] = value;
    else this.#add(key, hash, value);
  }

  /** Comparing the hashes first saves comparing the characters of different strings. */
  #findString(key: string, hash: number): number {
    const nodes = this.#nodes;
    let at = (hash & this.#mask) * width;
    while (at >= 0 && (nodes[at + 3] !== hash || nodes[at] !== key)) at = nodes[at + 2] as number;
    return at;
  }

  /** Adds a key that is not in the hash part. */
  #add(key: LuaValue, hash: number, value: LuaValue): void {
    const nodes = this.#nodes;
    const main = this.#mainPosition(key, hash);
    if (nodes !== noNodes && nodes[main + 1] === undefined) {
      nodes[main] = key;
      nodes[main + 1] = value;
      nodes[main + 3] = hash;
      return;
    }
    const free = this.#takeFree();
    if (free < 0) {
      this.#rehash(key);
      if (typeof key === 'number') this.setNumber(key, value);
      else this.#add(key, hash, value);
    } else this.#insert(main, free, { key, hash, value });
  }

  /** Inserts a key whose main position `main` is occupied, using a free node. */
  #insert(main: number, free: number, { key, hash, value }: Entry): void {
    const nodes = this.#nodes;
    const colliderMain = this.#mainPosition(nodes[main], nodes[main + 3] as number);
    let at = free;
    if (colliderMain === main) {
      nodes[free + 2] = nodes[main + 2];
      nodes[main + 2] = free;
    } else {
      // The colliding node is not in its main position, so move it to the free node.
      let before = colliderMain;
      while (nodes[before + 2] !== main) before = nodes[before + 2] as number;
      nodes[before + 2] = free;
      for (let i = 0; i < width; i++) nodes[free + i] = nodes[main + i];
      nodes[main + 2] = none;
      at = main;
    }
    nodes[at] = key;
    nodes[at + 1] = value;
    nodes[at + 3] = hash;
  }

  #takeFree(): number {
    const nodes = this.#nodes;
    while (this.#free > 0) {
      this.#free -= width;
      if (nodes[this.#free] === undefined) return this.#free;
    }
    return none;
  }

  /** Computes new sizes for both parts, with room for the key `extra`. */
  #rehash(extra: LuaValue): void {
    let integers = this.#countArray();
    let all = integers + 1;
    const nodes = this.#nodes;
    for (let at = 0; at < nodes.length; at += width) {
      if (nodes[at + 1] === undefined) continue;
      all++;
      integers += countInteger(nodes[at]);
    }
    integers += countInteger(extra);
    // Find the largest n for which more than half of the keys 1 to n are present.
    let size = 0;
    let moved = 0;
    let sum = 0;
    for (let i = 0, power = 1; power / 2 < integers; i++, power *= 2) {
      if (slices[i] > 0) {
        sum += slices[i];
        if (sum > power / 2) {
          size = power;
          moved = sum;
        }
      }
      if (sum === integers) break;
    }
    // A loop is faster than calling `slices.fill`.
    if (integers > 0) for (let i = 0; i < slices.length; i++) slices[i] = 0;
    this.#resize(size, all - moved);
  }

  #countArray(): number {
    const array = this.#array;
    let count = 0;
    let at = 0;
    for (let i = 0, limit = 1; at < array.length; i++, limit *= 2) {
      const end = Math.min(limit, array.length);
      const before = count;
      if (this.#hasHoles) {
        for (; at < end; at++) if (array[at] !== undefined) count++;
      } else {
        count += end - at;
        at = end;
      }
      slices[i] += count - before;
    }
    return count;
  }

  #resize(arraySize: number, hashSize: number): void {
    const old = this.#nodes;
    if (arraySize > this.#size) this.#resizeArray(arraySize);
    this.#newNodes(hashSize);
    if (arraySize < this.#size) {
      const rest = this.#array.splice(arraySize);
      this.#size = arraySize | 0;
      this.#trim();
      for (let i = 0; i < rest.length; i++) {
        if (rest[i] !== undefined) this.setNumber(arraySize + i + 1, rest[i]);
      }
    }
    if (old === noNodes) return;
    for (let at = old.length - width; at >= 0; at -= width) {
      if (old[at + 1] === undefined) continue;
      const key = old[at];
      if (typeof key === 'number') this.setNumber(key, old[at + 1]);
      else this.#add(key, old[at + 3] as number, old[at + 1]);
    }
    if (old.length >= pooledLengths[0] && old.length <= pooledLengths[1]) {
      this.#heap.nodePool.set(old.length, clearNodes(old));
    }
  }

  #resizeArray(size: number): void {
    this.#heap.charge((size - this.#size) * objectBytes.slot);
    this.#size = size | 0;
  }

  #newNodes(size: number): void {
    if (size === 0) {
      this.#nodes = noNodes;
      this.#mask = 0;
      this.#free = 0;
      return;
    }
    const power = size === 1 ? 0 : 32 - Math.clz32(size - 1);
    if (size > nodesMax) throw new Stop('memory');
    const count = 1 << power;
    this.#heap.charge(count * objectBytes.node);
    this.#nodes =
      power < emptyNodes.length ? emptyNodes[power].slice() : allocateLargeNodes(count, this.#heap);
    this.#mask = count - 1;
    this.#free = count * width;
  }
}

/**
 * Pads the array to `length` in one step, because growing it gradually would copy it repeatedly.
 */
function padArray(array: LuaValue[], length: number): LuaValue[] {
  const pieces: (readonly undefined[])[] = [];
  for (let left = length - array.length; left > 0; left -= blank.length) {
    pieces.push(left < blank.length ? blank.slice(0, left) : blank);
  }
  return array.concat(...pieces);
}

/**
 * Allocates a hash part that is larger than the `emptyNodes` templates. At this size, copying a
 * template would cost twice as much as filling the array. A discarded hash part from `nodePool` is
 * reused if possible, because writing to new memory takes several times as long.
 */
function allocateLargeNodes(count: number, { nodePool }: Heap): LuaValue[] {
  const length = count * width;
  const kept = nodePool.get(length);
  if (kept === undefined) return clearNodes(new Array<LuaValue>(length));
  nodePool.delete(length);
  return kept;
}

function clearNodes(nodes: LuaValue[]): LuaValue[] {
  // V8 14 stores an array of numbers and undefined as doubles, and converts it at the first key.
  nodes[0] = '';
  for (let at = 0; at < nodes.length; at += width) {
    nodes[at] = undefined;
    nodes[at + 1] = undefined;
    nodes[at + 2] = none;
    nodes[at + 3] = 0;
  }
  return nodes;
}

interface Entry {
  readonly key: LuaValue;
  readonly hash: number;
  readonly value: LuaValue;
}

function hashOf(key: LuaValue, heap: Heap): number {
  if (typeof key === 'string') return hashOfString(key);
  if (typeof key === 'number') return hashOfNumber(key);
  if (typeof key === 'boolean') return key ? 1 : 0;
  return heap.addressOf(key as LuaObject);
}

/** If the key could be stored in an array part, counts it in `slices` and returns 1. */
function countInteger(key: LuaValue): number {
  if (typeof key !== 'number' || key < 1 || key > arraySizeMax || (key | 0) !== key) return 0;
  slices[key === 1 ? 0 : 32 - Math.clz32(key - 1)]++;
  return 1;
}
