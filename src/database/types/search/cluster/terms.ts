/** Runs FT.TAGVALS and FT.SPELLCHECK on all shards of a cluster and merges the results. */
import type { Context } from '../../../engine/context.ts';
import { tagsOf } from '../catalog/index-commands.ts';
import { refuse } from '../errors.ts';
import { QueryOptions } from '../execute/options.ts';
import {
  checkSpelling,
  parseSpelling,
  replySpelling,
  type SpellingResult,
} from '../execute/spelling.ts';
import { shown } from '../query/token-stream.ts';
import { searchSettings } from '../settings.ts';
import { dictionariesOf } from '../suggest/dictionary-commands.ts';
import { queryShards, sumOf } from './query.ts';

export function tagValues(ctx: Context): void {
  const field = ctx.args.text(2);
  queryShards<string[]>(ctx, {
    collect: (shard) => tagsOf(shard.ctx, shard.index, field),
    finish(parts, reply) {
      const values = parts
        .flat()
        .sort()
        .filter((value, i, all) => value !== all[i - 1]);
      reply.set(values.length);
      for (const value of values) reply.bulkText(value);
    },
  });
}

export function spellcheck(ctx: Context): void {
  // The request gets a placeholder for each dictionary: a set that holds only the dictionary's
  // name. Later, each shard first computes its stamp, which identifies the version of its indexes
  // and dictionaries (stamp.ts). The shard then looks up each dictionary by name.
  const request = parseSpelling(ctx, new QueryOptions(searchSettings(ctx)), (n) => new Set([n]));
  queryShards<SpellingResult>(ctx, {
    collect(shard) {
      const resolve = ([name]: ReadonlySet<string>) =>
        dictionariesOf(shard.ctx).terms(name) ??
        refuse('QUERY_BAD', `Dict does not exist: ${shown(name)}`);
      const [included, excluded] = [request.included.map(resolve), request.excluded.map(resolve)];
      return checkSpelling(shard.ctx, shard.index, { ...request, included, excluded });
    },
    finish: (parts, reply) => replySpelling(reply, mergeSpelling(parts), request.hasCounts),
  });
}

/**
 * Merges the shards' results. A word is misspelled only if it is unknown to every shard. After the
 * other words are removed, all shards' lists have the same words in the same order, so the lists
 * can be merged by position.
 */
function mergeSpelling(parts: readonly SpellingResult[]): SpellingResult {
  const unknown = parts.map(({ corrections }) => new Set(corrections.map(({ word }) => word)));
  const lists = parts.map(({ corrections }) =>
    corrections.filter(({ word }) => unknown.every((words) => words.has(word))),
  );
  const corrections = lists[0].map(({ word }, i) => {
    const counts = new Map<string, number>();
    for (const [term, count] of lists.flatMap((list) => list[i].suggestions)) {
      counts.set(term, (counts.get(term) ?? 0) + count);
    }
    return { word, suggestions: [...counts].sort((a, b) => b[1] - a[1]) };
  });
  return { corrections, documentCount: sumOf(parts, ({ documentCount }) => documentCount) };
}
