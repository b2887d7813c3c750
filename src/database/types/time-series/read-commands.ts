/** The commands that read one series. */
import { asciiUpper } from '../../../common/base/ascii.ts';
import type { ReplyWriter } from '../../../common/resp/reply-writer.ts';
import { rootOf } from '../../../storage/values/value.ts';
import type { Context } from '../../engine/context.ts';
import {
  type QueryContext,
  refuse,
  refuseArity,
  seriesToRead,
  storeOf,
} from './command-support.ts';
import { linksToRead } from './compaction.ts';
import { chunkAt, chunkWords, rootWords, textAt } from './layout.ts';
import { queryRange } from './range.ts';
import { parseRange } from './range-arguments.ts';
import { replyEntries, replyLabels, replySample, replySamples, replyTime } from './replies.ts';
import { ResultBudget } from './result-budget.ts';
import { aggregatorOf, destinationName, gridOf } from './rules.ts';
import type { Sample } from './samples.ts';
import { settingsOf } from './settings.ts';
import { type Time, timeAt } from './time.ts';

const infoFields = 14;

/** TS.RANGE and TS.REVRANGE key from to [options] */
export function range(ctx: Context, isReverse: boolean): void {
  const root = rootOf(ctx.keyspace.arena, seriesToRead(ctx, 1));
  const query = parseRange(ctx, { at: 2, end: ctx.args.count, isReverse });
  replySamples(ctx.reply, queryRange(ctx, root, { query, budget: new ResultBudget() }));
}

/** TS.GET key [LATEST] */
export function get(ctx: Context): void {
  const { args } = ctx;
  if (args.count > 3) refuseArity(ctx);
  const root = rootOf(ctx.keyspace.arena, seriesToRead(ctx, 1));
  if (args.count === 3 && !args.is(2, 'latest')) refuse('wrong 3rd argument');
  replySample(ctx.reply, lastSample(ctx, root, args.count === 3));
}

export function lastSample(
  ctx: QueryContext,
  root: number,
  includesLatest: boolean,
): Sample | undefined {
  const { compactor, series } = storeOf(ctx);
  return (includesLatest ? compactor.latest(ctx, root) : undefined) ?? series.last(root);
}

/** TS.INFO key [DEBUG] */
export function info(ctx: Context): void {
  const { args, keyspace, reply } = ctx;
  const { arena } = keyspace;
  if (args.count > 3) refuseArity(ctx);
  const ref = seriesToRead(ctx, 1);
  const root = rootOf(arena, ref);
  const isDebug = args.count === 3 && args.is(2, 'debug');
  const store = storeOf(ctx);
  const { series } = store;
  const settings = settingsOf(arena, root);
  const { count, firstTime } = series.visible(root);
  reply.map(isDebug ? infoFields + 2 : infoFields);
  replyNumbers(reply, {
    totalSamples: count,
    memoryUsage: store.bytesUsed(ref, 0),
    firstTimestamp: firstTime,
    lastTimestamp: series.lastTime(root),
    retentionTime: settings.retention,
    chunkCount: Math.max(1, series.chunkCount(root)),
    chunkSize: settings.chunkBytes,
  });
  reply.simple('chunkType');
  reply.simple(settings.isCompressed ? 'compressed' : 'uncompressed');
  reply.simple('duplicatePolicy');
  if (settings.policy === undefined) reply.nullBulk();
  else reply.simple(settings.policy);
  reply.simple('labels');
  replyLabels(reply, settings.labels);
  replyLinks(ctx, root);
  replyNumbers(reply, { ignoreMaxTimeDiff: settings.ignoredTime });
  reply.simple('ignoreMaxValDiff');
  reply.double(settings.ignoredValue);
  if (!isDebug) return;
  reply.simple('keySelfName');
  reply.bulk(args.bytes, args.start(1), args.end(1));
  reply.simple('Chunks');
  replyChunks(ctx, root);
}

function replyNumbers(reply: ReplyWriter, fields: Readonly<Record<string, Time>>): void {
  for (const [name, value] of Object.entries(fields)) {
    reply.simple(name);
    replyTime(reply, value);
  }
}

function replyLinks(ctx: Context, root: number): void {
  const { reply } = ctx;
  const { arena } = ctx.keyspace;
  const links = linksToRead(ctx);
  reply.simple('sourceKey');
  if (links.incomingRule(root) === 0) reply.nullBulk();
  else reply.bulkText(textAt(arena, root, rootWords.source)!);
  const rules = links.rules(root);
  reply.simple('rules');
  replyEntries(reply, rules.length);
  for (const rule of rules) {
    const { alignment, duration } = gridOf(arena, rule);
    if (reply.resp === 2) reply.array(4);
    reply.bulkText(destinationName(arena, rule));
    if (reply.resp === 3) reply.array(3);
    replyTime(reply, duration);
    reply.simple(asciiUpper(aggregatorOf(arena, rule)));
    replyTime(reply, alignment);
  }
}

/**
 * Writes the list of chunks for TS.INFO DEBUG. An empty series has no chunks, but the reply lists
 * one empty chunk, to match Redis.
 */
function replyChunks({ keyspace: { arena }, reply }: Context, root: number): void {
  const chunks = arena.i32(root, rootWords.chunks);
  reply.array(Math.max(1, chunks));
  for (let i = 0; i < Math.max(1, chunks); i++) {
    const chunk = chunks === 0 ? 0 : chunkAt(arena, root, i);
    const samples = chunk === 0 ? 0 : arena.i32(chunk, chunkWords.count);
    const size =
      chunk === 0 ? arena.i32(root, rootWords.chunkBytes) : arena.i32(chunk, chunkWords.size);
    reply.map(5);
    replyNumbers(reply, {
      startTimestamp: chunk === 0 ? -1 : timeAt(arena, chunk, chunkWords.firstTime),
      endTimestamp: chunk === 0 ? -1 : timeAt(arena, chunk, chunkWords.lastTime),
      samples,
      size,
    });
    reply.simple('bytesPerSample');
    reply.double(samples === 0 ? 0 : Math.fround(size / samples));
  }
}
