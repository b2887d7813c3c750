/** JSON.GET and JSON.MGET. */

import { typeOf } from '../../../../storage/values/value.ts';
import { access } from '../../../engine/acl/selector.ts';
import type { Context } from '../../../engine/context.ts';
import { fail, ReplyError, wrongArity } from '../../../engine/reply-error.ts';
import { checkAccess } from '../../key-access.ts';
import { Budget } from '../budget.ts';
import type { JsonNode } from '../node.ts';
import { compilePath, isLegacyPath, type JsonPath, quoted } from '../path.ts';
import { selectEach, selectFirst, visitMatches } from '../selection.ts';
import { type Spacing, spaced, writeNode } from '../serializer.ts';
import { jsonTag } from '../tag.ts';
import { chars } from '../text.ts';
import { reusedBytes, TextBuffer } from '../text-buffer.ts';
import { formatErrors, type ReplyFormat, replyFormat, replyFormatted } from './replies.ts';
import { jsonErrors, pathAt, readRoot, requirePathHeap, storeOf } from './support.ts';

interface GetOptions extends Spacing {
  readonly paths: string[];
  format: ReplyFormat;
}

/** The text of a reply, and the limits of its request. */
interface Output {
  readonly out: TextBuffer;
  readonly budget: Budget;
}

const output = new TextBuffer(reusedBytes);

export function get(ctx: Context): void {
  const { args, reply } = ctx;
  const isPlain = args.count === 2 || (args.count === 3 && !isOptionLike(ctx, 2));
  if (!isPlain) args.requireRoom();
  const options = isPlain ? undefined : getOptions(ctx);
  const root = readRoot(ctx, 1);
  if (root === undefined) {
    reply.nullBulk();
    return;
  }
  if (options !== undefined && options.format !== 'text') {
    replyExpanded(ctx, root, options);
    return;
  }
  const out = output.reset();
  const budget = new Budget();
  if (options !== undefined && options.paths.length > 1) {
    writePaths(root, options.paths, { out, budget });
  } else {
    const path = options === undefined ? pathAt(ctx, 2) : compilePath(options.paths[0]);
    if (!writeMatches(root, path, path.isLegacy, { out, budget })) fail(jsonErrors.noPath);
  }
  const isSpaced = options !== undefined && options.indent + options.newline + options.space !== '';
  const { bytes, end } = isSpaced ? spaced(out.take(), options, budget) : out.take();
  reply.bulk(bytes, 0, end);
}

/** Returns true if the argument might be an option. Every option name starts with a letter. */
function isOptionLike({ args }: Context, index: number): boolean {
  return (args.bytes[args.start(index)] | 0x20) >= 0x61;
}

function getOptions(ctx: Context): GetOptions {
  const { args, reply } = ctx;
  const options: GetOptions = { paths: [], format: 'text', indent: '', newline: '', space: '' };
  const valueAt = (i: number) => (i < args.count ? args.text(i) : fail(wrongArity('json.get')));
  for (let i = 2; i < args.count; i++) {
    if (args.is(i, 'indent')) options.indent = valueAt(++i);
    else if (args.is(i, 'newline')) options.newline = valueAt(++i);
    else if (args.is(i, 'space')) options.space = valueAt(++i);
    else if (args.is(i, 'format')) {
      if (reply.resp === 2 && options.paths.length === 0) fail(formatErrors.protocol);
      options.format = replyFormat(valueAt(++i), 'STRING');
      if (reply.resp === 2 && options.format !== 'text') fail(formatErrors.protocol);
    } else if (!args.is(i, 'noescape')) options.paths.push(args.text(i));
  }
  if (options.paths.length === 0) options.paths.push('.');
  requirePathHeap(ctx, args.end(args.count - 1) - args.start(2));
  return options;
}

/**
 * Writes the first match if `isFirst` is set, and otherwise an array of all matches. Returns false
 * if `isFirst` is set and nothing matches.
 */
function writeMatches(
  root: JsonNode,
  path: JsonPath,
  isFirst: boolean,
  { budget, out }: Output,
): boolean {
  if (isFirst) {
    const match = selectFirst(root, path, budget);
    if (match === undefined) return false;
    budget.spendReply(match.textBytes);
    writeNode(match, out);
    return true;
  }
  out.byte(chars.openArray);
  const start = out.length;
  visitMatches(root, path, budget, (match) => {
    budget.spendReply(match.textBytes + 1);
    if (out.length > start) out.byte(chars.comma);
    writeNode(match, out);
    return false;
  });
  out.byte(chars.closeArray);
  return true;
}

/**
 * Writes an object with a member for each path. If any path is a JSONPath rather than a legacy
 * path, every member's value is an array of matches.
 */
function writePaths(root: JsonNode, paths: readonly string[], to: Output): void {
  const { out } = to;
  const isLegacy = paths.every(isLegacyPath);
  for (const text of new Set(paths)) {
    const path = compilePath(text);
    const name = quoted(text);
    out.byte(out.length === 0 ? chars.openObject : chars.comma);
    out.append(name, 0, name.length);
    out.byte(chars.colon);
    if (!writeMatches(root, path, isLegacy, to)) fail(jsonErrors.noPath);
  }
  out.byte(chars.closeObject);
}

function replyExpanded({ reply }: Context, root: JsonNode, { format, paths }: GetOptions): void {
  const budget = new Budget();
  const groups = selectEach(root, paths.map(compilePath), budget);
  for (const matches of groups) matches.visit(({ textBytes }) => budget.spendReply(textBytes));
  reply.array(groups.length);
  for (const matches of groups) {
    reply.array(matches.length);
    matches.visit((match) => replyFormatted(reply, match, format));
  }
}

export function mget(ctx: Context): void {
  const { args, keyspace, reply } = ctx;
  const last = args.count - 1;
  let path: JsonPath | undefined;
  try {
    path = pathAt(ctx, last);
  } catch (error) {
    // Redis replies to an invalid path with nulls.
    if (!(error instanceof ReplyError)) throw error;
  }
  // Serialize all results before replying, because exceeding a limit turns the whole reply into an
  // error.
  const out = output.reset();
  const to = { out, budget: new Budget() };
  const ends: number[] = [];
  for (let i = 1; i < last; i++) {
    checkAccess(ctx, i, access.read);
    const ref = ctx.read(i);
    ctx.engine.tracking.alsoRead(args, i);
    if (path !== undefined && ref !== 0 && typeOf(keyspace.arena, ref) === jsonTag) {
      writeMatches(storeOf(ctx).root(ref), path, path.isLegacy, to);
    }
    ends.push(out.length);
  }
  const { bytes } = out.take();
  reply.array(ends.length);
  let start = 0;
  for (const end of ends) {
    if (end === start) reply.nullBulk();
    else reply.bulk(bytes, start, end);
    start = end;
  }
}
