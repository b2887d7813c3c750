/** ACL checks for commands that reach keys through an index. */
import { latin1Bytes } from '../../../base/bytes.ts';
import { access } from '../../../engine/acl/selector.ts';
import type { Context } from '../../../engine/context.ts';
import { fail } from '../../../engine/reply-error.ts';
import type { QueryContext } from '../execute/query-context.ts';

export function mayRead({ db, session: { user } }: QueryContext, key: string): boolean {
  return user === undefined || user.isFree || user.mayRead(latin1Bytes(key), db.index);
}

/**
 * True if the key is allowed to appear in the query's results. The user must have read access to
 * the key. In a cluster, the query can also be restricted to the keys of certain hash slots.
 */
export function includesKey(ctx: QueryContext, key: string): boolean {
  return ctx.includes?.(latin1Bytes(key), 0, key.length) ?? mayRead(ctx, key);
}

export const keyRefused = 'NOPERM No permissions to access a key';

type Writer = Pick<QueryContext, 'db' | 'session'>;

export function checkMayWrite(writer: Writer, keys: readonly string[]): void {
  const mayWrite = writeTest(writer);
  if (mayWrite !== undefined && !keys.every(mayWrite)) fail(keyRefused);
}

/**
 * Returns a function that tests whether the user may write a key. Returns undefined if the user has
 * no ACL restrictions.
 */
export function writeTest({
  db,
  session: { user },
}: Writer): ((key: string) => boolean) | undefined {
  if (user === undefined || user.isFree) return undefined;
  return (key) => {
    const bytes = latin1Bytes(key);
    return user.selectors.some((selector) => selector.mayAccess(bytes, db.index, access.write));
  };
}

/**
 * Requires write access to all keys. A TEMPORARY index deletes its documents when it expires, and
 * their keys are not known in advance.
 */
export function checkMayWriteAll({ db, session: { user } }: Context): void {
  if (user === undefined || user.mayAccessAllKeys(db.index, access.write)) return;
  fail('NOPERM A TEMPORARY index deletes keys, so it needs write access to all keys');
}
