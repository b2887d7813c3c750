/** The commands that run or describe a query. */
import type { Context } from '../../../engine/context.ts';
import { aggregate } from '../aggregate/command.ts';
import { openIndex } from '../catalog/access.ts';
import { hybrid } from '../hybrid/command.ts';
import { textFields } from '../plan/expansion.ts';
import { explainLines } from '../plan/explain.ts';
import { searchSettings } from '../settings.ts';
import { dictionariesOf } from '../suggest/dictionary-commands.ts';
import { type StreamedResult, streamRows } from './collect.ts';
import { checkFormat } from './expanded.ts';
import { QueryOptions } from './options.ts';
import { type ProfileRequest, parseProfile, profileOf, type StageProfile } from './profile.ts';
import { replyProfiled } from './profile-reply.ts';
import { Query } from './query.ts';
import { replySearch } from './reply.ts';
import { parseSearch, type SearchRequest } from './request.ts';
import { checkSpelling, parseSpelling, replySpelling } from './spelling.ts';

export const queryHandlers = {
  'ft.search': search,
  'ft.explain': explain,
  'ft.explaincli': explainAsLines,
  'ft.profile': profile,
  'ft.spellcheck': spellcheck,
};

/** FT.SEARCH index query [option...] */
function search(ctx: Context, profiling?: ProfileRequest): void {
  const { args, reply } = ctx;
  const index = openIndex(ctx, args.text(1));
  if (index === undefined) return;
  const request = requestOf(ctx, profiling);
  const query = new Query(ctx, index, { text: request.query, options: request.options });
  const result = streamRows(index, query, request);
  const profile = profiling && {
    ...profiling,
    shards: [profileOf(ctx, query, searchStages(request, result))],
  };
  replyProfiled(reply, profile, () => replySearch(reply, request, result));
}

export function requestOf(ctx: Context, profiling?: ProfileRequest): SearchRequest {
  const request = parseSearch(ctx.args, profiling?.queryAt ?? 2, searchSettings(ctx));
  checkFormat(ctx, request.options);
  request.options.isProfiled = profiling !== undefined;
  return request;
}

export function searchStages(request: SearchRequest, result: StreamedResult): StageProfile[] {
  const stages: StageProfile[] = [];
  if (request.sortBy === undefined) stages.push({ type: 'Scorer', count: result.total });
  stages.push({ type: 'Sorter', count: result.rows.length });
  if (request.hasContent) stages.push({ type: 'Loader', count: result.rows.length });
  return stages;
}

/** FT.EXPLAIN index query [option...] */
function explain(ctx: Context): void {
  const lines = explanation(ctx);
  if (lines !== undefined) ctx.reply.bulkText(lines.join('\n'));
}

/** FT.EXPLAINCLI index query [option...] */
function explainAsLines(ctx: Context): void {
  const lines = explanation(ctx);
  if (lines === undefined) return;
  ctx.reply.array(lines.length);
  for (const line of lines) ctx.reply.simple(line);
}

/**
 * Returns the lines that describe the query. The query is also planned, so that a query that
 * FT.SEARCH would reject is rejected here too.
 */
function explanation(ctx: Context): string[] | undefined {
  const index = openIndex(ctx, ctx.args.text(1));
  if (index === undefined) return undefined;
  const request = requestOf(ctx);
  const { tree } = new Query(ctx, index, { text: request.query, options: request.options });
  const names = textFields(index).map(({ name }) => name);
  return [...explainLines(tree, names), ''];
}

function profile(ctx: Context): void {
  const profiling = parseProfile(ctx);
  const run = { SEARCH: search, AGGREGATE: aggregate, HYBRID: hybrid }[profiling.kind];
  run(ctx, profiling);
}

/** FT.SPELLCHECK index query [DISTANCE n] [TERMS INCLUDE|EXCLUDE dictionary]... [DIALECT n] */
function spellcheck(ctx: Context): void {
  const index = openIndex(ctx, ctx.args.text(1));
  if (index === undefined) return;
  const options = new QueryOptions(searchSettings(ctx));
  const request = parseSpelling(ctx, options, (name) => dictionariesOf(ctx).terms(name));
  replySpelling(ctx.reply, checkSpelling(ctx, index, request), request.hasCounts);
}
