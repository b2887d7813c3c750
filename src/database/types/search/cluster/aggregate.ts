/**
 * FT.AGGREGATE and FT.HYBRID over all shards. Each shard loads the document fields and runs the
 * steps that need no other shard's rows. The coordinator (the node that received the command) runs
 * the remaining steps. With WITHCURSOR, the coordinator also stores the cursor's rows.
 */
import { Args } from '../../../engine/args.ts';
import { keepArgs } from '../../../engine/command-queue.ts';
import { Context } from '../../../engine/context.ts';
import { fail } from '../../../engine/reply-error.ts';
import { Budget } from '../aggregate/budget.ts';
import { ColumnLoader } from '../aggregate/columns.ts';
import { prepare, replyPage, requestOf } from '../aggregate/command.ts';
import { cursorsOf } from '../aggregate/cursors.ts';
import { BufferedPages } from '../aggregate/pages.ts';
import { firstSourceSlot, type Plan, type Stage } from '../aggregate/plan.ts';
import { replyResult } from '../aggregate/reply.ts';
import type { AggregateRequest } from '../aggregate/request.ts';
import { collect, deadlineFor, type Result } from '../aggregate/result.ts';
import { emitMatches, planAggregate } from '../aggregate/source.ts';
import { indexerOf } from '../catalog/indexer.ts';
import {
  type ProfileRequest,
  profileOf,
  type QueryProfile,
  type StageProfile,
} from '../execute/profile.ts';
import { replyProfiled } from '../execute/profile-reply.ts';
import { type Candidates, findCandidates } from '../hybrid/candidates.ts';
import { hybridRequestOf, replyCursors, replyFused } from '../hybrid/command.ts';
import { planHybrid } from '../hybrid/fusion.ts';
import type { IndexReader } from '../index/reader.ts';
import type { IndexDefinition } from '../schema/definition.ts';
import { type Knn, knnOf, nearest } from './nearest.ts';
import { queryShards, type Shard, sumOf, warningsOf } from './query.ts';

/**
 * One shard's result. It includes the index definition and the other inputs that the coordinator
 * needs to plan the pipeline, because a coordinator that owns no hash slots might not have the
 * index.
 */
interface AggregatePart extends Result {
  readonly definition: IndexDefinition;
  readonly yields: readonly string[];
  readonly knn: Knn | undefined;
  readonly profile: QueryProfile | undefined;
}

interface HybridPart extends Candidates {
  readonly definition: IndexDefinition;
  readonly warnings: readonly string[];
}

export function aggregate(running: Context, profiling?: ProfileRequest): void {
  const startUs = running.engine.monotonicUs();
  const request = requestOf(running, profiling);
  const { cursor, hasContent, options, withScores } = request;
  const ctx = detached(running);
  queryShards<AggregatePart>(running, {
    collect: (shard) => collectRows(shard, request),
    finish(parts, reply) {
      const [{ definition, yields }] = parts;
      const plan = planAggregate(definition, request, yields);
      const result = mergeRows(ctx, parts, { plan, request });
      const replyOptions = { plan, format: options.format, hasContent, withScores };
      if (cursor === undefined) {
        const profile = profiling && {
          ...profiling,
          shards: parts.flatMap((part) => part.profile ?? []),
          coordinator: { totalUs: ctx.engine.monotonicUs() - startUs, stages: result.stages },
        };
        return replyProfiled(reply, profile, () => replyResult(reply, result, replyOptions));
      }
      const index = cursorIndex(ctx, definition);
      const pages = new BufferedPages(result, index, undefined);
      replyPage(ctx, cursorsOf(ctx.keyspace).open(ctx, { ...cursor, index, pages, replyOptions }));
    },
  });
}

/**
 * Divides the stages between the shards and the coordinator. For a KNN query the shards run no
 * stages, because a shard does not know which of its rows are among the K nearest overall.
 */
function split({ stages }: Plan, knn: Knn | undefined): Record<'shard' | 'merge', Stage[]> {
  const blocking = stages.findIndex(({ kind }) => kind !== 'expression');
  const at = knn ? 0 : blocking < 0 ? stages.length : blocking;
  const [shard, merge] = [stages.slice(0, at), stages.slice(at)];
  const [next] = merge;
  if (!knn && next?.kind === 'arrange') {
    shard.push({ ...next, offset: 0, limit: next.offset + next.limit });
  }
  return { shard, merge };
}

