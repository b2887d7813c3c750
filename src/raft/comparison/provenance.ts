/**
 * Whose data this member has. A member that loads a leader's snapshot repeats every difference that
 * the leader has, so the two are one witness until a pass has found all members equal.
 *
 * (1) The record is in the `state` file, because it must outlast restarts and changes of leader.
 * (2) A pass at the snapshot's own entry may have preceded the snapshot, so it confirms nothing.
 */

import type { MemberId } from '../core/membership.ts';
import { hasFeature } from '../features.ts';
import type { Snapshot } from '../storage/snapshot-store.ts';
import type { ComparisonHost } from './host.ts';

export class Provenance {
  readonly #raft: ComparisonHost;

  constructor(raft: ComparisonHost) {
    this.#raft = raft;
  }

  /** The member whose data this one has copied, or empty if it is a witness of its own. */
  get source(): MemberId {
    return this.#raft.state.copy?.source ?? '';
  }

  /** Called before a leader's snapshot becomes current. */
  copying(source: MemberId, { index, membership }: Snapshot): void {
    const { state } = this.#raft;
    // The founder's data is right by definition.
    if (!hasFeature(state.version, 'comparison') || membership.awaited.length > 0) return;
    state.copy = { source, index };
    this.#raft.saveState();
  }

  /** Called when all members were equal in a pass that began at this entry. */
  confirmed(index: number): void {
    const { state } = this.#raft;
    if (state.copy === undefined || index <= state.copy.index) return;
    delete state.copy;
    this.#raft.saveState();
  }
}
