/** Implements the keyspace's generic value operations, such as copying and freeing, for arrays. */
import { latin1Bytes } from '../../../common/base/bytes.ts';
import type { Digest } from '../../../common/base/digest.ts';
import { addIntegers, type Integer, uint64Max } from '../../../common/base/integer.ts';
import type { Arena } from '../../../storage/memory/arena.ts';
import type { Locator, Relocator, Walk } from '../../../storage/memory/relocator.ts';
import { Element } from '../../../storage/structures/element.ts';
import type { TypeStore } from '../../../storage/values/type-registry.ts';
import { rootOf } from '../../../storage/values/value.ts';
import type { ValueHost } from '../../../storage/values/value-host.ts';
import { Arrays } from './arrays.ts';
import { ArrayCursor, countOf } from './cursor.ts';
import { relocateArray } from './relocation.ts';

const hole = latin1Bytes('(null)');
/**
 * For DEBUG DIGEST, Redis hashes each hole (unused index) separately, however long that takes. If
 * an array has more than `holesMax` holes, Starling hashes the length of each gap instead.
 */
const holesMax = 100_000;

export class ArrayStore implements TypeStore {
  readonly arrays: Arrays;
  readonly #arena: Arena;

  constructor({ arena }: ValueHost) {
    this.#arena = arena;
    this.arrays = new Arrays(arena);
  }

  length(ref: number): number {
    return countOf(this.#arena, rootOf(this.#arena, ref));
  }

  bytesUsed(ref: number, samples: number): number {
    return this.arrays.bytesUsed(rootOf(this.#arena, ref), samples);
  }

  defragment(root: Locator, mover: Relocator): Walk {
    return relocateArray(mover, root);
  }

  copy(ref: number): number {
    return this.arrays.copy(rootOf(this.#arena, ref));
  }

  freeSlice(ref: number, items: number): boolean {
    return this.arrays.freeSlices(rootOf(this.#arena, ref), items);
  }

  digest(ref: number, digest: Digest): void {
    const root = rootOf(this.#arena, ref);
    const element = new Element();
    const cursor = new ArrayCursor(this.#arena);
    const holes = addIntegers(this.arrays.length(root), -this.length(ref));
    let next: Integer = 0;
    cursor.begin(root, 0, uint64Max);
    while (cursor.next()) {
      const gap: Integer = addIntegers(cursor.index, -next);
      for (let i = 0; holes <= holesMax && i < gap; i++) digest.mix(hole, 0, hole.length);
      if (holes > holesMax) {
        const length = latin1Bytes(String(gap));
        digest.mix(length, 0, length.length);
      }
      cursor.read(element);
      digest.mix(element.bytes, element.start, element.end);
      next = addIntegers(cursor.index, 1);
    }
  }
}
