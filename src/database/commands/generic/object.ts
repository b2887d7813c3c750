/** OBJECT: reports a key's encoding and access statistics. It does not count as a key access. */

import { idleSeconds, lfuCounter } from '../../../storage/keyspace/access.ts';
import { encodingNameOf } from '../../../storage/values/type-registry.ts';
import {
  accessClock,
  encodingOf,
  encodings,
  typeOf,
  types,
} from '../../../storage/values/value.ts';
import type { Context } from '../../engine/context.ts';
import { fail } from '../../engine/reply-error.ts';
import { replyHelp } from '../help.ts';

const adjustsLater =
  'Please note that when switching between policies at runtime LRU and LFU data will take some time to adjust.';

/**
 * Redis uses shared objects for the integers below this limit, and does not count references to
 * those objects.
 */
const sharedIntegers = 10_000;
const sharedCount = 0x7fff_ffff;

const helpLines = [
  'ENCODING <key>',
  '    Return the kind of internal representation used in order to store the value',
  '    associated with a <key>.',
  'FREQ <key>',
  '    Return the access frequency index of the <key>. The returned integer is',
  '    proportional to the logarithm of the recent access frequency of the key.',
  'IDLETIME <key>',
  '    Return the idle time of the <key>, that is the approximated number of',
  '    seconds elapsed since the last access to the key.',
  'REFCOUNT <key>',
  '    Return the number of references of the value associated with the specified',
  '    <key>.',
];

export const objectHandlers = { encoding, freq, help, idletime, refcount };

/**
 * Looks up the key in argument 2 and returns the reference to its stored record. If the key is
 * missing, replies with null and returns 0.
 */
function found(ctx: Context): number {
  const { args, db, keyspace, reply } = ctx;
  const ref = keyspace.inspect(db, args.bytes, args.start(2), args.end(2));
  if (ref === 0) reply.nullBulk();
  return ref;
}

/** OBJECT ENCODING key */
function encoding(ctx: Context): void {
  const ref = found(ctx);
  if (ref !== 0) ctx.reply.bulkText(encodingNameOf(ctx.keyspace.arena, ref));
}

/**
 * OBJECT REFCOUNT key. Starling shares no values, but for small integers it reports the same count
 * as Redis, which shares them.
 */
function refcount(ctx: Context): void {
  const ref = found(ctx);
  if (ref !== 0) ctx.reply.integer(isSharedInRedis(ctx, ref) ? sharedCount : 1);
}

/**
 * Returns true if Redis would use a shared object for this value. Redis does not share integers if
 * the eviction policy needs to track accesses to each value.
 */
function isSharedInRedis({ engine: { config }, keyspace }: Context, ref: number): boolean {
  const { arena, records } = keyspace;
  if (typeOf(arena, ref) !== types.string || encodingOf(arena, ref) !== encodings.int) return false;
  const value = records.integer(ref);
  if (value < 0 || value >= sharedIntegers) return false;
  return (
    config.integer('maxmemory') === 0 ||
    !/l(?:[rf]u|rm)$/.test(config.enumeration('maxmemory-policy'))
  );
}

/** OBJECT IDLETIME key */
function idletime(ctx: Context): void {
  const ref = found(ctx);
  if (ref === 0) return;
  const { keyspace } = ctx;
  if (keyspace.settings.usesLfu) {
    fail(`ERR An LFU maxmemory policy is selected, idle time not tracked. ${adjustsLater}`);
  }
  ctx.reply.integer(idleSeconds(accessClock(keyspace.arena, ref), keyspace.clock));
}

/** OBJECT FREQ key */
function freq(ctx: Context): void {
  const ref = found(ctx);
  if (ref === 0) return;
  const { keyspace } = ctx;
  const { lfuDecayMinutes, usesLfu } = keyspace.settings;
  if (!usesLfu) {
    fail(
      `ERR An LFU maxmemory policy is not selected, access frequency not tracked. ${adjustsLater}`,
    );
  }
  ctx.reply.integer(lfuCounter(accessClock(keyspace.arena, ref), ctx.nowMs, lfuDecayMinutes));
}

function help(ctx: Context): void {
  replyHelp(ctx, helpLines);
}
