/**
 * Moves the blocks of an array during defragmentation, one slice (a range of 4096 indexes) at a
 * time. `memory/relocator.ts` describes the rules that this code must follow.
 */
import type { Locator, Relocator, Walk } from '../../../storage/memory/relocator.ts';
import { relocateIdTree } from '../../../storage/structures/relocation.ts';
import { arrayWords, cellKinds, Slice } from './layout.ts';

export function* relocateArray(mover: Relocator, root: Locator): Walk {
  const { arena } = mover;
  const slice = new Slice();
  /** The next cell to process in the current slice. */
  let place = 0;
  const moveSlice = (holder: number, word: number): boolean => {
    if (mover.moveAt(holder, word) === 0) return true;
    slice.read(arena, holder, word);
    const { cells } = slice;
    for (const end = slice.isSparse ? slice.count : slice.capacity; place < end;) {
      const at = 2 * place++;
      if ((arena.i32(cells, at) & 0xff) === cellKinds.block) mover.moveAt(cells, at + 1);
      else mover.workLeft--;
      if (mover.isSpent && place < end) return false;
    }
    place = 0;
    return true;
  };
  const tree = mover.within(root, arrayWords.tree);
  while (tree() === 0 && !moveSlice(root(), arrayWords.slice)) yield;
  yield* relocateIdTree(mover, tree, moveSlice);
}
