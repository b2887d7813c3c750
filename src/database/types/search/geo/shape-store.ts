/**
 * Stores the rings (closed outlines) of each document's shape. A shape is looked up by the
 * document's slot, which is its position in the search index's arrays. Each shape occupies one
 * block within a single array of doubles. Block sizes are powers of two. Freed blocks are kept in
 * one list per size, linked through their first element.
 *
 *   block   size class | number of rings | for each ring: number of positions, then x and y of each
 */
import { DoubleColumn, IntColumn } from '../index/columns.ts';
import type { Position, Rings } from './wkt.ts';

export class ShapeStore {
  /** The memory of the blocks in use. */
  bytes = 0;
  readonly #numbers = new DoubleColumn();
  readonly #blockOfSlot = new IntColumn();
  readonly #freeBlocks = new Int32Array(32);
  #end = 1;

  set(slot: number, rings: Rings): void {
    this.delete(slot);
    const length = rings.reduce((sum, ring) => sum + 1 + 2 * ring.length, 2);
    const sizeClass = 32 - Math.clz32(length - 1);
    let at = this.#freeBlocks[sizeClass];
    if (at === 0) {
      at = this.#end;
      this.#end += 2 ** sizeClass;
    } else {
      this.#freeBlocks[sizeClass] = this.#numbers.get(at);
    }
    this.#blockOfSlot.set(slot, at);
    this.bytes += 4 + 8 * 2 ** sizeClass;
    const numbers = this.#numbers;
    numbers.set(at++, sizeClass);
    numbers.set(at++, rings.length);
    for (const ring of rings) {
      numbers.set(at++, ring.length);
      for (const [x, y] of ring) {
        numbers.set(at++, x);
        numbers.set(at++, y);
      }
    }
  }

  get(slot: number): Rings {
    const numbers = this.#numbers;
    let at = this.#blockOfSlot.get(slot) + 1;
    return Array.from({ length: numbers.get(at++) }, () =>
      Array.from(
        { length: numbers.get(at++) },
        (): Position => [numbers.get(at++), numbers.get(at++)],
      ),
    );
  }

  delete(slot: number): void {
    const at = this.#blockOfSlot.get(slot);
    if (at === 0) return;
    const sizeClass = this.#numbers.get(at);
    this.#numbers.set(at, this.#freeBlocks[sizeClass]);
    this.#freeBlocks[sizeClass] = at;
    this.#blockOfSlot.set(slot, 0);
    this.bytes -= 4 + 8 * 2 ** sizeClass;
  }
}
