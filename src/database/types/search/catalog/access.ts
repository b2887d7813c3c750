/**
 * Finds the search index that a command names, and makes the command wait until the index is built.
 */
import type { Context } from '../../../engine/context.ts';
import { fail } from '../../../engine/reply-error.ts';
import { noSuchIndex } from '../errors.ts';
import type { SearchIndex } from '../index/search-index.ts';
import { checkBuildContinues } from './build-room.ts';
import type { IndexEntry } from './catalog.ts';
import { indexerOf } from './indexer.ts';

/** If the database has at most this many keys, a command builds the index synchronously. */
export const immediateKeysMax = 200;
/**
 * The limit that replaces `immediateKeysMax` if the command cannot block, as in a transaction or
 * script.
 */
const unblockableKeysMax = 10_000;

/**
 * Returns the index, fully built and up to date. If the index is still being built, blocks the
 * client and returns undefined. The command handler must then return, and it is called again later.
 */
export function openIndex(ctx: Context, name: string): SearchIndex | undefined {
  return contentOf(ctx, entryOf(ctx, name));
}

/** Finds an index by its name or an alias, and updates its use count and time of last use. */
export function entryOf(ctx: Context, name: string): IndexEntry {
  const { catalog } = indexerOf(ctx.engine);
  const entry = catalog.find(ctx.db.index, name) ?? noSuchIndex(name);
  entry.uses++;
  entry.usedMs = ctx.nowMs;
  return entry;
}

export function contentOf(ctx: Context, entry: IndexEntry): SearchIndex | undefined {
  const indexer = indexerOf(ctx.engine);
  const { deniesBlocking } = ctx.session;
  // If the index is already built, the only work left is to remove its expired documents.
  // `unblockableKeysMax` does not apply to that work, because it costs no more than deleting the
  // expired keys, which has to happen anyway.
  const unblockableMax =
    entry.content !== undefined && entry.scan === undefined ? Infinity : unblockableKeysMax;
  const bytesBefore = entry.content?.bytes ?? 0;
  const content = indexer.complete(entry, deniesBlocking ? unblockableMax : immediateKeysMax);
  if (content !== undefined) return content;
  checkBuildContinues(ctx.engine, entry, (entry.content?.bytes ?? 0) - bytesBefore);
  if (deniesBlocking) {
    const { name } = entry.definition;
    const state = entry.purge === undefined ? 'built' : 'dropped';
    fail(`LOADING Index ${name} is being ${state}, and a transaction or script cannot wait for it`);
  }
  indexer.waitFor(entry);
  return undefined;
}
