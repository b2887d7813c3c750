/**
 * Computes `radix-tree-nodes` for XINFO: the number of nodes that Redis's radix tree would need to
 * index the stream's listpacks by ID. Starling uses a different tree, but the number depends only
 * on the IDs.
 *
 * In a radix tree, each ID ends in a leaf, and there is a branch wherever IDs diverge. Each
 * sequence of bytes between a branch and the next branch or leaf adds one compressed node.
 */
import type { View } from '../../memory/view.ts';
import { Id, idBytes } from '../../structures/id.ts';
import { IdCursor } from '../../structures/id-tree.ts';

const id = new Id();

/** `root` is the root of an ID tree (structures/id-tree.ts). */
export function radixNodes(view: View, root: number): number {
  const cursor = new IdCursor(view);
  if (!cursor.first(root)) return 1;
  let before = new Uint8Array(idBytes);
  let next = new Uint8Array(idBytes);
  cursor.readId(id).writeBytes(before, 0);
  // Depths of the branches on the path to the current ID, deepest last.
  const branches: number[] = [];
  let nodes = 0;
  /**
   * Counts a branch or leaf at depth `at`. `depth` is the depth of its parent, or -1 if it has no
   * parent.
   */
  const hang = (at: number, depth: number): void => {
    nodes += at > depth + 1 ? 2 : 1;
  };
  while (cursor.next()) {
    cursor.readId(id).writeBytes(next, 0);
    let shared = 0;
    while (next[shared] === before[shared]) shared++;
    let at = idBytes;
    while (branches.length > 0 && branches[branches.length - 1] > shared) {
      const branch = branches.pop() as number;
      hang(at, branch);
      at = branch;
    }
    hang(at, shared);
    if (branches[branches.length - 1] !== shared) branches.push(shared);
    [before, next] = [next, before];
  }
  let at = idBytes;
  while (branches.length > 0) {
    const branch = branches.pop() as number;
    hang(at, branch);
    at = branch;
  }
  hang(at, -1);
  return nodes;
}
