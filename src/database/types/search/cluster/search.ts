/**
 * FT.SEARCH over all shards. Each shard ranks its own matches. It returns those on the page that
 * LIMIT requests, and also all those before that page.
 */
import type { Context } from '../../../engine/context.ts';
import { collectRows, type ResultRow, type SearchResult } from '../execute/collect.ts';
import { requestOf, searchStages } from '../execute/commands.ts';
import { type ProfileRequest, profileOf, type QueryProfile } from '../execute/profile.ts';
import { replyProfiled } from '../execute/profile-reply.ts';
import { Query } from '../execute/query.ts';
import { compareSortKeys } from '../execute/ranking.ts';
import { replySearch } from '../execute/reply.ts';
import type { SearchRequest } from '../execute/request.ts';
import { type Knn, knnOf, nearest } from './nearest.ts';
import { queryShards, type Shard, sumOf, warningsOf } from './query.ts';

interface Part extends SearchResult {
  readonly rows: readonly (ResultRow & { readonly distance?: number | undefined })[];
  readonly knn: Knn | undefined;
  /**
   * The number by which the shard divided its scores. With the scorer BM25STD.NORM, it is the
   * shard's highest score. With other scorers, it is 1.
   */
  readonly divisor: number;
  readonly profile: QueryProfile | undefined;
}

export function search(ctx: Context, profiling?: ProfileRequest): void {
  const { monotonicUs } = ctx.engine;
  const startUs = monotonicUs();
  const request = requestOf(ctx, profiling);
  queryShards<Part>(ctx, {
    collect: (shard) => collect(shard, request),
    finish(parts, reply) {
      const result = merge(parts, request);
      const stages = [{ type: 'Sorter', count: result.rows.length }];
      const profile = profiling && {
        ...profiling,
        shards: parts.flatMap((part) => part.profile ?? []),
        coordinator: { totalUs: monotonicUs() - startUs, stages },
      };
      replyProfiled(reply, profile, () => replySearch(reply, request, result));
    },
  });
}

function collect({ ctx, index }: Shard, request: SearchRequest): Part {
  const { documents } = index;
  const query = new Query(ctx, index, { text: request.query, options: request.options });
  const knn = knnOf(query);
  const count = request.count === 0 ? 0 : (knn?.k ?? request.offset + request.count);
  const result = collectRows(index, query, { ...request, offset: 0, count });
  const { rows } = result;
  if (knn !== undefined) {
    for (const row of rows) {
      const distance = query.distance(knn.number, documents.idOf(documents.find(row.key)));
      Object.assign(row, { distance });
    }
  }
  const profile = query.profiler && profileOf(ctx, query, searchStages(request, result));
  return { ...result, knn, divisor: query.divisor, profile };
}

/**
 * Merges the shards' rows and selects the requested page. The sort is stable, so that matches with
 * equal rank do not appear on more than one page.
 */
function merge(parts: readonly Part[], { count, offset, sortBy }: SearchRequest): SearchResult {
  const { knn } = parts[0];
  const highest = Math.max(...parts.map(({ divisor, total }) => (total > 0 ? divisor : 0)));
  // The rows are changed in place, because they may already take most of the heap.
  for (const { divisor, rows } of parts) {
    for (const row of rows) Object.assign(row, { score: row.score * (divisor / highest) });
  }
  let rows = parts.flatMap((part) => part.rows);
  if (knn !== undefined) rows = nearest(rows, knn, ({ distance }) => distance ?? Infinity);
  rows.sort((a, b) =>
    sortBy ? compareSortKeys(a.sortKey, b.sortKey, sortBy.isDescending) : b.score - a.score,
  );
  const found = sumOf(parts, ({ total }) => total);
  return {
    total: Math.min(found, knn?.k ?? found),
    rows: rows.slice(offset, offset + count),
    warnings: warningsOf(parts),
  };
}
