/** Key lookup, argument parsing, limit checks and replies that the JSON commands share. */

import { parseIntegerLossy } from '../../../../common/base/number.ts';
import { eventClasses } from '../../../../storage/keyspace/events.ts';
import { exactExpiryOf, expires, typeOf } from '../../../../storage/values/value.ts';
import { access } from '../../../engine/acl/selector.ts';
import { requireRoom } from '../../../engine/allocation-guard.ts';
import type { Context } from '../../../engine/context.ts';
import { fail } from '../../../engine/reply-error.ts';
import { PayloadWriter } from '../../../persistence/rdb/payload.ts';
import { checkAccess } from '../../key-access.ts';
import { isNumeric } from '../comparison.ts';
import type { JsonEditor } from '../editor.ts';
import { compiledPathBytesPerByte, documentBytesMax, limitErrors } from '../limits.ts';
import type { JsonNode } from '../node.ts';
import type { ParsedText } from '../parser.ts';
import { compilePath, type JsonPath } from '../path.ts';
import type { Matches } from '../selection.ts';
import { selectAll } from '../selection.ts';
import type { JsonStore } from '../store.ts';
import { jsonTag } from '../tag.ts';
import { reusedBytes } from '../text-buffer.ts';

/** Redis's error messages. Some have no error code, and one has a grammatical mistake. */
export const jsonErrors = {
  wrongKeyType: 'Existing key has wrong Redis type',
  noKey: "ERR could not perform this operation on a key that doesn't exist",
  noPath: 'ERR Path does not exist',
  notArray: 'ERR Path does not exist or not an array',
  notObject: 'ERR Path does not exist or not an object',
  notString: 'ERR Path does not exist or not a string',
  notBoolean: 'ERR Path does not exist or not a bool',
  notNumber: 'ERR Path does not exist or does not contains a number',
  expectedArray: 'WRONGTYPE wrong type of path value - expected array',
  expectedObject: 'WRONGTYPE wrong type of path value - expected object',
  expectedString: 'WRONGTYPE wrong type of path value - expected string',
  notInteger: "Couldn't parse as integer",
} as const;

/**
 * A float array (JSON.SET ... FPHA) stores its numbers in a 16-bit or 32-bit format. Converting it
 * to an ordinary array is called widening, and makes its JSON text at most this many times as long.
 */
const wideningMax = 6;

export const legacyRoot: JsonPath = compilePath('.');
const root = compilePath('$');

/**
 * The values that a command's path matches in an existing document, and an editor to change them.
 */
export interface Targets {
  readonly editor: JsonEditor;
  readonly path: JsonPath;
  readonly matches: Matches;
}

export function storeOf(ctx: Context): JsonStore {
  return ctx.keyspace.values.store(jsonTag);
}

/**
 * Returns the root of the document whose key is argument `index`, or undefined if the key is
 * missing.
 */
export function readRoot(ctx: Context, index: number): JsonNode | undefined {
  checkAccess(ctx, index, access.read);
  const ref = checked(ctx, ctx.read(index));
  return ref === 0 ? undefined : storeOf(ctx).root(ref);
}

/**
 * Looks up a document for writing. Returns its record, or 0 if the key is missing. A path with a
 * filter also needs read access, because the reply shows whether the filter matched.
 */
export function writeRecord(ctx: Context, index: number, { steps }: JsonPath): number {
  checkAccess(ctx, index, steps.some(({ is }) => is === 'filter') ? access.all : access.write);
  return checked(ctx, ctx.write(index));
}

function checked(ctx: Context, ref: number): number {
  const isWrong = ref !== 0 && typeOf(ctx.keyspace.arena, ref) !== jsonTag;
  return isWrong ? fail(jsonErrors.wrongKeyType) : ref;
}

/** Finds the matches of `path` in the document at argument 1, which must exist. */
export function targetsOf(ctx: Context, path: JsonPath): Targets {
  const editor = storeOf(ctx).editor(writeRecord(ctx, 1, path) || fail(jsonErrors.noKey));
  return { editor, path, matches: selectAll(editor.root(), path) };
}

/** Like `targetsOf`, for a command whose reply contains stored values. */
export function shownTargetsOf(ctx: Context, path: JsonPath): Targets {
  checkAccess(ctx, 1, access.all);
  return targetsOf(ctx, path);
}

/**
 * Returns the path at argument `index`. If that argument is absent, returns `.`, the root in the
 * legacy path syntax (paths without a leading `$`).
 */
export function pathAt(ctx: Context, index: number): JsonPath {
  const { args } = ctx;
  if (index >= args.count) return legacyRoot;
  if (args.length(index) === 1 && args.bytes[args.start(index)] === 0x24) return root;
  const text = args.text(index);
  requirePathHeap(ctx, text.length);
  return compilePath(text);
}

