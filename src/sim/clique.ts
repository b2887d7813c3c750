/** Finds a group of simulated machines that can all reach each other. */
import type { Machine } from './machine.ts';

/**
 * Greedily finds a large subset of members that can all reach each other. If there is no network
 * partition, the result contains all members.
 */
export function largestClique<Member extends { readonly machine: Machine }>(
  members: readonly Member[],
): readonly Member[] {
  const reaches = (one: Member, other: Member): boolean => {
    const { wire } = one.machine.world;
    const { machine } = other;
    return !wire.isCut(one.machine, machine) && !wire.isCut(machine, one.machine);
  };
  let most: readonly Member[] = [];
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
