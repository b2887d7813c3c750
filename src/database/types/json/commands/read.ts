/**
 * Read-only JSON commands that report on the values at a path, such as JSON.TYPE and JSON.ARRLEN.
 */
import type { Context } from '../../../engine/context.ts';
import { fail, wrongArity } from '../../../engine/reply-error.ts';
import { Budget } from '../budget.ts';
import { areEqual } from '../comparison.ts';
import { bytesOfValue } from '../leaves.ts';
import { type JsonKind, JsonNode } from '../node.ts';
import { selectAll, selectFirst } from '../selection.ts';
import { replyBytes, replyResp } from './replies.ts';
import {
  integerAt,
  jsonAt,
  jsonErrors,
  pathAt,
  readRoot,
  replyMatches,
  storeOf,
} from './support.ts';

/**
 * The errors that a command replies with if the key is missing, the path matches nothing, or the
 * value is of the wrong kind. `undefined` means a null reply instead of an error. The `legacy`
 * fields apply to legacy paths, which do not start with `$`.
 */
interface Query {
  /** The kind of value that the command applies to. Undefined if it applies to every kind. */
  readonly kind?: JsonKind;
  /** True if the command reads the contents of each match, which counts as part of the reply. */
  readonly scans?: true;
  readonly noKey: string | undefined;
  readonly legacyNoKey?: string;
  readonly legacyNoMatch: string | undefined;
  readonly legacyWrongKind?: string;
}

const { expectedArray, expectedObject, expectedString, noKey, noPath, notArray, notObject } =
  jsonErrors;

const queries = {
  arrindex: {
    kind: 'array',
    scans: true,
    noKey: noPath,
    legacyNoKey: noPath,
    legacyNoMatch: noPath,
    legacyWrongKind: expectedArray,
  },
  arrlen: { kind: 'array', noKey, legacyNoMatch: noPath, legacyWrongKind: notArray },
  objkeys: {
    kind: 'object',
    scans: true,
    noKey,
    legacyNoMatch: undefined,
    legacyWrongKind: notObject,
  },
  objlen: {
    kind: 'object',
    noKey: notObject,
    legacyNoMatch: undefined,
    legacyWrongKind: expectedObject,
  },
  resp: { scans: true, noKey: undefined, legacyNoMatch: noPath },
  strlen: {
    kind: 'string',
    scans: true,
    noKey,
    legacyNoMatch: noPath,
    legacyWrongKind: expectedString,
  },
} as const satisfies Record<string, Query>;

function answer(ctx: Context, query: Query, write: (match: JsonNode) => void): void {
  const path = pathAt(ctx, 2);
  const root = readRoot(ctx, 1);
  const refuse = (error?: string) => (error === undefined ? ctx.reply.nullBulk() : fail(error));
  const applies = (match: JsonNode) => query.kind === undefined || match.kind === query.kind;
  if (root === undefined) {
    refuse(path.isLegacy ? query.legacyNoKey : query.noKey);
  } else if (path.isLegacy) {
    const match = selectFirst(root, path);
    if (match === undefined) refuse(query.legacyNoMatch);
    else if (applies(match)) write(match);
    else refuse(query.legacyWrongKind);
  } else {
    const budget = new Budget();
    const matches = selectAll(root, path, budget);
    if (query.scans) matches.visit((one) => budget.spendReply(applies(one) ? one.textBytes : 0));
    replyMatches(ctx, matches, (one) => (applies(one) ? write(one) : ctx.reply.nullBulk()));
  }
}

export function arrlen(ctx: Context): void {
  answer(ctx, queries.arrlen, (array) => ctx.reply.integer(array.count()));
}

export function objlen(ctx: Context): void {
  answer(ctx, queries.objlen, (object) => ctx.reply.integer(object.count()));
}

export function strlen(ctx: Context): void {
  answer(ctx, queries.strlen, (string) => ctx.reply.integer(string.string().length));
}

export function resp(ctx: Context): void {
  answer(ctx, queries.resp, (match) => replyResp(ctx.reply, match));
}

export function objkeys(ctx: Context): void {
  answer(ctx, queries.objkeys, (object) => {
    ctx.reply.array(object.count());
    for (let member = object.first(); member !== undefined; member = member.next()) {
      replyBytes(ctx.reply, member.name());
    }
  });
}

export function arrindex(ctx: Context): void {
  const { count } = ctx.args;
  const start = count > 4 ? integerAt(ctx, 4) : 0;
  const stop = count > 5 ? integerAt(ctx, 5) : 0;
  if (count > 6) fail(wrongArity('json.arrindex'));
  const wanted = JsonNode.ofText(storeOf(ctx).host, jsonAt(ctx, 3, 'ERR '));
  answer(ctx, queries.arrindex, (array) => {
    const length = array.count();
    // A `start` past the end is clamped to the last element. A `stop` of 0 means the array's end.
    const first = Math.max(0, start < 0 ? start + length : Math.min(start, length - 1));
    const end = stop > 0 ? stop : stop + length;
    let element = array.element(first);
    while (element !== undefined && element.index < end && !areEqual(element, wanted)) {
      element = element.next();
    }
    ctx.reply.integer(element !== undefined && element.index < end ? element.index : -1);
  });
}

export function type(ctx: Context): void {
  const { reply } = ctx;
  const path = pathAt(ctx, 2);
  const root = readRoot(ctx, 1);
  const matches = root === undefined || path.isLegacy ? undefined : selectAll(root, path);
  const first = root !== undefined && path.isLegacy ? selectFirst(root, path) : undefined;
  if (reply.resp === 3) reply.array(1);
  if (matches !== undefined) replyMatches(ctx, matches, (match) => reply.bulkText(match.kind));
  else if (first !== undefined) reply.bulkText(first.kind);
  else reply.nullBulk();
}

export function debug(ctx: Context): void {
  const { args, keyspace, reply } = ctx;
  if (args.is(1, 'help')) {
    reply.array(2);
    reply.bulkText('MEMORY <key> [path] - reports memory usage');
    reply.bulkText('HELP                - this message');
    return;
  }
  if (!args.is(1, 'memory')) fail('ERR unknown subcommand - try `JSON.DEBUG HELP`');
  if (args.count < 3) fail(wrongArity('json.debug'));
  const path = pathAt(ctx, 3);
  const root = readRoot(ctx, 2);
  const write = ({ ref, textBytes }: JsonNode) =>
    reply.integer(ref === 0 ? textBytes : bytesOfValue(keyspace.arena, ref));
  if (root === undefined && path.isLegacy) reply.integer(0);
  else if (root === undefined) reply.array(0);
  else if (!path.isLegacy) replyMatches(ctx, selectAll(root, path), write);
  else write(selectFirst(root, path) ?? fail(noPath));
}
