/** ACL checks for commands that reach keys through an index. */
import { latin1Bytes } from '../../../../common/base/bytes.ts';
import { access } from '../../../engine/acl/selector.ts';
import { fail } from '../../../engine/reply-error.ts';
import type { QueryContext } from '../execute/query-context.ts';
import type { IndexDefinition } from '../schema/definition.ts';

type Caller = Pick<QueryContext, 'keyRights'>;

export function mayRead({ keyRights }: Caller, key: string): boolean {
  return keyRights?.allows(latin1Bytes(key), access.read) !== false;
}

/** True if the user may read every key that the index can ever contain. */
export function coversIndex({ keyRights }: Caller, { prefixes }: IndexDefinition): boolean {
  return keyRights === undefined || prefixes.every((one) => keyRights.covers(one, access.read));
}

/**
 * True if the key is allowed to appear in the query's results. The user must have read access to
 * the key. In a cluster, the query can also be restricted to the keys of certain hash slots.
 */
export function includesKey(ctx: QueryContext, key: string): boolean {
  return ctx.includes?.(latin1Bytes(key), 0, key.length) ?? mayRead(ctx, key);
}

export const keyRefused = 'NOPERM No permissions to access a key';

export function checkMayWrite(writer: Caller, keys: readonly string[]): void {
  const mayWrite = writeTest(writer);
  if (mayWrite !== undefined && !keys.every(mayWrite)) fail(keyRefused);
}

/**
 * Returns a function that tests whether the user may write a key. Returns undefined if the user has
 * no ACL restrictions.
 */
export function writeTest({ keyRights }: Caller): ((key: string) => boolean) | undefined {
  return keyRights && ((key) => keyRights.allows(latin1Bytes(key), access.write));
}

/**
 * A TEMPORARY index needs write access to all keys. It deletes its documents when it expires, and
 * their keys are not known in advance.
 */
export function checkTemporary({ keyRights }: Caller, { idleSecondsMax }: IndexDefinition): void {
  if (idleSecondsMax === undefined || keyRights?.allowsAll(access.write) !== false) return;
  fail('NOPERM A TEMPORARY index deletes keys, so it needs write access to all keys');
}
