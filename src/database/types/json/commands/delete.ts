/** JSON.DEL and JSON.CLEAR. */
import type { Context } from '../../../engine/context.ts';
import { fail, wrongArity } from '../../../engine/reply-error.ts';
import { isNumeric } from '../comparison.ts';
import { type JsonEditor, textOf } from '../editor.ts';
import { editEach, Locations, rootLocation } from '../locations.ts';
import type { JsonNode } from '../node.ts';
import type { Matches } from '../selection.ts';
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
    removed = isRoot ? 1 : removeMatches(editor, selectAll(editor.root(), path));
    // As in Redis, a document that loses its last element or member is deleted.
    if (isRoot || (removed > 0 && editor.root().textBytes === 2)) ctx.db.delete(ref);
  }
  if (removed > 0) changed(ctx, 'json.del');
  ctx.reply.integer(removed);
}

function removeMatches(editor: JsonEditor, matches: Matches): number {
  const { only } = matches;
  if (only?.parent === undefined) return removeBelow(editor, new Locations(matches), rootLocation);
  if (only.isMember) editor.removeMember(only);
  else editor.removeElements(only.parent, [only.index, only.index + 1]);
  return 1;
}

/**
 * Removes the matches below `location` and returns how many were removed. A match inside another
 * match is not counted separately.
 */
function removeBelow(editor: JsonEditor, locations: Locations, location: number): number {
  let removed = 0;
  const indexes: number[] = [];
  for (const child of locations.children(location)) {
    const isMatch = locations.repeats(child) > 0;
    removed += isMatch ? 1 : removeBelow(editor, locations, child);
    if (!isMatch) continue;
    const key = locations.key(child);
    if (typeof key === 'number') indexes.push(key);
    else editor.removeMember(locations.find(editor, child));
  }
  if (indexes.length === 0) return removed;
  const ranges = indexes.sort((a, b) => a - b).flatMap((index) => [index, index + 1]);
  editor.removeElements(locations.find(editor, location), ranges);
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
