/**
 * Checks Raft's own invariants after every event. They find a fault much earlier than its effect on
 * a client would.
 *
 *   R1  a term has at most one leader
 *   R2  members agree on every committed entry
 *   R3  a new leader has every committed entry
 *   R4  an entry is committed only when a majority has fsynced it
 *   R5  a member's term never decreases, and it votes once per term
 */
import { votersOf } from '../../../topologies/raft/core/membership.ts';
import type { Raft } from '../../../topologies/raft/raft.ts';
import { Observer } from '../harness/observer.ts';
import type { RaftMember } from './member.ts';

export class RaftObserver extends Observer<RaftMember> {
  readonly #leaders = new Map<number, Raft>();
  /** The term of each committed entry. */
  readonly #terms = new Map<number, number>();
  /** The latest committed entry, and the term in which it was committed. */
  #committed = { index: 0, term: 0 };
  readonly #checked = new WeakMap<Raft, number>();
  /** The latest run of each member ID. */
  readonly #runs = new Map<string, Raft>();
  readonly #votes = new Map<string, { readonly term: number; readonly votedFor: string }>();
  /** The members whose directories were tampered with, which voids their earlier promises. */
  readonly tampered = new Set<string>();

  /** The replication offset of the latest committed entry. */
  committedOffset = 1;

  override check({ name, raft }: RaftMember): void {
    if (raft === undefined || raft.state.group === '') return;
    const { consensus, log } = raft;
    const { id, term } = consensus;
    this.#runs.set(id, raft);
    if (raft.storage.unsaved === undefined) this.#checkVote(name, raft);
    if (consensus.leadership !== undefined && this.#leaders.get(term) !== raft) {
      const { index } = this.#committed;
      const known = log.termAt(index) ?? (index < log.firstIndex ? this.#terms.get(index) : 0);
      const isStale = term > this.#committed.term && index > 0 && known !== this.#terms.get(index);
      if (this.#leaders.has(term)) this.report('R1', `${name} is a second leader of term ${term}`);
      if (isStale) this.report('R3', `${name} leads term ${term} without entry ${index}`);
      this.#leaders.set(term, raft);
      this.count('elections');
    }
    for (let index = (this.#checked.get(raft) ?? 0) + 1; index <= consensus.commitIndex; index++) {
      const own = log.termAt(index);
      if (own === undefined) continue;
      if (own !== (this.#terms.get(index) ?? own)) this.report('R2', `${name} differs at ${index}`);
      this.#terms.set(index, own);
    }
    this.#checked.set(raft, consensus.commitIndex);
    if (consensus.commitIndex > this.#committed.index) this.#checkCommit(name, raft);
  }

  #checkVote(name: string, { consensus: { id, hardState } }: Raft): void {
    const { term, votedFor } = hardState;
    const before = this.tampered.has(id) ? undefined : this.#votes.get(id);
    if (before?.term === term && before.votedFor === votedFor) return;
    this.#votes.set(id, { term, votedFor });
    if (before === undefined || term > before.term) return;
    // A member that was not sound gives its vote to the leader that verifies it.
    const isLeader = this.#leaders.get(term)?.state.id === votedFor;
    if (term < before.term || (before.votedFor !== '' && !isLeader)) {
      this.report('R5', `${name} has forgotten its vote in term ${before.term}`);
    }
  }

  #checkCommit(name: string, { consensus: { commitIndex: index, term }, log }: Raft): void {
    this.#committed = { index, term };
    this.committedOffset = log.offsetAt(index) ?? log.lastOffset;
    const memberships = [log.membership, log.membershipAt(index), log.membershipAt(index - 1)];
    const isStored = memberships.some((membership) => {
      const voters = votersOf(membership);
      const storing = voters.filter(({ id }) => {
        const theirs = this.#runs.get(id)?.log;
        const isSame = (theirs?.termAt(index) ?? log.termAt(index)) === log.termAt(index);
        return this.tampered.has(id) || ((theirs?.durableIndex ?? 0) >= index && isSame);
      });
      return 2 * storing.length > voters.length;
    });
    if (!isStored) this.report('R4', `${name} committed entry ${index}, which no majority has`);
  }
}
