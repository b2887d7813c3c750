/**
 * Additional ACL key checks for commands that Redis implements in modules. For many of these
 * commands, Redis's key specs omit keys, or lack the flags from which read or write access is
 * derived. With only the standard ACL check, a read-only user (`%R~*`) could run JSON.SET or
 * TS.DEL.
 */

import type { KeyRights } from '../engine/acl/key-rights.ts';
import { access } from '../engine/acl/selector.ts';
import type { CommandDefinition } from '../engine/command.ts';
import type { Context } from '../engine/context.ts';
import { findRoutedKeys, KeyPositions } from '../engine/registry/key-specs.ts';
import { fail } from '../engine/reply-error.ts';

const loggedKeyBytesMax = 1024;

/**
 * Throws NOPERM unless one of the user's selectors both allows the command and grants the `wanted`
 * access to the key in argument `index`. `wanted` is `access.read`, `access.write` or both. A
 * command that moves data between keys passes the result to its next check, so that one selector
 * must allow all keys.
 */
export function checkAccess(
  ctx: Context,
  index: number,
  wanted: number,
  rights = ctx.keyRights,
): KeyRights | undefined {
  const { args, engine, session } = ctx;
  const remaining = rights?.alongWith(args.slice(index), wanted);
  if (remaining?.isEmpty !== true) return remaining;
  engine.acl.note(engine, session, { reason: 'key', object: args.shown(index, loggedKeyBytesMax) });
  return fail('NOPERM No permissions to access a key');
}

/** Write commands whose reply contains stored data: counts, or the items that were displaced. */
const revealing: ReadonlySet<string> = new Set(['cms.incrby', 'topk.add', 'topk.incrby']);

/**
 * Wraps a command so that access to its keys is checked first. A write command needs write access
 * to its first key, and read access too if it is `revealing`. All other keys, and all keys of a
 * read command, need read access.
 */
export function withKeyAccess(definition: CommandDefinition): CommandDefinition {
  const run = definition.run!;
  return {
    ...definition,
    run(ctx) {
      if (ctx.session.user?.isFree === false) checkKeys(ctx);
      run(ctx);
    },
  };
}

function checkKeys(ctx: Context): void {
  const { args, command } = ctx;
  const written = revealing.has(command.name) ? access.all : access.write;
  const keys = new KeyPositions();
  findRoutedKeys(command, args, keys);
  let rights = ctx.keyRights;
  for (let i = 0; i < keys.count; i++) {
    const index = keys.indexes[i];
    rights = checkAccess(
      ctx,
      index,
      index === 1 && command.isWrite ? written : access.read,
      rights,
    );
  }
}
