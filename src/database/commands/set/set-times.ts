/**
 * SADDEX, and the lookups with which the other set commands handle expired members. The remaining
 * TTL commands are shared with hashes (element-times.ts).
 *
 * (1) A write command first deletes the expired members that could affect its result, and those
 *     deletions are propagated before it. A replica, which never expires members itself, therefore
 *     computes the same result. A read command only hides expired members.
 */

import { eventClasses } from '../../../storage/keyspace/events.ts';
import { noTime } from '../../../storage/values/hash.ts';
import { types } from '../../../storage/values/value.ts';
import type { Context } from '../../engine/context.ts';
import { requireOnReplicas } from '../../engine/gates/replica-support.ts';
import { RequestBuilder } from '../../engine/large-requests/request-builder.ts';
import { fail } from '../../engine/reply-error.ts';
import {
  type FieldRange,
  fieldsAt,
  liveFields,
  type TimedKind,
  unknownArgument,
} from '../element-arguments.ts';
import { notifyFields } from '../element-events.ts';
import { fieldsDeleted, isPast, timeOf, timeWords } from '../element-times.ts';
import { newSet } from './new-set.ts';

export const setKind: TimedKind = {
  type: types.set,
  keyword: 'MEMBERS',
  word: 'members',
  noun: 'member',
  countName: 'numMembers',
  deletion: 'SREM',
  timeSetter: 'SPEXPIREAT',
  timeCommand: 'spexpireat',
  eventClass: eventClasses.set,
  events: { deleted: 'srem', expire: 'sexpire', persisted: 'spersist' },
};

/**
 * Prepares a set that the command reads as a whole; see (1). Returns the set, or 0 if it lost its
 * last member. `ref` may be 0.
 */
export function liveSet({ command, db, keyspace }: Context, ref: number): number {
  const { fieldExpiry } = keyspace;
  if (ref === 0 || !command.isWrite || !fieldExpiry.isDue(ref)) return ref;
  return fieldExpiry.deleteOldest(db, ref, Number.POSITIVE_INFINITY) ? ref : 0;
}

interface Options extends FieldRange {
  /** All of the members must exist (mxx), or none of them must exist (mnx). */
  readonly condition: 'mnx' | 'mxx' | undefined;
  readonly atMs: number;
  readonly keepsTimes: boolean;
}

/**
 * SADDEX key [MNX | MXX] [EX seconds | PX milliseconds | EXAT unix-time-seconds |
 * PXAT unix-time-milliseconds | KEEPTTL] MEMBERS count member [member ...]
 */
export function saddex(ctx: Context): void {
  const { args, keyspace, reply } = ctx;
  const { sets } = keyspace.values;
  const { bytes } = args;
  const options = readOptions(ctx);
  const { atMs, condition, end, first } = options;
  requireOnReplicas(ctx, 'saddex');
  const had = liveFields(ctx, ctx.writeType(1, types.set), first, end);
  const found: number[] = [];
  for (let i = first; i < end && had !== 0; i++) {
    if (sets.has(had, bytes, args.start(i), args.end(i))) found.push(i);
  }
  if (condition !== undefined && found.length !== (condition === 'mxx' ? end - first : 0)) {
    reply.integer(0);
  } else if (atMs !== noTime && isPast(ctx, atMs)) {
    const deleted = found.filter((i) => sets.remove(had, bytes, args.start(i), args.end(i)));
    if (deleted.length > 0) fieldsDeleted(ctx, setKind, had, deleted);
    reply.integer(deleted.length > 0 ? 1 : 0);
  } else {
    addAll(ctx, had === 0 ? newSet(ctx, 1, first, end - first) : had, options);
    reply.integer(1);
  }
}

function addAll(ctx: Context, ref: number, { atMs, end, first, keepsTimes }: Options): void {
  const { args, db, keyspace } = ctx;
  const { memberTimes, sets } = keyspace.values;
  const { bytes } = args;
  const named: number[] = [];
  for (let i = first; i < end; i++) {
    named.push(i);
    sets.add(ref, bytes, args.start(i), args.end(i));
    if (atMs !== noTime) memberTimes.setTime(ref, bytes, args.start(i), args.end(i), atMs);
    else if (!keepsTimes) memberTimes.clearTime(ref, bytes, args.start(i), args.end(i));
  }
  db.fieldsChanged(ref);
  ctx.changed(1, eventClasses.set, 'sadd');
  notifyFields(ctx, 'sadd', named, eventClasses.set);
  ctx.dirty(end - first - 1);
  if (atMs === noTime) return;
  ctx.notify(1, eventClasses.set, 'sexpire');
  notifyFields(ctx, 'sexpire', named, eventClasses.set);
  if (!ctx.isFed) return;
  RequestBuilder.of('SADDEX', args.slice(1), 'PXAT', atMs, 'MEMBERS', end - first)
    .addRange(args, first, end)
    .propagate(ctx);
}

/** Parses the options of SADDEX, which may come before or after the members. */
function readOptions(ctx: Context): Options {
  const { args } = ctx;
  let members: FieldRange | undefined;
  let condition: Options['condition'];
  let atMs = noTime;
  let keepsTimes = false;
  for (let i = 2; i < args.count; i++) {
    const unit = timeWords.find((known) => args.is(i, known));
    if (args.is(i, 'members')) {
      const countError = 'invalid number of members';
      members = fieldsAt(args, i, { countError, keyword: 'MEMBERS', earlier: members, step: 1 });
      i = members.end - 1;
    } else if (unit !== undefined || args.is(i, 'keepttl')) {
      if (keepsTimes || atMs !== noTime) {
        fail('ERR Only one of EX, PX, EXAT, PXAT or KEEPTTL arguments can be specified');
      }
      if (unit === undefined) keepsTimes = true;
      else if (i + 1 === args.count) fail('ERR missing expire time');
      else atMs = timeOf(ctx, unit, ++i);
    } else if (args.is(i, 'mxx') || args.is(i, 'mnx')) {
      if (condition !== undefined) fail('ERR Only one of MXX or MNX arguments can be specified');
      condition = args.is(i, 'mxx') ? 'mxx' : 'mnx';
    } else unknownArgument(args, i);
  }
  return { atMs, condition, keepsTimes, ...(members ?? fail('ERR missing MEMBERS argument')) };
}
