/**
 * Whose data this member has. A member that loads a leader's snapshot repeats every difference that
 * the leader has, so the two are one witness until a pass has found all members equal.
 *
 * (1) The record is in the `state` file, because it must outlast restarts and changes of leader.
 * (2) A pass at the snapshot's own entry may have preceded the snapshot, so it confirms nothing.
 */

import type { MemberId } from '../core/membership.ts';
import type { LocalMember } from '../local-member.ts';
import type { Snapshot } from '../storage/snapshot-store.ts';

/** Called before a leader's snapshot becomes current. */
export function recordCopy(raft: LocalMember, source: MemberId, snapshot: Snapshot): void {
  const { index, membership } = snapshot;
  // The founder's data is right by definition.
  if (membership.awaited.length > 0) return;
  raft.state.copy = { source, index };
  raft.saveState();
}

/** Called when all members were equal in a pass that began at this entry. */
export function confirmCopy(raft: LocalMember, index: number): void {
  if (raft.state.copy === undefined || index <= raft.state.copy.index) return;
  delete raft.state.copy;
  raft.saveState();
}
