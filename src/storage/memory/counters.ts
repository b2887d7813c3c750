/** Updates counts that are stored in blocks. */
import type { Arena } from './arena.ts';

/** Adds to a 32-bit word and returns the sum. It decodes the reference only once. */
export function addToWord(arena: Arena, ref: number, word: number, added: number): number {
  arena.willWrite(ref, word << 2, 4);
  const words = arena.words(ref);
  const at = (arena.base(ref) >>> 2) + word;
  words[at] += added;
  return words[at];
}