/** Call it before compiling paths of this total length. A primary's commands are never refused. */
export function requirePathHeap({ engine, session }: Context, length: number): void {
  if (session.repeats || engine.heapUse.admits(length * compiledPathBytesPerByte)) return;
  fail(limitErrors.heap);
}

/** Parses argument `index` as JSON. The result is valid until the parser is used again. */
export function jsonAt(ctx: Context, index: number, errorPrefix = ''): ParsedText {
  const { args } = ctx;
  const text = { bytes: args.bytes, start: args.start(index), end: args.end(index) };
  return storeOf(ctx).parser.parse(text, errorPrefix);
}

/**
 * Parses argument `index` as an integer. If the argument is invalid, returns `fallback`, or throws
 * a reply error if no fallback was given.
 */
export function integerAt({ args }: Context, index: number, fallback?: number): number {
  const value = parseIntegerLossy(args.bytes, args.start(index), args.end(index));
  return Number.isNaN(value) ? (fallback ?? fail(jsonErrors.notInteger)) : value;
}

/**
 * Adding or setting an element can widen a float array. Returns an upper bound on the bytes that
 * the widening adds, not counting the new element.
 */
export function wideningBytes(container: JsonNode): number {
  return container.floatFormat === 0 ? 0 : wideningMax * container.textBytes;
}

export function checkGrowth(ctx: Context, editor: JsonEditor, bytes: number): void {
  if (editor.root().textBytes + bytes > documentBytesMax) fail(limitErrors.document);
  if (bytes > reusedBytes) requireRoom(ctx, 2 * bytes);
}

/**
 * Redis 8.8 stores an array of only integers or only floats in a packed encoding. In Redis,
 * JSON.CLEAR and JSON.MERGE fail if the path matches an element of such an array. This function
 * throws the same error, so that code that was tested on Starling also works on Redis. A command
 * that comes from a primary or an AOF is never refused, because it succeeded where it first ran.
 */
export function refusePackedElements(ctx: Context, matches: Matches): void {
  if (ctx.session.repeats) return;
  // Remembering the large arrays keeps the work linear.
  const checkedRefs = new Set<number>();
  let previous: JsonNode | undefined;
  matches.visit(({ isMember, kind, parent }) => {
    if (!isNumeric(kind) || isMember || parent === undefined) return;
    if (parent === previous || checkedRefs.has(parent.ref)) return;
    if (isPacked(parent)) fail('ERR bad object type');
    previous = parent;
    if (parent.isTree) checkedRefs.add(parent.ref);
  });
}

/** Given an array with a number in it, returns true if all of its elements are of one kind. */
export function isPacked(array: JsonNode): boolean {
  const first = array.first();
  let element = first;
  while (element !== undefined && element.kind === first?.kind) element = element.next();
  return element === undefined;
}

export function changed(ctx: Context, event: string, index = 1): void {
  ctx.changed(index, eventClasses.module, event);
}

/** Propagates the document whose key is argument `index`, instead of the command. */
export function propagateDocument(ctx: Context, index: number): void {
  if (!ctx.isFed) return;
  const { args, db, keyspace } = ctx;
  const ref = db.find(args.bytes, args.start(index), args.end(index));
  const writer = new PayloadWriter(keyspace);
  writer.write(ref);
  const payload = writer.bytes.subarray(0, writer.length);
  const atMs = expires(keyspace.arena, ref) ? `${exactExpiryOf(keyspace.arena, ref)}` : 0;
  ctx.propagateAs('RESTORE', args.slice(index), atMs, payload, 'REPLACE', 'ABSTTL');
}

export function replyMatches(
  ctx: Context,
  matches: Matches,
  write: (match: JsonNode) => void,
): void {
  ctx.reply.array(matches.length);
  matches.visit(write);
}

/** Replies with an array in which each missing result is null. */
export function replyEach<T>(
  { reply }: Context,
  results: readonly (T | undefined)[],
  write: (result: T) => void,
): void {
  reply.array(results.length);
  for (const result of results) {
    if (result === undefined) reply.nullBulk();
    else write(result);
  }
}

/**
 * For a JSONPath, replies with all results. For a legacy path, replies with the last result that is
 * not undefined.
 */
export function replyIntegers(
  ctx: Context,
  path: JsonPath,
  results: readonly (number | undefined)[],
  legacyError: string,
): void {
  if (path.isLegacy) ctx.reply.integer(lastResult(results) ?? fail(legacyError));
  else replyEach(ctx, results, (result) => ctx.reply.integer(result));
}

export function lastResult<T>(results: readonly (T | undefined)[]): T | undefined {
  return results.findLast((result) => result !== undefined);
}
