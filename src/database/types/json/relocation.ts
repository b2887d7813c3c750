/**
 * Moves the blocks of a JSON document during defragmentation. `memory/relocator.ts` describes the
 * rules that this code must follow.
 */
import type { Locator, Relocator, Walk } from '../../../storage/memory/relocator.ts';
import { isTree, linkBytes, linkedBlock, linkTo, nextLink, textAt, treeWords } from './layout.ts';

/**
 * Where to resume in a tree (a large array or object, divided into leaf blocks). A `Progress` holds
 * the position of a leaf, an offset in that leaf, and the progress in the nested tree that is being
 * visited.
 */
interface Progress {
  position: number;
  offset: number;
  inner: Progress | undefined;
}

export function* relocateDocument(mover: Relocator, root: Locator): Walk {
  const progress: Progress = { position: 0, offset: 0, inner: undefined };
  for (let ref = root(); ref !== 0 && !resume(mover, ref, progress); ref = root()) yield;
}

/** Moves the blocks that a value owns. Returns false if the budget ran out first. */
function resume(mover: Relocator, ref: number, progress: Progress): boolean {
  const { arena } = mover;
  if (!isTree(arena, ref)) return true;
  const directory = mover.moveAt(ref, treeWords.directory);
  mover.moveAt(ref, treeWords.index);
  while (progress.position < arena.i32(ref, treeWords.leaves)) {
    const leaf = mover.moveAt(directory, 2 * progress.position);
    for (let at = nextLink(arena, leaf, progress.offset); at >= 0;) {
      const old = linkedBlock(arena, leaf, at);
      const moved = mover.move(old);
      if (moved !== old) arena.copyIn(leaf, textAt + at, linkTo(moved), 0, linkBytes);
      progress.inner ??= { position: 0, offset: 0, inner: undefined };
      if (!resume(mover, moved, progress.inner)) return false;
      progress.inner = undefined;
      progress.offset = at + linkBytes;
      if (mover.isSpent) return false;
      at = nextLink(arena, leaf, progress.offset);
    }
    progress.position++;
    progress.offset = 0;
    if (mover.isSpent) return false;
  }
  return true;
}
