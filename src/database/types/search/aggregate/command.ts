/** FT.AGGREGATE and FT.CURSOR on one server. */
import type { Context } from '../../../engine/context.ts';
import { fail } from '../../../engine/reply-error.ts';
import { openIndex } from '../catalog/access.ts';
import { refuse } from '../errors.ts';
import { checkExpansion, checkFormat } from '../execute/expanded.ts';
import { type ProfileRequest, profileOf } from '../execute/profile.ts';
import { replyProfiled } from '../execute/profile-reply.ts';
import { Query } from '../execute/query.ts';
import type { QueryContext } from '../execute/query-context.ts';
import type { IndexReader } from '../index/reader.ts';
import { integerAt, keywordAt } from '../query/arguments.ts';
import { shown } from '../query/token-stream.ts';
import { searchSettings } from '../settings.ts';
import { Budget } from './budget.ts';
import { ColumnLoader } from './columns.ts';
import { type Cursor, cursorsOf, permissionsOf } from './cursors.ts';
import { BufferedPages, StreamedPages } from './pages.ts';
import type { StageCounts } from './pipeline.ts';
import type { Plan } from './plan.ts';
import { type ReplyOptions, replyResult } from './reply.ts';
import { type AggregateRequest, enableProfile, parseAggregate } from './request.ts';
import { collect, type Result } from './result.ts';
import { emitMatches, planAggregate } from './source.ts';

export const aggregateHandlers = { 'ft.aggregate': aggregate, 'ft.cursor': cursorCommand };

export interface Prepared {
  readonly index: IndexReader;
  readonly request: AggregateRequest;
  readonly query: Query;
  readonly plan: Plan;
  readonly replyOptions: ReplyOptions;
}

/** FT.AGGREGATE index query [option ...] [step ...] */
export function aggregate(ctx: Context, profiling?: ProfileRequest): void {
  const index = openIndex(ctx, ctx.args.text(1));
  if (index === undefined) return;
  const prepared = prepare(ctx, index, requestOf(ctx, profiling));
  const { plan, replyOptions, query, request } = prepared;
  if (request.cursor === undefined) {
    const result = execute(ctx, prepared);
    const profile = profiling && { ...profiling, shards: [profileOf(ctx, query, result.stages)] };
    replyProfiled(ctx.reply, profile, () => replyResult(ctx.reply, result, replyOptions));
    return;
  }
  const pages = StreamedPages.canRun(request, plan, query)
    ? new StreamedPages(ctx, prepared)
    : new BufferedPages(execute(ctx, prepared), index, plan.keySlot);
  const content = { ...request.cursor, index, pages, replyOptions };
  replyPage(ctx, cursorsOf(ctx.keyspace).open(ctx, content));
}

export function requestOf(ctx: Context, profiling?: ProfileRequest): AggregateRequest {
  const request = parseAggregate(ctx.args, profiling?.queryAt ?? 2, searchSettings(ctx));
  checkFormat(ctx, request.options);
  if (profiling !== undefined) enableProfile(request);
  return request;
}

export function prepare(
  ctx: QueryContext,
  index: IndexReader,
  request: AggregateRequest,
): Prepared {
  const { hasContent, options, withScores } = request;
  checkExpansion(index.definition, options);
  const query = new Query(ctx, index, request);
  const plan = planAggregate(index.definition, request, query.yields);
  const replyOptions = { plan, format: options.format, hasContent, withScores };
  return { index, request, query, plan, replyOptions };
}

function execute(ctx: Context, prepared: Prepared): Result & { stages: StageCounts[] } {
  const { index, plan, query, request } = prepared;
  const budget = new Budget(query.deadline);
  const { early, late } = ColumnLoader.split(index, plan, budget);
  return collect(ctx, {
    plan,
    budget,
    options: request.options,
    countsAll: request.countsAll,
    feed: (emit) => emitMatches({ query, request, plan, loader: early }, emit),
    complete: (row) => late.fill(row),
  });
}

/** FT.CURSOR READ index id [COUNT count], FT.CURSOR DEL index id, and FT.CURSOR GC index 0 */
function cursorCommand(ctx: Context): void {
  const { args, keyspace, reply } = ctx;
  const cursors = cursorsOf(keyspace);
  const id = integerAt(args, 3);
  const subcommand = keywordAt(args, 1);
  if (subcommand === 'READ' && cursors.isOrphaned(id)) {
    fail('The index was dropped or rebuilt while the cursor was idle');
  }
  const cursor = cursors.find(ctx, id);
  // An existing cursor stays bound to its index, even if the alias in the command has since been
  // moved to another index. The name is therefore looked up only if the cursor is not found.
  if (cursor === undefined && openIndex(ctx, args.text(2)) === undefined) return;
  if (Number.isNaN(id)) fail('Bad cursor ID');
  if (subcommand === 'READ') {
    const count = pageRowsAt(ctx, 4);
    read(ctx, cursor ?? fail(`Cursor not found, id: ${id}`), count);
  } else if (subcommand === 'DEL') {
    cursors.close(cursor?.id ?? fail('Cursor does not exist'));
    reply.ok();
  } else if (subcommand === 'GC') reply.integer(cursors.expire());
  else fail('Unknown subcommand');
}

/** Returns 0 if there is no COUNT. */
function pageRowsAt({ args }: Context, at: number): number {
  if (at >= args.count) return 0;
  if (keywordAt(args, at) !== 'COUNT' || at + 2 !== args.count) {
    refuse('ARG_UNRECOGNIZED', `Unknown argument \`${shown(args.text(at))}\``);
  }
  const count = integerAt(args, at + 1);
  return count >= 0 ? count : fail(`Bad value for COUNT: \`${shown(args.text(at + 1))}\``);
}

function read(ctx: Context, cursor: Cursor, count: number): void {
  const { id, index, permissions } = cursor;
  if (permissions !== permissionsOf(ctx.session.user)) {
    cursorsOf(ctx.keyspace).close(id);
    fail("The user's permissions changed while the cursor was idle");
  }
  const current = openIndex(ctx, index.definition.name);
  if (current === undefined) return;
  if (current !== index) fail(`Cursor not found, id: ${id}`);
  cursor.pageRows = count || cursor.pageRows;
  replyPage(ctx, cursor);
}

export function replyPage(ctx: Context, cursor: Cursor): void {
  const { id, pageRows, pages, replyOptions } = cursor;
  let hasMore = false;
  try {
    const page = pages.read(ctx, pageRows);
    hasMore = page.rows.length === pageRows;
    cursorsOf(ctx.keyspace).touch(cursor);
    ctx.reply.array(2);
    replyResult(ctx.reply, page, replyOptions);
    ctx.reply.integer(hasMore ? id : 0);
  } finally {
    // An error also closes the cursor, because the cursor could not continue without skipping rows.
    if (!hasMore) cursorsOf(ctx.keyspace).close(id);
  }
}
