/**
 * Defragments vector sets by moving their blocks of memory. `memory/relocator.ts` describes the
 * rules that this code must follow.
 */
import type { Locator, Relocator, Walk } from '../../../storage/memory/relocator.ts';
import { OrderedTrees } from '../../../storage/structures/ordered-tree-editor.ts';
import { relocateOrderedTree, relocateTable } from '../../../storage/structures/relocation.ts';
import { nodeWords, pageNodes } from '../../../storage/structures/vectors/layout.ts';
import { Nodes } from '../../../storage/structures/vectors/nodes.ts';
import { elementWords, vectorWords } from './layout.ts';

/**
 * Graph nodes are not moved if the set's `M` exceeds this limit, because updating the links to a
 * moved node takes O(M²) time.
 */
const degreeMax = 128;

export function* relocateVectorSet(mover: Relocator, root: Locator): Walk {
  const { arena } = mover;
  const trees = new OrderedTrees(arena);
  const order = mover.within(root, vectorWords.order);
  mover.moveAt(root(), vectorWords.projection);
  yield* relocateTable(mover, mover.within(root, vectorWords.elements), (old) => {
    const element = mover.copy(old);
    if (element !== old) {
      trees.replace(order(), 0, old, element);
      arena.setI32(arena.i32(element, elementWords.node), nodeWords.owner, element);
      arena.free(old);
    }
    mover.moveAt(element, elementWords.attribute);
    moveNode(mover, root(), element);
    return element;
  });
  yield* relocateOrderedTree(mover, order);
}

/**
 * Moves the graph node of an element. Also moves the page (an array of node references) that lists
 * the node.
 */
function moveNode(mover: Relocator, root: number, element: number): void {
  const { arena } = mover;
  const old = arena.i32(element, elementWords.node);
  const index = arena.i32(old, nodeWords.index);
  mover.moveAt(mover.moveAt(root, vectorWords.pages), Math.floor(index / pageNodes));
  const degree = arena.i32(root, vectorWords.degree);
  if (degree > degreeMax) return;
  const node = mover.moveAt(element, elementWords.node);
  if (node === old) return;
  new Nodes(arena).replace(root, old, node);
  mover.workLeft -= 2 * degree;
}
