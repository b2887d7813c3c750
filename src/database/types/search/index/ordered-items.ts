/**
 * A sorted list of (key, item) pairs, stored in blocks of typed arrays. It is used to order the
 * values of a numeric field, and to order the terms of a dictionary by their first bytes.
 *
 * (1) No block is empty.
 */
import type { StateOf } from '../../../../storage/memory/saved-state.ts';

const blockItemsMax = 256;

interface Block {
  readonly keys: Float64Array;
  readonly items: Int32Array;
  length: number;
}

/**
 * Compares a stored item with the item being sought, when their keys are equal. Returns a negative
 * number if the stored item comes first.
 */
export type TieBreak = (item: number) => number;

export const beforeEqualKeys: TieBreak = () => 1;
export const afterEqualKeys: TieBreak = () => -1;

export class OrderedItems {
  readonly #blocks: Block[] = [];

  get bytes(): number {
    return this.#blocks.length * blockItemsMax * 12;
  }

  /**
   * Returns the position of the first pair that does not sort before the pair being sought. The
   * position is valid until the list changes.
   */
  seek(key: number, tieBreak: TieBreak): number {
    const blocks = this.#blocks;
    let low = 0;
    let high = blocks.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      const { items, keys, length } = blocks[middle];
      const last = keys[length - 1];
      if (last < key || (last === key && tieBreak(items[length - 1]) < 0)) low = middle + 1;
      else high = middle;
    }
    if (low === blocks.length) return low * blockItemsMax;
    const { items, keys, length } = blocks[low];
    let at = 0;
    high = length - 1;
    while (at < high) {
      const middle = (at + high) >>> 1;
      const found = keys[middle];
      if (found < key || (found === key && tieBreak(items[middle]) < 0)) at = middle + 1;
      else high = middle;
    }
    return low * blockItemsMax + at;
  }

  /** Returns the item at a position, or -1 if the position is past the end of the list. */
  itemAt(position: number): number {
    const index = position >>> 8;
    return index < this.#blocks.length ? this.#blocks[index].items[position & 255] : -1;
  }

  after(position: number): number {
    const isLast = (position & 255) + 1 === this.#blocks[position >>> 8].length;
    return isLast ? (position | 255) + 1 : position + 1;
  }

  /** The number of pairs from one position to a later one. */
  distance(from: number, to: number): number {
    let count = (to & 255) - (from & 255);
    for (let i = from >>> 8; i < to >>> 8; i++) count += this.#blocks[i].length;
    return count;
  }

  /** Inserts a pair at the position that `seek` returned for it. */
  insert(position: number, key: number, item: number): void {
    const blocks = this.#blocks;
    let index = position >>> 8;
    let at = position & 255;
    if (index === blocks.length) {
      // Append without splitting a block, so that ascending keys, such as timestamps, fill their
      // blocks completely.
      if (index === 0 || blocks[index - 1].length === blockItemsMax) blocks.push(newBlock());
      else index--;
      at = blocks[index].length;
    } else if (blocks[index].length === blockItemsMax) {
      const half = blockItemsMax / 2;
      blocks.splice(index + 1, 0, newBlock());
      moveTail(blocks[index], half, blocks[index + 1]);
      if (at > half) {
        index++;
        at -= half;
      }
    }
    const block = blocks[index];
    block.keys.copyWithin(at + 1, at, block.length);
    block.items.copyWithin(at + 1, at, block.length);
    block.keys[at] = key;
    block.items[at] = item;
    block.length++;
  }

  remove(position: number): void {
    const blocks = this.#blocks;
    const index = position >>> 8;
    const at = position & 255;
    const block = blocks[index];
    block.keys.copyWithin(at, at + 1, block.length);
    block.items.copyWithin(at, at + 1, block.length);
    if (--block.length === 0) blocks.splice(index, 1);
    else if (!this.#merge(index)) this.#merge(index - 1);
  }

  save() {
    return this.#blocks.map(({ items, keys, length }) => {
      return { keys: keys.subarray(0, length), items: items.subarray(0, length) };
    });
  }

  restore(saved: StateOf<OrderedItems>): void {
    for (const { items, keys } of saved) {
      const block = newBlock();
      block.keys.set(keys);
      block.items.set(items);
      block.length = keys.length;
      this.#blocks.push(block);
    }
  }

  /** Merges a block with the next block if together they fill at most three quarters of a block. */
  #merge(index: number): boolean {
    const blocks = this.#blocks;
    if (index < 0 || index + 1 >= blocks.length) return false;
    if (blocks[index].length + blocks[index + 1].length > blockItemsMax * 0.75) return false;
    moveTail(blocks[index + 1], 0, blocks[index]);
    blocks.splice(index + 1, 1);
    return true;
  }
}

function newBlock(): Block {
  return { keys: new Float64Array(blockItemsMax), items: new Int32Array(blockItemsMax), length: 0 };
}

/** Appends the pairs of `source` from `at` onward to `target`. */
function moveTail(source: Block, at: number, target: Block): void {
  target.keys.set(source.keys.subarray(at, source.length), target.length);
  target.items.set(source.items.subarray(at, source.length), target.length);
  target.length += source.length - at;
  source.length = at;
}
