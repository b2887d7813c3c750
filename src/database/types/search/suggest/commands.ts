/** FT.SUGADD, FT.SUGGET, FT.SUGDEL and FT.SUGLEN. */

import { eventClasses } from '../../../../storage/keyspace/events.ts';
import { encodings, rootOf } from '../../../../storage/values/value.ts';
import type { Args } from '../../../engine/args.ts';
import type { Context } from '../../../engine/context.ts';
import { fail } from '../../../engine/reply-error.ts';
import { refuse } from '../errors.ts';
import { type CompletionRequest, complete } from './completion.ts';
import {
  characterCount,
  payloadBytesMax,
  payloadOf,
  suggestionBytesMax,
  suggestionOf,
  textOf,
} from './entry.ts';
import { suggestionTag } from './tag.ts';

const fuzzyCharactersMax = 100;
/** TRIM drops completions whose score is below the best score divided by this factor. */
const trimFactor = 10;

export const suggestionHandlers = {
  'ft.sugadd': sugadd,
  'ft.sugdel': sugdel,
  'ft.sugget': sugget,
  'ft.suglen': suglen,
};

/** FT.SUGADD key string score [INCR] [PAYLOAD payload] */
function sugadd(ctx: Context): void {
  const { args, db, keyspace, reply } = ctx;
  let increments = false;
  let payload = '';
  for (let at = 4; at < args.count; at++) {
    if (args.is(at, 'incr')) increments = true;
    else if (!args.is(at, 'payload'))
      refuse('ARG_UNRECOGNIZED', `Unknown argument \`${args.shown(at, 128)}\``);
    else if (++at < args.count) payload = limited(args, at, payloadBytesMax);
    else fail('Invalid payload: Expected an argument, but none provided');
  }
  const text = limited(args, 2, suggestionBytesMax);
  let score = Math.fround(args.double(3, 'ERR invalid score'));
  const store = keyspace.values.store(suggestionTag);
  let ref = ctx.writeType(1, suggestionTag);
  if (text !== '') {
    const root = ref === 0 ? store.create() : rootOf(keyspace.arena, ref);
    const record = store.find(root, text);
    if (record !== 0) {
      const old = suggestionOf(keyspace.arena, record);
      if (increments) score += old.score;
      if (Number.isNaN(score)) fail('ERR invalid score');
      payload ||= old.payload;
    }
    store.set(root, { text, score, payload });
    const [start, end] = [args.start(1), args.end(1)];
    ref ||= db.addCollection(args.bytes, start, end, suggestionTag, encodings.registered, root);
  }
  reply.integer(ref === 0 ? 0 : store.length(ref));
  if (text !== '') ctx.changed(1, eventClasses.module, 'ft.sugadd');
}

function limited(args: Args, at: number, bytesMax: number): string {
  if (args.length(at) > bytesMax) fail(`ERR argument is longer than ${bytesMax} bytes`);
  return args.longText(at);
}

/** FT.SUGDEL key string */
function sugdel(ctx: Context): void {
  const { args, db, keyspace, reply } = ctx;
  const store = keyspace.values.store(suggestionTag);
  const ref = ctx.writeType(1, suggestionTag);
  const root = ref === 0 ? 0 : rootOf(keyspace.arena, ref);
  const record = root === 0 ? 0 : store.find(root, args.text(2));
  if (record !== 0) {
    store.delete(root, record);
    const isEmpty = store.length(ref) === 0;
    if (isEmpty) db.delete(ref);
    ctx.changed(1, eventClasses.module, 'ft.sugdel');
    if (isEmpty) ctx.notify(1, eventClasses.generic, 'del');
  }
  reply.integer(record === 0 ? 0 : 1);
}

/** FT.SUGLEN key */
function suglen(ctx: Context): void {
  const ref = ctx.readType(1, suggestionTag);
  ctx.reply.integer(ref === 0 ? 0 : ctx.keyspace.values.store(suggestionTag).length(ref));
}

/** FT.SUGGET key prefix [FUZZY] [WITHSCORES] [WITHPAYLOADS] [MAX count] [TRIM] */
function sugget(ctx: Context): void {
  const { args, keyspace, reply } = ctx;
  const { arena } = keyspace;
  const flags = new Set<string>();
  const request = completionRequest(args, flags);
  const ref = ctx.readType(1, suggestionTag);
  const found = ref === 0 ? [] : complete(arena, rootOf(arena, ref), request);
  const kept = found.filter(
    ({ score }, i) => i === 0 || !flags.has('trim') || score >= found[0].score / trimFactor,
  );
  const [withScores, withPayloads] = [flags.has('withscores'), flags.has('withpayloads')];
  reply.array(kept.length * (1 + Number(withScores) + Number(withPayloads)));
  for (const { record, score } of kept) {
    reply.bulkText(textOf(arena, record));
    if (withScores) reply.double(score);
    if (!withPayloads) continue;
    const payload = payloadOf(arena, record);
    if (payload === '') reply.nullBulk();
    else reply.bulkText(payload);
  }
}

function completionRequest(args: Args, flags: Set<string>): CompletionRequest {
  let max = 5;
  for (let at = 3; at < args.count; at++) {
    const option = args.word(at);
    if (option === 'max') {
      if (++at === args.count) refuse('PARSE_ARGS', 'MAX: Expected an argument, but none provided');
      max = args.integer(at, 'MAX: Could not convert argument to expected type');
      if (max < 1) refuse('PARSE_ARGS', 'MAX: Value is outside acceptable bounds');
    } else if (['fuzzy', 'trim', 'withpayloads', 'withscores'].includes(option)) flags.add(option);
    else refuse('PARSE_ARGS', `Unrecognized argument: ${args.shown(at, 128)}`);
  }
  const prefix = args.text(2);
  const isFuzzy = flags.has('fuzzy');
  if (
    prefix.length > suggestionBytesMax ||
    (isFuzzy && characterCount(prefix) > fuzzyCharactersMax)
  ) {
    refuse('SUGGEST_QUERY_TOO_LONG', 'Invalid query length');
  }
  return { prefix, isFuzzy, max };
}
