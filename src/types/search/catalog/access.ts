/** How a command finds an index and waits until it is complete. */
import type { Context } from '../../../engine/context.ts';
import { fail } from '../../../engine/reply-error.ts';
import type { SearchIndex } from '../index/search-index.ts';
import type { IndexEntry } from './catalog.ts';
import { indexerOf } from './indexer.ts';

/** In a database with at most this many keys, a command builds an index at once. */
export const immediateKeysMax = 200;
/**
 * The limit that replaces `immediateKeysMax` if the command cannot block, as in a transaction or
 * script.
 */
const unblockableKeysMax = 10_000;

/**
 * Returns the complete, current content of an index. If the index is still being built, the client
 * is blocked and undefined is returned; the handler must return, and will be called again.
 */
export function openIndex(ctx: Context, name: string): SearchIndex | undefined {
  return contentOf(ctx, entryOf(ctx, name));
}

/** Finds an index by its name or an alias, and counts the use. */
export function entryOf(ctx: Context, name: string): IndexEntry {
  const { catalog } = indexerOf(ctx.engine);
  const entry = catalog.find(ctx.db.index, name) ?? fail(`${name}: no such index`);
  entry.uses++;
  entry.usedMs = ctx.nowMs;
  return entry;
}

export function contentOf(ctx: Context, entry: IndexEntry): SearchIndex | undefined {
  const indexer = indexerOf(ctx.engine);
  const { deniesBlocking } = ctx.session;
  // A built index only has to remove its expired documents. No limit applies then, because that is
  // no more work than deleting the expired keys, which will happen anyway.
  const unblockableMax =
    entry.content !== undefined && entry.scan === undefined ? Infinity : unblockableKeysMax;
  const content = indexer.complete(entry, deniesBlocking ? unblockableMax : immediateKeysMax);
  if (content !== undefined) return content;
  if (deniesBlocking) {
    const { name } = entry.definition;
    const state = entry.purge === undefined ? 'built' : 'dropped';
    fail(`LOADING Index ${name} is being ${state}, and a transaction or script cannot wait for it`);
  }
  indexer.postpone(entry);
  return undefined;
}
