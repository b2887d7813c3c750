/**
 * Additional ACL key checks for commands that Redis implements in modules. For many of these
 * commands, Redis's key specs omit keys, or lack the flags from which read or write access is
 * derived. With only the standard ACL check, a read-only user (`%R~*`) could run JSON.SET or
 * TS.DEL.
 */

import type { KeyRights } from '../engine/acl/key-rights.ts';
import { access } from '../engine/acl/selector.ts';
import type { Command, CommandDefinition, DryRun } from '../engine/command.ts';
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

/** Write commands that reveal stored data: values, counts, or the items that were displaced. */
const revealing: ReadonlySet<string> = new Set([
  ...['cms.incrby', 'topk.add', 'topk.incrby', 'ts.createrule'],
  ...['json.arrpop', 'json.numincrby', 'json.nummultby', 'json.numpowby', 'json.toggle'],
]);
const writingAllKeys: ReadonlySet<string> = new Set([
  'json.mset',
  'ts.madd',
  'ts.createrule',
  'ts.deleterule',
]);

/**
 * Wraps a command so that access to its keys is checked first. A write command needs write access
 * to its first key, and read access too if it is `revealing`. All other keys, and all keys of a
 * read command, need read access.
 */
export function withKeyAccess(definition: CommandDefinition): CommandDefinition {
  const run = definition.run!;
  return {
    ...definition,
    deniedKey,
    run(ctx) {
      if (ctx.session.user?.isFree === false) checkKeys(ctx);
      run(ctx);
    },
  };
}

/** For a command whose handler calls `checkAccess` itself, so that ACL DRYRUN agrees with it. */
export function withDryRun(definition: CommandDefinition): CommandDefinition {
  return { ...definition, deniedKey };
}

function checkKeys(ctx: Context): void {
  let rights = ctx.keyRights;
  for (const index of keysOf(ctx)) {
    rights = checkAccess(ctx, index, accessTo(ctx.command, index), rights);
  }
}

function deniedKey(request: DryRun): string | undefined {
  const { args, command } = request;
  let rights = request.keyRights;
  for (const index of keysOf(request)) {
    // JSON.MGET accepts another selector for each key.
    if (command.name === 'json.mget') rights = request.keyRights;
    rights = rights?.alongWith(args.slice(index), accessTo(command, index));
    if (rights?.isEmpty) return args.shown(index, loggedKeyBytesMax);
  }
  return undefined;
}

/** The key spec of JSON.MGET omits keys, as in Redis. */
function keysOf({ args, command }: DryRun): number[] {
  if (command.name === 'json.mget') return Array.from({ length: args.count - 2 }, (_, i) => i + 1);
  const keys = new KeyPositions();
  findRoutedKeys(command, args, keys);
  return Array.from({ length: keys.count }, (_, i) => keys.indexes[i]);
}

function accessTo({ isWrite, name }: Command, index: number): number {
  if (index > 1) return writingAllKeys.has(name) ? access.write : access.read;
  return !isWrite ? access.read : revealing.has(name) ? access.all : access.write;
}
