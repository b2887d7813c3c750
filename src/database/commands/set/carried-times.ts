/**
 * The TTLs that SMOVE and the STORE commands carry from their sources to the destination.
 *
 * (1) Starling 0.2.0 dropped these TTLs. Its logs and replication streams must give the same data
 *     as they did then. A session that repeats another server's commands therefore carries none,
 *     unless that server is known to be Redis (`Session.carriesMemberTimes`).
 * (2) Each carried TTL is therefore propagated by a command of its own, after the command that
 *     carried it.
 */
import { asciiUpper } from '../../../common/base/ascii.ts';
import { ByteList } from '../../../storage/structures/byte-list.ts';
import { sortedIndexes } from '../../../storage/structures/index-sort.ts';
import { noTime } from '../../../storage/values/hash.ts';
import { SetCursor } from '../../../storage/values/set-cursor.ts';
import { hasTimes } from '../../../storage/values/timed-root.ts';
import type { Context } from '../../engine/context.ts';
import type { FeedPart } from '../../engine/feed.ts';
import { RequestBuilder } from '../../engine/large-requests/request-builder.ts';

/** The most members in one propagated command. */
const membersPerCommand = 1024;

/** The members that were given an expiry time, for `propagateTimes`. */
export interface CarriedTimes {
  readonly members: ByteList;
  readonly timesMs: number[];
}

/** Gives each member of `result` the earliest expiry time that it has in any of the sources. */
export function carryTimes(ctx: Context, result: number, sources: readonly number[]): CarriedTimes {
  const { arena, values } = ctx.keyspace;
  const { memberTimes } = values;
  const carried = { members: new ByteList(), timesMs: [] as number[] };
  const timed = sources.filter((ref) => ref !== 0 && hasTimes(arena, ref));
  if (timed.length === 0 || !ctx.session.carriesMemberTimes) return carried;
  const cursor = new SetCursor(arena);
  for (cursor.begin(result); cursor.next();) {
    const { bytes, end, start } = cursor.member;
    const member = bytes.slice(start, end);
    let earliestMs = Number.POSITIVE_INFINITY;
    for (const ref of timed) {
      const atMs = memberTimes.timeOf(ref, member, 0, member.length);
      if (atMs >= 0) earliestMs = Math.min(earliestMs, atMs);
    }
    if (earliestMs === Number.POSITIVE_INFINITY) continue;
    carried.members.push(member, 0, member.length);
    carried.timesMs.push(earliestMs);
  }
  const { members, timesMs } = carried;
  for (let i = 0; i < members.length; i++) {
    memberTimes.setTime(result, members.bytes(i), members.start(i), members.end(i), timesMs[i]);
  }
  return carried;
}

/**
 * Gives the member that SMOVE has added to `target` the expiry time that it had in the source, or
 * none if `atMs` is `noTime`. Returns true if that changed its TTL.
 */
export function moveTime(ctx: Context, target: number, atMs: number): boolean {
  const { args, db, keyspace, session } = ctx;
  const { memberTimes } = keyspace.values;
  if (atMs === noTime && !hasTimes(keyspace.arena, target)) return false;
  const member = args.copy(3);
  const hadMs = memberTimes.timeOf(target, member, 0, member.length);
  if (hadMs === atMs || !session.carriesMemberTimes) return false;
  if (atMs === noTime) memberTimes.clearTime(target, member, 0, member.length);
  else memberTimes.setTime(target, member, 0, member.length, atMs);
  db.fieldsChanged(target);
  const members = new ByteList();
  members.push(member, 0, member.length);
  propagateTimes(ctx, 2, { members, timesMs: [atMs] });
  return true;
}

/** Propagates the command, and then the TTLs of the set at argument `index`; see (2). */
export function propagateTimes(ctx: Context, index: number, carried: CarriedTimes): void {
  const { members, timesMs } = carried;
  if (members.length === 0 || !ctx.isFed) return;
  RequestBuilder.of(asciiUpper(ctx.command.name)).addRange(ctx.args, 1).propagate(ctx);
  const key = ctx.args.slice(index);
  const order = sortedIndexes(members.length, (a, b) => timesMs[a] - timesMs[b]);
  for (let at = 0; at < order.length;) {
    const atMs = timesMs[order[at]];
    const end = Math.min(order.length, at + membersPerCommand);
    const some: Uint8Array[] = [];
    while (at < end && timesMs[order[at]] === atMs) some.push(members.view(order[at++]));
    const head: FeedPart[] = atMs === noTime ? ['SPERSIST', key] : ['SPEXPIREAT', key, atMs];
    ctx.propagateAs(...head, 'MEMBERS', some.length, ...some);
  }
}
