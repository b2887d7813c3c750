/** Copies the directories of a simulated group to other machines. */
import { Group } from './group.ts';

/** Returns the group of copies, not yet started. Its configuration names only its own addresses. */
export function copyOf(group: Group, prefix: string, args: readonly string[] = []): Group {
  const copy = new Group(group.world, { size: group.members.length, prefix, args, starts: false });
  for (const [i, member] of copy.members.entries()) {
    member.boot();
    copy.until('the directory exists', () => member.raft !== undefined);
    member.machine.stop();
    member.restore(group.members[i].files());
  }
  return copy;
}

export function boot(...groups: readonly Group[]): void {
  for (const { members } of groups) for (const member of members) member.boot();
}

export function stop(...groups: readonly Group[]): void {
  for (const { members } of groups) for (const { machine } of members) machine.stop();
}
