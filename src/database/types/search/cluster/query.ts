/**
 * Runs a query on one index in all shards.
 *
 * (1) Results are merged only if all shards have the same index definitions. Otherwise the
 *     coordinator (the node that received the command) copies the newest definitions to all shards
 *     and repeats the query. A shard that lacks the index is thus never mistaken for a shard
 *     without matches.
 * (2) The query waits while a shard is building the index.
 */

import type { ReplyWriter } from '../../../../common/resp/reply-writer.ts';
import type { Context } from '../../../engine/context.ts';
import { fanOut, type KeyScope } from '../../../engine/fan-out.ts';
import { fail, ReplyError } from '../../../engine/reply-error.ts';
import { immediateKeysMax } from '../catalog/access.ts';
import { checkBuildContinues } from '../catalog/build-room.ts';
import type { IndexEntry } from '../catalog/catalog.ts';
import { indexerOf } from '../catalog/indexer.ts';
import { noSuchIndex } from '../errors.ts';
import type { QueryContext } from '../execute/query-context.ts';
import type { SearchIndex } from '../index/search-index.ts';
import { compareStamps, type Stamp, stampOf } from './stamp.ts';
import { synchronizerOf } from './synchronizer.ts';

/** The context in which a query runs on one shard: the index, and the keys to search. */
export interface Shard {
  readonly ctx: QueryContext;
  readonly entry: IndexEntry;
  readonly index: SearchIndex;
  readonly scope: KeyScope;
}

export interface IndexQuery<Result> {
  /** If set, the query does not wait for an index that is being built. */
  readonly acceptsIncomplete?: boolean;
  collect(shard: Shard): Result;
  finish(results: readonly Result[], reply: ReplyWriter): void;
}

/**
 * One shard's response. `stamp` identifies the version of the shard's definitions. `error` is
 * reported only if all shards have the same stamp, because an outdated schema could have caused the
 * error.
 */
interface Part<Result> {
  readonly stamp: Stamp;
  readonly result?: Result;
  readonly error?: string;
  readonly isBuilding?: true;
}

/** The index is named by the command's first argument. */
export function queryShards<Result>(ctx: Context, query: IndexQuery<Result>): void {
  const { engine, keyspace } = ctx;
  const name = ctx.args.text(1);
  const queryLocally = (scope: KeyScope): Omit<Part<Result>, 'stamp'> => {
    const { database: db, includes, keyRights } = scope;
    const indexer = indexerOf(engine);
    const entry = indexer.catalog.find(db.index, name) ?? noSuchIndex(name);
    entry.usedMs = keyspace.nowMs;
    const content = indexer.complete(entry, immediateKeysMax);
    if (content === undefined && !query.acceptsIncomplete) {
      checkBuildContinues(engine, entry);
      return { isBuilding: true };
    }
    if (!scope.isSupplement) entry.uses++;
    const scoped = { engine, keyspace, db, keyRights, includes };
    return { result: query.collect({ ctx: scoped, entry, index: entry.content!, scope }) };
  };
  fanOut<Part<Result>>(ctx, {
    collect(scope) {
      const stamp = stampOf(keyspace);
      try {
        return { stamp, ...queryLocally(scope) };
      } catch (error) {
        if (error instanceof ReplyError) return { stamp, error: error.text };
        throw error;
      }
    },
    isReady(parts) {
      if (parts.some(({ stamp }) => compareStamps(stamp, parts[0].stamp) !== 0)) {
        const synchronizer = synchronizerOf(engine);
        const { lastError } = synchronizer;
        synchronizer.repair();
        fail(
          `TRYAGAIN The shards have different index definitions${lastError ? `: ${lastError}` : ''}`,
        );
      }
      for (const { error } of parts) if (error !== undefined) fail(error);
      return !parts.some(({ isBuilding }) => isBuilding);
    },
    finish(parts, reply) {
      const results = parts.map(({ result }) => result as Result);
      query.finish(results, reply);
    },
  });
}

export function sumOf<Item>(items: readonly Item[], count: (item: Item) => number): number {
  return items.reduce((sum, item) => sum + count(item), 0);
}

export function warningsOf(results: readonly { warnings: readonly string[] }[]): string[] {
  return [...new Set(results.flatMap(({ warnings }) => warnings))];
}
