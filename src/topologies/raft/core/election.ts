/** The rules for campaigning and voting. They keep invariants (2) and (4) of consensus.ts. */
import { assert } from '../../../common/base/assert.ts';
import type { ElectionTimer } from './election-timer.ts';
import { type CoreState, Leadership } from './leadership.ts';
import { isQuorum, isVoter, type MemberId, votersOf } from './membership.ts';
import { because, type RequestVote, type RequestVoteReply } from './protocol.ts';
import { type Candidate, follower, handedOver, type Roles } from './roles.ts';

/** After a leader's connection closes, the voters campaign in turn, this far apart. */
const staggerMs = 30;

export class Election {
  /** False while the member could not serve as leader, for example because its disk is full. */
  mayLead = true;
  /** For how long this member leaves an election to those that are preferred. */
  campaignDelayMs = 0;
  readonly #state: CoreState;
  readonly #roles: Roles;
  readonly #timer: ElectionTimer;

  constructor(state: CoreState, roles: Roles, timer: ElectionTimer) {
    this.#state = state;
    this.#roles = roles;
    this.#timer = timer;
  }

  get #isEligible(): boolean {
    const { id, log } = this.#state;
    if (!this.mayLead || this.#state.hardState.integrity === 'damaged') return false;
    // If its removal is not committed, a member may be the only one whose log can win.
    return isVoter(log.membership, id) || isVoter(log.membershipAt(this.#state.commitIndex), id);
  }

  campaignIfDue(): void {
    const dueMs = this.#timer.campaignAtMs;
    if (this.#state.nowMs < dueMs) return;
    if (this.#roles.leader !== undefined) {
      this.#roles.becomeFollower(
        undefined,
        because(`no heartbeat for ${this.#timer.electionTimeoutMs} ms`, 'timeout'),
      );
      this.#timer.campaignAtMs = dueMs;
    }
    // This member's own save may just have shown that the disks have become slow.
    const votingMs =
      this.#roles.current.is === 'candidate' && !this.#roles.current.isPreVote
        ? this.#timer.exchangeMs
        : 0;
    if (this.#isEligible && this.#state.nowMs >= dueMs + votingMs + this.campaignDelayMs)
      this.#becomeCandidate('preVote');
  }

  disconnected(from: MemberId): void {
    if (this.#roles.current.is === 'follower' && this.#roles.current.leader === from) {
      this.#roles.becomeFollower(
        undefined,
        because('the connection from the leader closed', 'disconnect'),
      );
      const others = votersOf(this.#state.log.membership).filter(({ id }) => id !== from);
      const rank = others.findIndex(({ id }) => id === this.#state.id);
      this.#timer.campaignAtMs = this.#state.nowMs + rank * staggerMs;
      this.campaignIfDue();
    }
  }

  onTimeoutNow(from: MemberId): void {
    if (this.#roles.leader === from && this.#isEligible) {
      this.#roles.reason = handedOver;
      this.#becomeCandidate('transfer');
    }
  }

  onRequestVote(from: MemberId, vote: RequestVote): void {
    const { hardState, log } = this.#state;
    const role = this.#roles.current;
    const { isPreVote } = vote;
    const hasLeader =
      role.is === 'leader' ||
      (role.is === 'follower' &&
        role.leader !== undefined &&
        this.#state.nowMs - role.heardMs < 0.75 * this.#timer.electionTimeoutMs);
    const isHeard = !hasLeader || vote.isTransfer;
    if (isHeard && !isPreVote) this.#roles.isCurrent(vote.term, vote.isTransfer);
    const lead = vote.lastLogTerm - log.lastTerm || vote.lastLogIndex - log.lastIndex;
    const isFree = isPreVote
      ? vote.term > hardState.term && !(lead === 0 && this.#precedes(from))
      : vote.term === hardState.term && (hardState.votedFor === '' || hardState.votedFor === from);
    const isGranted = isHeard && isFree && lead >= 0;
    if (isGranted && !isPreVote) {
      assert(this.#roles.current.is !== 'leader', 'raft: a leader votes for no other member');
      assert(hardState.term === vote.term, 'raft: a vote belongs to the current term');
      assert(vote.lastLogTerm >= log.lastTerm, 'raft: no vote goes to an older log');
      hardState.votedFor = from;
      this.#roles.effects.push({ do: 'save' });
      this.#timer.awaitOutcome(1, 1.5);
    } else if (isGranted) {
      // Leave the election to that member for a while, to avoid a split vote.
      if (role.is === 'candidate' && role.isPreVote)
        this.#roles.current = follower(undefined, this.#state.nowMs);
      const waitMs = this.#timer.electionTimeoutMs / 4 + this.#timer.exchangeMs;
      this.#timer.campaignAtMs = Math.max(this.#timer.campaignAtMs, this.#state.nowMs + waitMs);
    }
    const term = isGranted ? vote.term : hardState.term;
    this.#roles.send(from, {
      type: 'requestVoteReply',
      term,
      isPreVote,
      isGranted,
      integrity: hardState.integrity,
    });
  }

  /** Of two members whose requests for pre-votes cross, the lower ID goes first. */
  #precedes(other: MemberId): boolean {
    const role = this.#roles.current;
    const crossingMs = staggerMs + this.#timer.latency.roundTripMs;
    return (
      role.is === 'candidate' &&
      this.#state.nowMs - role.sinceMs < crossingMs &&
      this.#state.id < other
    );
  }

  onRequestVoteReply(
    from: MemberId,
    { isGranted, isPreVote, integrity, term }: RequestVoteReply,
  ): void {
    if (!isGranted) {
      this.#roles.isCurrent(term);
      return;
    }
    const role = this.#roles.current;
    if (role.is !== 'candidate' || role.isPreVote !== isPreVote) return;
    if (term !== this.#state.hardState.term + (isPreVote ? 1 : 0)) return;
    role.votes.set(from, integrity);
    this.#count(role);
  }

  #count({ isPreVote, votes }: Candidate): void {
    assert(votes.has(this.#state.id), 'raft: a candidate has its own vote');
    if (!isQuorum(this.#state.log.membership, (id) => votes.get(id))) return;
    if (isPreVote) this.#becomeCandidate('vote');
    else this.#becomeLeader();
  }

  #becomeCandidate(how: 'preVote' | 'vote' | 'transfer'): void {
    const { hardState, id, log } = this.#state;
    const isPreVote = how === 'preVote';
    const votes = new Map([[id, hardState.integrity]]);
    const role: Candidate = { is: 'candidate', isPreVote, sinceMs: this.#state.nowMs, votes };
    const term = hardState.term + 1;
    const before = this.#roles.current;
    assert(before.is !== 'leader', 'raft: a leader does not campaign');
    assert(hardState.integrity !== 'damaged', 'raft: a damaged member does not campaign');
    if (how === 'vote') {
      assert(before.is === 'candidate' && before.isPreVote, 'raft: a vote follows a pre-vote');
    } else {
      const hasLeader = this.#roles.leader !== undefined;
      assert(hasLeader === (how === 'transfer'), 'raft: only a transfer deposes a known leader');
    }
    this.#roles.current = role;
    if (isPreVote) {
      this.#timer.waitFor(0.1, 0.25);
      this.#timer.campaignAtMs += this.#timer.latency.roundTripMs;
    } else {
      this.#timer.awaitOutcome(0.5, 1);
      hardState.term = term;
      hardState.votedFor = id;
      this.#roles.effects.push({ do: 'save' });
      this.#roles.announce(this.#roles.reason);
    }
    const last = { lastLogIndex: log.lastIndex, lastLogTerm: log.lastTerm };
    const isTransfer = how === 'transfer';
    for (const voter of votersOf(log.membership)) {
      if (voter.id === id) continue;
      this.#roles.send(voter.id, { type: 'requestVote', term, isPreVote, isTransfer, ...last });
    }
    this.#count(role);
  }

  #becomeLeader(): void {
    const { hardState, id } = this.#state;
    const before = this.#roles.current;
    assert(before.is === 'candidate' && !before.isPreVote, 'raft: a pre-vote elects no leader');
    assert(hardState.votedFor === id, 'raft: a leader has voted for itself');
    this.#roles.conflictIndex = 0;
    this.#roles.current = { is: 'leader', state: new Leadership(this.#state) };
    this.#roles.announce(this.#roles.reason);
  }
}
