/** Finds a group of simulated machines that can all reach each other. */
import type { Member } from './harness/member.ts';

/**
 * Greedily finds a large subset of members that can all reach each other. If there is no network
 * partition, the result contains all members.
 */
export function largestClique<M extends Member>(members: readonly M[]): readonly M[] {
  let most: readonly M[] = [];
  for (const first of members) {
    if (most.includes(first)) continue;
    const found = [first];
    for (const member of members) {
      if (member !== first && found.every((each) => reaches(each, member))) found.push(member);
    }
    if (found.length > most.length) most = found;
    if (most.length === members.length) break;
  }
  return most;
}

/** Returns true if traffic passes between the two members in both directions. */
export function reaches({ machine: one }: Member, { machine: other }: Member): boolean {
  return !one.world.wire.isCut(one, other) && !one.world.wire.isCut(other, one);
}
