/**
 * The TTLs that SMOVE and the STORE commands carry from their sources to the destination.
 *
 * (1) Starling 0.2.0 dropped these TTLs. Its logs and replication streams must give the same data
 *     as they did then. A session that repeats another server's commands therefore carries none,
 *     unless that server is known to be Redis (`Session.carriesMemberTimes`).
 * (2) Each carried TTL is therefore propagated by a command of its own, after the command that
 *     carried it. That also keeps a replica equal that runs 0.2.0.
 */
import { asciiUpper } from '../../base/ascii.ts';
import type { Context } from '../../engine/context.ts';
import type { FeedPart } from '../../engine/feed.ts';
import { noTime } from '../../values/hash.ts';
import { SetCursor } from '../../values/set-cursor.ts';
import { hasTimes } from '../../values/timed-root.ts';

/** The most members in one propagated command. */
const membersPerCommand = 1024;

/** The members that were given each expiry time, for `propagateTimes`. */
export type CarriedTimes = ReadonlyMap<number, readonly Uint8Array[]>;

/** Gives each member of `result` the earliest expiry time that it has in any of the sources. */
export function carryTimes(ctx: Context, result: number, sources: readonly number[]): CarriedTimes {
  const { arena, values } = ctx.keyspace;
  const { memberTimes } = values;
  const carried = new Map<number, Uint8Array[]>();
  const timed = sources.filter((ref) => ref !== 0 && hasTimes(arena, ref));
  if (timed.length === 0 || !ctx.session.carriesMemberTimes) return carried;
  const cursor = new SetCursor(arena);
  for (cursor.begin(result); cursor.next(); ) {
    const { bytes, end, start } = cursor.member;
    const member = bytes.slice(start, end);
    let earliestMs = Number.POSITIVE_INFINITY;
    for (const ref of timed) {
      const atMs = memberTimes.timeOf(ref, member, 0, member.length);
      if (atMs >= 0) earliestMs = Math.min(earliestMs, atMs);
    }
    if (earliestMs === Number.POSITIVE_INFINITY) continue;
    if (carried.get(earliestMs)?.push(member) === undefined) carried.set(earliestMs, [member]);
  }
  for (const [atMs, members] of carried) {
    for (const member of members) memberTimes.setTime(result, member, 0, member.length, atMs);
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
  propagateTimes(ctx, 2, new Map([[atMs, [member]]]));
  return true;
}

/** Propagates the command, and then the TTLs of the set at argument `index`; see (2). */
export function propagateTimes(ctx: Context, index: number, carried: CarriedTimes): void {
  const { args, db, engine } = ctx;
  if (carried.size === 0 || !ctx.isFed) return;
  const request = Array.from({ length: args.count }, (_, i) => args.copy(i));
  engine.propagateAs(db.index, [asciiUpper(ctx.command.name), ...request.slice(1)]);
  for (const [atMs, members] of carried) {
    const key = request[index];
    const head: FeedPart[] = atMs === noTime ? ['SPERSIST', key] : ['SPEXPIREAT', key, atMs];
    for (let at = 0; at < members.length; at += membersPerCommand) {
      const some = members.slice(at, at + membersPerCommand);
      engine.propagateAs(db.index, [...head, 'MEMBERS', some.length, ...some]);
    }
  }
}
