/**
 * Reads and writes IDs and 64-bit integers in the memory blocks of a stream. `ref` identifies the
 * block, and `word` is an offset into it, counted in 32-bit words.
 */
import { bigintOf, hiOfBigint, loOfBigint } from '../../../common/base/number.ts';
import type { Arena } from '../../memory/arena.ts';
import type { View } from '../../memory/view.ts';
import type { Id } from '../../structures/id.ts';

/** Reads the ID stored at `word` into `id`. */
export function idAt(view: View, ref: number, word: number, id: Id): Id {
  return id.set(
    view.i32(ref, word),
    view.i32(ref, word + 1),
    view.i32(ref, word + 2),
    view.i32(ref, word + 3),
  );
}

export function setIdAt(arena: Arena, ref: number, word: number, id: Id): void {
  arena.setI32(ref, word, id.high);
  arena.setI32(ref, word + 1, id.highLow);
  arena.setI32(ref, word + 2, id.low);
  arena.setI32(ref, word + 3, id.lowLow);
}

export function int64At(view: View, ref: number, word: number): bigint {
  return bigintOf(view.i32(ref, word), view.i32(ref, word + 1));
}

export function setInt64At(arena: Arena, ref: number, word: number, value: bigint): void {
  arena.setI32(ref, word, loOfBigint(value));
  arena.setI32(ref, word + 1, hiOfBigint(value));
}

/** Increments the 64-bit integer stored at `word`. */
export function incrementAt(arena: Arena, ref: number, word: number): void {
  const low = (arena.i32(ref, word) + 1) | 0;
  arena.setI32(ref, word, low);
  if (low === 0) arena.setI32(ref, word + 1, arena.i32(ref, word + 1) + 1);
}
