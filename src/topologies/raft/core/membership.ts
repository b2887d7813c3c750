/**
 * The members of a group, and the rule that decides whether some of them are a quorum.
 *
 * (1) A member is its ID, which is created with its directory. A server that returns with an empty
 *     directory is therefore a new member, and cannot vote in place of the old one.
 * (2) Consecutive memberships differ by at most one voter, so their majorities overlap.
 */

export type MemberId = string;

export interface Member {
  readonly id: MemberId;
  /** `host:port` */
  readonly address: string;
  /** A member that is not a voter is a learner: it receives the log but is in no quorum. */
  readonly isVoter: boolean;
}

export interface Membership {
  readonly members: readonly Member[];
  /** The addresses of founding members that are not voters yet. Clients wait until it is empty. */
  readonly awaited: readonly string[];
  /** Recently removed members, which rejoin only on an operator's command. */
  readonly removed: readonly MemberId[];
}

/**
 * How far a member's directory can be trusted to hold what the member has promised.
 *
 *   sound       nothing is known to be wrong with it
 *   unverified  it has no log file
 *   damaged     it is known to lack entries
 */
export type Integrity = 'sound' | 'unverified' | 'damaged';

export const integrities: readonly Integrity[] = ['sound', 'unverified', 'damaged'];

export const noMembers: Membership = { members: [], awaited: [], removed: [] };

export function memberOf({ members }: Membership, id: MemberId): Member | undefined {
  return members.find((member) => member.id === id);
}

export function isVoter(membership: Membership, id: MemberId): boolean {
  return memberOf(membership, id)?.isVoter === true;
}

export function votersOf({ members }: Membership): Member[] {
  return members.filter((member) => member.isVoter);
}

/**
 * Returns true if the members that agree are a quorum. `agreeing` returns the integrity of a member
 * that agrees, and undefined for any other.
 *
 * Only sound voters count toward a majority. If all voters agree, their integrity matters less:
 * every committed entry is on a majority, so one of them still has it unless a majority is damaged.
 * This lets a group start although none of its members is sound. With one or two voters, the
 * exception applies only if none is sound: the membership may be outdated, and the one lost log may
 * be the only one of them that had its successor.
 */
export function isQuorum(
  { members }: Membership,
  agreeing: (id: MemberId) => Integrity | undefined,
): boolean {
  let voters = 0;
  let all = 0;
  let sound = 0;
  let damaged = 0;
  for (const member of members) {
    if (!member.isVoter) continue;
    voters++;
    const integrity = agreeing(member.id);
    if (integrity !== undefined) all++;
    if (integrity === 'sound') sound++;
    if (integrity === 'damaged') damaged++;
  }
  const majority = Math.floor(voters / 2) + 1;
  if (sound >= majority) return true;
  return voters > 0 && all === voters && damaged < majority && (voters >= 3 || sound === 0);
}

/** Returns the number of members that are a voter in exactly one of the two memberships. */
export function votersChanged(before: Membership, after: Membership): number {
  const gone = votersOf(before).filter(({ id }) => !isVoter(after, id));
  const added = votersOf(after).filter(({ id }) => !isVoter(before, id));
  return gone.length + added.length;
}