function collectRows({ ctx, index }: Shard, request: AggregateRequest): AggregatePart {
  const { plan, query } = prepare(ctx, index, request);
  const knn = knnOf(query);
  const budget = new Budget(query.deadline);
  const { early, late } = ColumnLoader.split(index, plan, budget);
  const { rows, stages, total, warnings } = collect(ctx, {
    plan: { ...plan, stages: split(plan, knn).shard },
    budget,
    options: request.options,
    countsAll: request.countsAll,
    feed: (emit) => emitMatches({ query, request, plan, loader: early }, emit),
    complete: (row) => late.fill(row),
  });
  const profile = query.profiler && profileOf(ctx, query, stages);
  const { definition } = index;
  return { rows, total, warnings, knn, definition, yields: query.yields, profile };
}

function mergeRows(
  ctx: Context,
  parts: readonly AggregatePart[],
  { plan, request }: { plan: Plan; request: AggregateRequest },
): Result & { stages: readonly StageProfile[] } {
  const { countsAll, options } = request;
  const { knn } = parts[0];
  const { merge, shard } = split(plan, knn);
  let rows = parts.flatMap((part) => part.rows);
  if (knn) rows = nearest(rows, knn, (row) => row[firstSourceSlot + knn.number] as number);
  const result = collect(ctx, {
    plan: { ...plan, stages: merge },
    budget: new Budget(deadlineFor(ctx, options)),
    options,
    countsAll,
    feed: (emit) => rows.every((row) => emit(row)),
  });
  // The total counts the rows that reach the last SORTBY or LIMIT. If the shards have already run
  // that step, they may have dropped rows, so their own totals are summed instead.
  const last = shard.at(-1);
  const isReduced =
    last?.kind === 'arrange' &&
    (countsAll || last.keys.length > 0) &&
    merge.slice(1).every(({ kind }) => kind === 'expression');
  const total = isReduced ? sumOf(parts, (part) => part.total) : result.total;
  return { ...result, total, warnings: warningsOf([...parts, result]) };
}

export function hybrid(running: Context, profiling?: ProfileRequest): void {
  const startUs = running.engine.monotonicUs();
  const request = hybridRequestOf(running, profiling);
  const { cursor, options } = request;
  const ctx = detached(running);
  queryShards<HybridPart>(running, {
    collect({ ctx: scoped, index }) {
      const { definition } = index;
      const budget = new Budget(deadlineFor(scoped, options));
      const plan = planHybrid(definition, request);
      const candidates = findCandidates(scoped, { index, request, plan, budget });
      return { ...candidates, definition, warnings: budget.deadline.warnings };
    },
    finish(parts) {
      const [{ definition }] = parts;
      const budget = new Budget(deadlineFor(ctx, options));
      for (const warning of warningsOf(parts)) budget.deadline.warn(warning);
      const best = (list: 'text' | 'vector', count: number) =>
        parts
          .flatMap((part) => part[list])
          .sort((a, b) => b.score - a.score)
          .slice(0, count);
      const text = best('text', request.fusion.window);
      const profiles = parts.flatMap((part) => part.profiles);
      const candidates = { text, vector: best('vector', request.neighborsMax), profiles };
      const search = { request, plan: planHybrid(definition, request), budget };
      if (cursor === undefined) {
        return replyFused(ctx, { ...search, startUs, profiling }, candidates);
      }
      const index = cursorIndex(ctx, definition);
      replyCursors(ctx, { ...search, cursor, index, keySlot: undefined }, candidates);
    },
  });
}

/**
 * Copies the command's context. The reply is written after the handler has returned, when the
 * engine may already have reused the original context for another command.
 */
function detached({ args, command, db, engine, reply, session }: Context): Context {
  const { bounds, bytes, count } = keepArgs(command, args);
  const ctx = new Context(engine, new Args());
  ctx.args.set(bytes, bounds, count);
  return Object.assign(ctx, { command, db, reply, session });
}

/**
 * Returns the coordinator's own copy of the index. A cursor belongs to that copy, and is closed
 * when the copy is closed.
 */
function cursorIndex({ db, engine }: Context, { name }: IndexDefinition): IndexReader {
  const indexer = indexerOf(engine);
  const entry = indexer.catalog.named(db.index, name);
  return indexer.start(entry ?? fail('TRYAGAIN This node has not received the index yet'));
}
