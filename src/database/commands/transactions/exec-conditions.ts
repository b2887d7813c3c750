/** The conditions of EXEC: IFEQ key value, IFNE key value, NX key and XX key. */

import { types } from '../../../storage/values/value.ts';
import { access } from '../../engine/acl/selector.ts';
import type { Context } from '../../engine/context.ts';
import { execKeys } from '../../engine/registry/key-finders.ts';
import { KeyPositions } from '../../engine/registry/key-specs.ts';
import { fail } from '../../engine/reply-error.ts';
import { isMet } from '../string/string-conditions.ts';
import { optionFlags } from '../string/string-options.ts';

const discarded = 'EXECABORT Transaction discarded because of:';
const loggedKeyBytesMax = 1024;

/** Returns true if all conditions hold. The user needs read access to all their keys. */
export function conditionsHold(ctx: Context): boolean {
  const positions = new KeyPositions();
  if (!execKeys(ctx.args, positions)) fail(`${discarded} invalid check condition syntax`);
  const keys = positions.indexes.subarray(0, positions.count);
  for (const key of keys) checkAccess(ctx, key);
  return keys.every((key) => holds(ctx, key));
}

/** A condition reveals no more than GET, so the permission for either command is enough. */
function checkAccess({ args, db, engine, keyRights, session }: Context, key: number): void {
  if (keyRights?.allows(args.slice(key), access.read) !== false) return;
  if (engine.acl.allows(session.user, ['get', args.slice(key)], db.index)) return;
  const object = args.shown(key, loggedKeyBytesMax);
  engine.acl.note(engine, session, { reason: 'key', object }, { context: 'multi' });
  fail(`${discarded} NOPERM No permissions to access a key`);
}

function holds(ctx: Context, key: number): boolean {
  const { args } = ctx;
  if (args.is(key - 1, 'nx')) return ctx.read(key) === 0;
  if (args.is(key - 1, 'xx')) return ctx.read(key) !== 0;
  const ref = ctx.readType(key, types.string);
  const isEqual = ref !== 0 && isMet(ctx, ref, optionFlags.ifEqual, key + 1);
  return isEqual === args.is(key - 1, 'ifeq');
}
