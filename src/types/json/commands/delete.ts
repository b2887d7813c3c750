/** JSON.DEL and JSON.CLEAR. */
import type { Context } from '../../../engine/context.ts';
import { fail, wrongArity } from '../../../engine/reply-error.ts';
import { isNumeric } from '../comparison.ts';
import { type JsonEditor, textOf } from '../editor.ts';
import { editEach, Location, locate } from '../locations.ts';
import type { JsonNode } from '../node.ts';
import { selectAll } from '../selection.ts';
import {
  changed,
  pathAt,
  refusePackedElements,
  storeOf,
  targetsOf,
  writeRecord,
} from './support.ts';

const emptyArray = textOf('[]');
const emptyObject = textOf('{}');
const zero = textOf('0');

export function del(ctx: Context): void {
  const path = pathAt(ctx, 2);
  const ref = writeRecord(ctx, 1, path);
  let removed = 0;
  if (ref !== 0) {
    const editor = storeOf(ctx).editor(ref);
    const isRoot = path.steps.length === 0;
    const root = new Location();
    const matches = new Set(locate(selectAll(editor.root(), path), root));
    removed = isRoot ? 1 : removeBelow(editor, root, matches);
    // As in Redis, a document that loses its last element or member is deleted.
    if (isRoot || (removed > 0 && editor.root().textBytes === 2)) ctx.db.delete(ref);
  }
  if (removed > 0) changed(ctx, 'json.del');
  ctx.reply.integer(removed);
}

/**
 * Removes the matches below `location` and returns how many were removed. A match inside another
 * match is not counted separately.
 */
function removeBelow(editor: JsonEditor, location: Location, matches: Set<Location>): number {
  let removed = 0;
  const indexes: number[] = [];
  for (const child of location.children?.values() ?? []) {
    removed += matches.has(child) ? 1 : removeBelow(editor, child, matches);
    if (!matches.has(child)) continue;
    if (typeof child.key === 'number') indexes.push(child.key);
    else editor.removeMember(child.find(editor)!);
  }
  if (indexes.length === 0) return removed;
  const ranges = indexes.sort((a, b) => a - b).flatMap((index) => [index, index + 1]);
  editor.removeElements(location.find(editor)!, ranges);
  return removed;
}

export function clear(ctx: Context): void {
  if (ctx.args.count > 3) fail(wrongArity('json.clear'));
  const { editor, matches } = targetsOf(ctx, pathAt(ctx, 2));
  refusePackedElements(ctx, matches);
  let cleared = 0;
  editEach(editor, matches, isClearable, (node) => {
    const { kind } = node;
    editor.replace(node, kind === 'array' ? emptyArray : kind === 'object' ? emptyObject : zero);
    cleared++;
  });
  if (cleared > 0) changed(ctx, 'json.clear');
  ctx.reply.integer(cleared);
}

function isClearable(node: JsonNode): boolean {
  const { kind } = node;
  if (isNumeric(kind)) return node.number() !== 0;
  return (kind === 'array' || kind === 'object') && node.textBytes > 2;
}
