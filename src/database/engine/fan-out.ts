/**
 * Commands that read the keys of a whole database, such as TS.MRANGE and FT.SEARCH. In a cluster
 * they run on every shard and the results are merged; docs/internals/fan-out.md has the protocol.
 */

import type { ReplyWriter } from '../../common/resp/reply-writer.ts';
import type { Database } from '../../storage/keyspace/database.ts';
import type { KeyRights } from './acl/key-rights.ts';
import { access } from './acl/selector.ts';
import type { Context } from './context.ts';

/**
 * The set of keys over which a node computes a partial result. Such a result is called a *part*.
 */
export interface KeyScope {
  readonly database: Database;
  /** The client's rights for the query, or undefined if its user is unrestricted. */
  readonly keyRights: KeyRights | undefined;
  /**
   * Returns true if a key belongs to this part: the key is in the part's slots and the user is
   * allowed to read it. The function is undefined if every key belongs to the part.
   */
  readonly includes: ((key: Uint8Array, start: number, end: number) => boolean) | undefined;
  /**
   * Set if the part covers keys that this node is importing. Such a part is in addition to any part
   * that the node computes for its own slots.
   */
  readonly isSupplement?: true;
}

/**
 * A query that runs on every shard. In a cluster, its methods can be called after the command
 * handler has returned, so they must not use the handler's context. `collect` can be called several
 * times.
 *
 * The methods can throw a reply error. If `collect` or `isReady` throws an error with the code
 * TRYAGAIN, the query is repeated after a short delay.
 */
export interface FanOutQuery<Part> {
  /**
   * Returns this node's result for the keys in scope. It must be plain data: numbers, bigints,
   * strings, booleans, null, undefined, Uint8Array, Float64Array, arrays and plain objects.
   */
  collect(scope: KeyScope): Part;
  /**
   * Checks the parts of several shards before they are merged. If this method returns false, the
   * query is repeated until the method returns true or the client stops waiting.
   */
  isReady?(parts: readonly Part[]): boolean;
  /** Writes the reply. Every key is covered by exactly one of the parts. */
  finish(parts: readonly Part[], reply: ReplyWriter): void;
}

/** Runs a query over all shards, or on this server if it is not in a cluster. */
export function fanOut<Part>(ctx: Context, query: FanOutQuery<Part>): void {
  const { db, engine, reply, session } = ctx;
  if (engine.cluster === undefined || session.repeats) {
    query.finish([query.collect(scopeOfUser(db, ctx.keyRights))], reply);
  } else {
    engine.cluster.fanOut(ctx, query);
  }
}

/** All keys of a database that the user may read. */
export function scopeOfUser(database: Database, keyRights: KeyRights | undefined): KeyScope {
  if (keyRights === undefined) return { database, keyRights, includes: undefined };
  return {
    database,
    keyRights,
    includes: (key, start, end) => keyRights.allows(key.subarray(start, end), access.read),
  };
}
