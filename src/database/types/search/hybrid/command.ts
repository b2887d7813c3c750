/** FT.HYBRID on one server. */

import type { ReplyWriter } from '../../../../common/resp/reply-writer.ts';
import type { Context } from '../../../engine/context.ts';
import { Budget } from '../aggregate/budget.ts';
import { cursorsOf } from '../aggregate/cursors.ts';
import { BufferedPages } from '../aggregate/pages.ts';
import { keyProperty } from '../aggregate/plan.ts';
import { replyRow } from '../aggregate/reply.ts';
import { type CursorRequest, enableProfile } from '../aggregate/request.ts';
import { collect, deadlineFor } from '../aggregate/result.ts';
import { scoreProperty } from '../aggregate/source.ts';
import { openIndex } from '../catalog/access.ts';
import type { ProfileRequest } from '../execute/profile.ts';
import { replyProfile } from '../execute/profile-reply.ts';
import { searchSettings } from '../settings.ts';
import { type Candidates, findCandidates, type Search } from './candidates.ts';
import { fuse, planHybrid } from './fusion.ts';
import { type HybridRequest, parseHybrid } from './request.ts';

export const hybridHandlers = { 'ft.hybrid': hybrid };

/** FT.HYBRID index SEARCH query ... VSIM @field $vector ... [COMBINE ...] [step ...] */
export function hybrid(ctx: Context, profiling?: ProfileRequest): void {
  const { args, engine } = ctx;
  const index = openIndex(ctx, args.text(1));
  if (index === undefined) return;
  const startUs = engine.monotonicUs();
  const request = hybridRequestOf(ctx, profiling);
  const { cursor, options } = request;
  const plan = planHybrid(index.definition, request);
  const budget = new Budget(deadlineFor(ctx, options));
  const search = { index, request, plan, budget };
  const candidates = findCandidates(ctx, search);
  if (cursor === undefined) replyFused(ctx, { ...search, startUs, profiling }, candidates);
  else replyCursors(ctx, { ...search, cursor, keySlot: 0 }, candidates);
}

export function hybridRequestOf(ctx: Context, profiling?: ProfileRequest): HybridRequest {
  const request = parseHybrid(ctx.args, profiling?.queryAt ?? 2, searchSettings(ctx));
  if (profiling !== undefined) enableProfile(request);
  return request;
}

/**
 * Fuses the text and vector candidates into one ranking, runs the remaining steps and writes the
 * reply. As in Redis, the profile of FT.PROFILE is appended to the entries of that reply.
 */
export function replyFused(
  ctx: Context,
  search: Omit<Search, 'index'> & { startUs: number; profiling: ProfileRequest | undefined },
  candidates: Candidates,
): void {
  const { engine, reply } = ctx;
  const { budget, plan, profiling, request, startUs } = search;
  const { options } = request;
  const rows = fuse(candidates, request);
  const result = collect(ctx, {
    plan,
    options,
    budget,
    countsAll: true,
    feed: (emit) => rows.every(emit),
  });
  const totalUs = engine.monotonicUs() - startUs;
  if (profiling === undefined) reply.map(4);
  else if (reply.resp === 3) reply.map(5);
  else reply.array(9);
  reply.simple('total_results');
  reply.integer(result.total);
  reply.simple('results');
  reply.array(result.rows.length);
  for (const row of result.rows) replyRow(reply, row, { plan, format: 'STRING' });
  replyWarnings(reply, result.warnings);
  reply.simple('execution_time');
  reply.double(totalUs / 1000);
  if (profiling === undefined) return;
  const stages = [{ type: 'Hybrid Merger', count: rows.length }, ...result.stages];
  replyProfile(reply, {
    ...profiling,
    shards: candidates.profiles,
    coordinator: { totalUs, stages },
  });
}

/**
 * Replies to WITHCURSOR with two cursors: one for the text query and one for the vector query. The
 * results are not fused: each cursor returns the keys and scores of its own query.
 */
export function replyCursors(
  ctx: Context,
  search: Search & { cursor: CursorRequest; keySlot: 0 | undefined },
  candidates: Candidates,
): void {
  const { budget, cursor, index, keySlot } = search;
  const { warnings } = budget.deadline;
  const outputs = [keyProperty, scoreProperty].map((name, slot) => ({ name, slot }));
  const plan = { outputs, allSlot: undefined, isGrouped: false };
  const replyOptions = { plan, format: 'STRING', withScores: false, hasContent: true } as const;
  const [textId, vectorId] = [candidates.text, candidates.vector].map((list) => {
    const rows = list.map(({ key, score }) => [key, score]);
    const pages = new BufferedPages({ rows, total: rows.length, warnings }, index, keySlot);
    return cursorsOf(ctx.keyspace).open(ctx, { ...cursor, index, pages, replyOptions }).id;
  });
  const { reply } = ctx;
  reply.map(3);
  reply.simple('SEARCH');
  reply.integer(textId);
  reply.simple('VSIM');
  reply.integer(vectorId);
  replyWarnings(reply, warnings);
}

function replyWarnings(reply: ReplyWriter, warnings: readonly string[]): void {
  reply.simple('warnings');
  reply.array(warnings.length);
  for (const warning of warnings) reply.simple(warning);
}
