/** The commands that add and remove the elements of arrays. */
import { systemMemory } from '../../../../common/base/system-memory.ts';
import type { Context } from '../../../engine/context.ts';
import { fail, replyErrors, wrongArity } from '../../../engine/reply-error.ts';
import { sizeOf } from '../editor.ts';
import { reportedMatch } from '../legacy-order.ts';
import { depthMax, limitErrors } from '../limits.ts';
import { editEach } from '../locations.ts';
import { JsonNode } from '../node.ts';
import { writeNode } from '../serializer.ts';
import { chars } from '../text.ts';
import { reusedBytes, TextBuffer } from '../text-buffer.ts';
import { createsPaths, planCreation } from './missing-paths.ts';
import { formatErrors, type ReplyFormat, replyFormat, replyFormatted } from './replies.ts';
import {
  changed,
  checkGrowth,
  integerAt,
  jsonAt,
  jsonErrors,
  lastResult,
  pathAt,
  replyEach,
  replyIntegers,
  shownTargetsOf,
  storeOf,
  targetsOf,
  wideningBytes,
} from './support.ts';

const elements = new TextBuffer(reusedBytes);

function isArray(node: JsonNode): boolean {
  return node.kind === 'array';
}

export function arrappend(ctx: Context): void {
  insert(ctx, undefined, 'json.arrappend');
}

export function arrinsert(ctx: Context): void {
  insert(ctx, integerAt(ctx, 3), 'json.arrinsert');
}

/** Inserts the remaining arguments at `index`, or at the end if `index` is undefined. */
function insert(ctx: Context, index: number | undefined, event: string): void {
  const first = index === undefined ? 3 : 4;
  const count = ctx.args.count - first;
  if (count === 0) fail(wrongArity('json.arrappend'));
  const out = elements.reset();
  let depth = 0;
  for (let i = first; i < ctx.args.count; i++) {
    const value = jsonAt(ctx, i);
    depth = Math.max(depth, value.depth);
    out.text(value);
    out.byte(chars.comma);
  }
  const { bytes, end } = out.take();
  const list = { bytes, start: 0, end, marks: 0, count };
  const { editor, matches, path } = targetsOf(ctx, pathAt(ctx, 2));
  const newArray = () => {
    const array = new TextBuffer();
    array.byte(chars.openArray);
    array.append(bytes, 0, end - 1);
    array.byte(chars.closeArray);
    return { ...array.take(), depth: depth + 1 };
  };
  const creates = (index ?? 0) === 0 && createsPaths(ctx);
  const creation = creates ? planCreation(ctx, { editor, path }, newArray) : undefined;
  let growth = creation?.growth ?? 0;
  matches.visit((array) => {
    if (!isArray(array)) return;
    if (index !== undefined && Math.abs(index) > array.count()) fail('ERR index out of bounds');
    if (array.depth + 1 + depth > depthMax) fail(limitErrors.depth);
    growth += sizeOf(list) + wideningBytes(array);
  });
  checkGrowth(ctx, editor, growth);
  const reported = path.isLegacy && index !== undefined ? reportedMatch(matches) : undefined;
  const add = (array: JsonNode): number => {
    const length = array.count();
    editor.insert(array, index === undefined ? length : index < 0 ? index + length : index, list);
    return length + count;
  };
  const lengths = editEach(editor, matches, isArray, add, creation?.create);
  creation?.propagate();
  if (growth > 0) changed(ctx, event);
  replyIntegers(
    ctx,
    path,
    reported === undefined ? (creation?.results(lengths, count) ?? lengths) : [lengths[reported]],
    jsonErrors.notArray,
  );
}

export function arrpop(ctx: Context): void {
  const { args, reply } = ctx;
  const hasFormat = args.count > 3 && args.is(2, 'format');
  const format: ReplyFormat = hasFormat ? replyFormat(args.text(3), 'STRINGS') : 'text';
  if (hasFormat && reply.resp === 2) fail(formatErrors.protocol);
  const pathIndex = hasFormat ? 4 : 2;
  const path = pathAt(ctx, pathIndex);
  const index = args.count > pathIndex + 1 ? integerAt(ctx, pathIndex + 1, -1) : -1;
  if (path.isLegacy && format !== 'text')
    fail('Legacy paths are supported only with FORMAT STRINGS');
  const { editor, matches } = shownTargetsOf(ctx, path);
  const reported = path.isLegacy
    ? (reportedMatch(matches) ?? fail(jsonErrors.notArray))
    : undefined;
  const poppedAt = (length: number) =>
    index < 0 ? Math.max(0, index + length) : Math.min(index, length - 1);
  if (systemMemory.isLimited) {
    // The popped values are copied twice on their way into the reply.
    let bytes = 0;
    matches.visit((match) => {
      const length = isArray(match) ? match.count() : 0;
      if (length > 0) bytes += match.element(poppedAt(length))!.textBytes;
    });
    if (!systemMemory.obtains(3 * bytes)) fail(replyErrors.noMemory);
  }
  // The popped values follow each other in `out`. Value i is at [bounds[i], bounds[i + 1]).
  const out = new TextBuffer();
  const bounds = [0];
  const popped = editEach(editor, matches, isArray, (array) => {
    const length = array.count();
    if (length === 0) return undefined;
    const at = poppedAt(length);
    writeNode(array.element(at)!, out);
    editor.removeElements(array, [at, at + 1]);
    return bounds.push(out.length) - 2;
  });
  const write = (i: number): void => {
    const text = { bytes: out.bytes, start: bounds[i], end: bounds[i + 1], marks: 0 };
    replyFormatted(reply, JsonNode.ofText(storeOf(ctx).host, text), format);
  };
  if (lastResult(popped) !== undefined) changed(ctx, 'json.arrpop');
  if (reported === undefined) replyEach(ctx, popped, write);
  else if (popped[reported] === undefined) reply.nullBulk();
  else write(popped[reported]);
}

export function arrtrim(ctx: Context): void {
  const start = integerAt(ctx, 3);
  const stop = integerAt(ctx, 4);
  const { editor, matches, path } = targetsOf(ctx, pathAt(ctx, 2));
  const reported = path.isLegacy ? reportedMatch(matches) : undefined;
  const lengths = editEach(editor, matches, isArray, (array) => {
    const length = array.count();
    const from = start < 0 ? Math.max(0, start + length) : Math.min(start, length);
    // Unlike in LTRIM, a negative `stop` that points before the array is clamped to index 0.
    const last = stop < 0 ? Math.max(0, stop + length) : stop;
    const to = Math.max(from, Math.min(last + 1, length));
    editor.removeElements(array, [
      ...(from > 0 ? [0, from] : []),
      ...(to < length ? [to, length] : []),
    ]);
    return to - from;
  });
  if (lastResult(lengths) !== undefined) changed(ctx, 'json.arrtrim');
  replyIntegers(
    ctx,
    path,
    reported === undefined ? lengths : [lengths[reported]],
    jsonErrors.notArray,
  );
}
