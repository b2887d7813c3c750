/**
 * The Raft protocol as a state machine. It takes messages and elapsed time, changes its log in
 * memory, and returns effects. It knows nothing of keys, clients, sockets or files, so a server
 * could run one for each shard. `test/model/raft.pml` is a model of these rules.
 *
 *   follower ──timeout──▶ pre-candidate ──quorum──▶ candidate ──quorum──▶ leader
 *      ▲────────── a higher term, the term's leader, or a lost quorum ──────────┘
 *
 * (1) Every change of role is announced as an effect, except that a pre-vote begins and ends
 *     silently.
 * (2) A member votes once per term, and only for a log that is at least as recent as its own.
 * (3) A committed entry is never replaced. A member does not follow a leader that lacks one.
 * (4) A member that hears from a leader ignores candidates, and a pre-vote changes no term. A
 *     member that returns or is half-connected therefore cannot depose a working leader.
 * (5) Time decides only when something is tried, never whether it is safe.
 * (6) Only the core changes the hard state, the commit index and the log's entries.
 * (7) No message makes an assertion fail. One that contradicts the protocol is refused.
 */

import { assert } from '../../base/assert.ts';
import type { Prng } from '../../base/prng.ts';
import {
  conflictWithEntries,
  conflictWithSnapshot,
  continuesOffset,
  hasOrderedTerms,
  termLeapMax,
} from './contradictions.ts';
import { type CoreState, Leadership, type LeadershipView } from './leadership.ts';
import {
  type Integrity,
  isQuorum,
  isVoter,
  type MemberId,
  type Membership,
  votersChanged,
  votersOf,
} from './membership.ts';
import type {
  AppendEntries,
  CoreMessage,
  Effect,
  Entry,
  HardState,
  Log,
  LogBase,
  RequestVote,
  RequestVoteReply,
  Why,
} from './protocol.ts';
import { because } from './protocol.ts';

interface Follower {
  readonly is: 'follower';
  readonly leader: MemberId | undefined;
  /** When the leader was last heard from. */
  heardMs: number;
  /** The log is known to match the leader's up to here. */
  matchIndex: number;
  acknowledgedIndex: number;
  round: number;
}

interface Candidate {
  readonly is: 'candidate';
  readonly isPreVote: boolean;
  readonly sinceMs: number;
  readonly votes: Map<MemberId, Integrity>;
}

type Role = Follower | Candidate | { readonly is: 'leader'; readonly state: Leadership };

export interface ConsensusOptions {
  readonly id: MemberId;
  readonly log: Log;
  readonly hardState: HardState;
  readonly commitIndex: number;
  readonly electionTimeoutMs: number;
  readonly random: Prng;
}

const handedOver = because('the leader handed over', 'handover');
const heartbeatsPerTimeout = 10;
/** After a leader's connection closes, the voters campaign in turn, this far apart. */
const staggerMs = 30;
/** Each vote that yields no leader doubles the time for the next, at most this often. */
const doublingsMax = 3;

/** The measured times of the slowest link and the slowest disk. */
export interface Latency {
  readonly roundTripMs: number;
  readonly syncMs: number;
}

export class Consensus {
  readonly id: MemberId;
  /** False while the member could not serve as leader, for example because its disk is full. */
  mayLead = true;
  /** For how long this member leaves an election to those that are preferred. */
  campaignDelayMs = 0;
  latency: Latency = { roundTripMs: 0, syncMs: 0 };
  readonly #state: CoreState;
  readonly #random: Prng;
  #role: Role = follower(undefined, 0);
  #effects: Effect[] = [];
  #electionTimeoutMs = 0;
  #conflictIndex = 0;
  #campaignAtMs = 0;
  #repliedMs = 0;
  /** The votes that this member has cast since it last knew a leader. */
  #votesCast = 0;
  /** Why the next election is held. */
  #reason = because('the member started', 'startup');

  constructor(options: ConsensusOptions) {
    const { commitIndex, id, log } = options;
    const hardState = { ...options.hardState };
    this.id = id;
    this.#state = { id, log, hardState, commitIndex, nowMs: 0, heartbeatMs: 0 };
    this.electionTimeoutMs = options.electionTimeoutMs;
    this.#random = options.random;
    assert(hardState.term >= log.lastTerm, 'raft: no entry is from a future term');
  }

  get hardState(): Readonly<HardState> {
    return this.#state.hardState;
  }

  get term(): number {
    return this.#state.hardState.term;
  }

  get integrity(): Integrity {
    return this.#state.hardState.integrity;
  }

  get commitIndex(): number {
    return this.#state.commitIndex;
  }

  /** A committed entry that the latest leader has replaced, or 0; see (3). */
  get conflictIndex(): number {
    return this.#conflictIndex;
  }

  /** The time for which this member has been able to receive messages. */
  get nowMs(): number {
    return this.#state.nowMs;
  }

  /** The time from a request to a reply that depends on the disk. A save takes two fsyncs. */
  get exchangeMs(): number {
    return this.latency.roundTripMs + 2 * this.latency.syncMs;
  }

  /**
   * The configured timeout, or the time for a save and a beacon's TLS connection if that is more.
   */
  get electionTimeoutMs(): number {
    const { roundTripMs, syncMs } = this.latency;
    return Math.max(this.#electionTimeoutMs, Math.ceil(4 * roundTripMs + 3 * syncMs));
  }

  set electionTimeoutMs(ms: number) {
    this.#electionTimeoutMs = ms;
    this.#state.heartbeatMs = ms / heartbeatsPerTimeout;
  }

  get heartbeatMs(): number {
    return this.#state.heartbeatMs;
  }

  get role(): Role['is'] {
    return this.#role.is;
  }

  get leader(): MemberId | undefined {
    const role = this.#role;
    if (role.is === 'leader') return this.id;
    return role.is === 'follower' ? role.leader : undefined;
  }

  get leadership(): LeadershipView | undefined {
    return this.#leadership;
  }

  get #leadership(): Leadership | undefined {
    return this.#role.is === 'leader' ? this.#role.state : undefined;
  }

  // Inputs.

  tick(elapsedMs: number): Effect[] {
    const leadership = this.#leadership;
    this.#state.nowMs += elapsedMs;
    if (leadership === undefined) {
      this.#campaignIfDue();
    } else if (leadership.hasQuorumWithin(2 * this.electionTimeoutMs)) {
      leadership.advance();
      leadership.trackMembers();
    } else {
      this.#becomeFollower(
        undefined,
        because('the leader lost contact with the majority', 'lost_majority'),
      );
    }
    return this.#take();
  }

  receive(from: MemberId, message: CoreMessage): Effect[] {
    if (message.term > this.term + termLeapMax) this.#refuse(from, 'its term is out of range');
    else if (message.type === 'requestVote') this.#onRequestVote(from, message);
    else if (message.type === 'requestVoteReply') this.#onRequestVoteReply(from, message);
    else if (message.type === 'appendEntries') this.#onAppendEntries(from, message);
    else if (this.#isCurrent(message.term)) {
      if (message.type === 'appendEntriesReply') this.#leadership?.acknowledged(from, message);
      else if (this.leader === from && this.#isEligible) {
        this.#reason = handedOver;
        this.#becomeCandidate('transfer');
      }
    }
    return this.#take();
  }

  /** Sends what is due. Call it after entries were appended, and after each tick. */
  replicate(isForced = false): Effect[] {
    this.#leadership?.replicate(this.#effects, isForced);
    return this.#take();
  }

  /** Call when `log.durableIndex` has advanced. */
  synced(): Effect[] {
    const { log } = this.#state;
    const role = this.#role;
    if (role.is === 'leader') role.state.advance();
    else if (role.is === 'follower') {
      if (Math.min(role.matchIndex, log.durableIndex) > role.acknowledgedIndex) this.#reply(role);
    }
    return this.#take();
  }

  /** Call while a member is alive, but a long message or a long command delays its heartbeats. */
  receiving(from: MemberId): Effect[] {
    const role = this.#role;
    if (role.is === 'follower' && role.leader === from && role.heardMs < this.nowMs) {
      this.#heard(role);
      if (this.nowMs - this.#repliedMs > 3 * this.heartbeatMs) this.#reply(role);
    }
    this.#leadership?.receiving(from);
    return this.#take();
  }

  /**
   * Call when a member's connection to this one has closed. A dead leader is then replaced early.
   */
  disconnected(from: MemberId): Effect[] {
    if (this.#role.is === 'follower' && this.#role.leader === from) {
      this.#becomeFollower(
        undefined,
        because('the connection from the leader closed', 'disconnect'),
      );
      const others = votersOf(this.#state.log.membership).filter(({ id }) => id !== from);
      const rank = others.findIndex(({ id }) => id === this.id);
      this.#campaignAtMs = this.nowMs + rank * staggerMs;
      this.#campaignIfDue();
    }
    return this.#take();
  }

  /** Appends a leader's entry, which must be the next one of its term. */
  propose(entry: Entry): void {
    const isOwn = this.#role.is === 'leader' && entry.term === this.term;
    assert(isOwn, 'raft: only the leader of a term creates its entries');
    this.#state.log.append(entry);
  }

  /** Call before a snapshot from the leader is stored. The result is empty if it may be. */
  objectTo(from: MemberId, base: LogBase): Effect[] {
    const index = conflictWithSnapshot(this.#state.log, this.#fixedIndex, base);
    if (base.term > this.term) this.#refuse(from, 'its snapshot is from a future term');
    else if (index > 0) this.#conflict(from, index);
    return this.#take();
  }

  /** Call when a snapshot has become durable. It holds only committed entries. */
  snapshotStored(base: LogBase): void {
    const state = this.#state;
    const role = this.#role;
    state.log.rebase(base);
    const { lastIndex } = state.log;
    state.commitIndex = Math.min(Math.max(state.commitIndex, base.index), lastIndex);
    if (role.is === 'follower') role.matchIndex = Math.min(role.matchIndex, lastIndex);
    // The first snapshot of a group begins its first term.
    if (base.term > this.term) Object.assign(state.hardState, { term: base.term, votedFor: '' });
  }

  /** Call after `snapshotStored`, if the snapshot is from the leader. */
  installed(from: MemberId, index: number): Effect[] {
    const role = this.#role;
    if (role.is === 'follower' && role.leader === from) {
      role.matchIndex = Math.max(role.matchIndex, index);
      this.#reply(role);
    }
    return this.#take();
  }

  /** Stops leading. A `successor` must have the whole log. */
  resign(reason: Why, successor?: MemberId): Effect[] {
    if (this.#role.is !== 'leader') return [];
    if (successor !== undefined) this.#send(successor, { type: 'timeoutNow', term: this.term });
    this.#becomeFollower(undefined, reason);
    return this.#take();
  }

  /**
   * Makes a server without a log a member, which the leader verifies once it has caught up. Returns
   * false, and changes nothing, if `save` fails.
   */
  join(save: (hardState: HardState) => boolean): boolean {
    const { hardState } = this.#state;
    if (!save({ ...hardState, integrity: 'damaged' })) return false;
    hardState.integrity = 'damaged';
    return true;
  }

  /**
   * Replaces the membership by force, in a new term, and campaigns at once. Returns undefined, and
   * changes nothing, if `save` fails.
   */
  recover(membership: Membership, save: (hardState: HardState) => boolean): Effect[] | undefined {
    const { hardState, log } = this.#state;
    const next: HardState = { term: hardState.term + 1, votedFor: this.id, integrity: 'sound' };
    if (!save(next)) return undefined;
    Object.assign(hardState, next);
    log.appendControl(next.term, membership);
    this.#conflictIndex = 0;
    this.#reason = because('an operator recovered the group');
    this.#becomeFollower(undefined, this.#reason);
    this.#campaignAtMs = this.nowMs;
    return this.#take();
  }

  /** Records that this member's directory lacks entries that it has acknowledged. */
  distrust(): Effect[] {
    this.#state.hardState.integrity = 'damaged';
    this.#effects.push({ do: 'save' });
    this.#becomeFollower(undefined, because('the log of this member lacks entries'));
    return this.#take();
  }

  /**
   * True if the membership may change: one change at a time, and only after an entry of this term
   * is committed, which rules out a competing change by an earlier leader.
   */
  get mayChangeMembership(): boolean {
    const isSettled = this.#state.log.membershipIndex <= this.commitIndex;
    return isSettled && this.#leadership?.isEstablished === true;
  }

  changeMembership(membership: Membership): void {
    assert(this.mayChangeMembership, 'raft: the previous membership is committed');
    assert(votersChanged(this.#state.log.membership, membership) <= 1, 'raft: one voter at a time');
    this.#state.log.appendControl(this.term, membership);
    this.#leadership?.trackMembers();
  }

  // Elections.

  get #isEligible(): boolean {
    const { id, log } = this.#state;
    if (!this.mayLead || this.#state.hardState.integrity === 'damaged') return false;
    // If its removal is not committed, a member may be the only one whose log can win.
    return isVoter(log.membership, id) || isVoter(log.membershipAt(this.commitIndex), id);
  }

  #campaignIfDue(): void {
    const dueMs = this.#campaignAtMs;
    if (this.nowMs < dueMs) return;
    if (this.leader !== undefined) {
      this.#becomeFollower(
        undefined,
        because(`no heartbeat for ${this.electionTimeoutMs} ms`, 'timeout'),
      );
      this.#campaignAtMs = dueMs;
    }
    // This member's own save may just have shown that the disks have become slow.
    const votingMs = this.#role.is === 'candidate' && !this.#role.isPreVote ? this.exchangeMs : 0;
    if (this.#isEligible && this.nowMs >= dueMs + votingMs + this.campaignDelayMs)
      this.#becomeCandidate('preVote');
  }

  #onRequestVote(from: MemberId, vote: RequestVote): void {
    const { hardState, log } = this.#state;
    const role = this.#role;
    const { isPreVote } = vote;
    const hasLeader =
      role.is === 'leader' ||
      (role.is === 'follower' &&
        role.leader !== undefined &&
        this.nowMs - role.heardMs < 0.75 * this.electionTimeoutMs);
    const isHeard = !hasLeader || vote.isTransfer;
    if (isHeard && !isPreVote) this.#isCurrent(vote.term, vote.isTransfer);
    const lead = vote.lastLogTerm - log.lastTerm || vote.lastLogIndex - log.lastIndex;
    const isFree = isPreVote
      ? vote.term > hardState.term && !(lead === 0 && this.#precedes(from))
      : vote.term === hardState.term && (hardState.votedFor === '' || hardState.votedFor === from);
    const isGranted = isHeard && isFree && lead >= 0;
    if (isGranted && !isPreVote) {
      hardState.votedFor = from;
      this.#effects.push({ do: 'save' });
      this.#awaitOutcome(1, 1.5);
    } else if (isGranted) {
      // Leave the election to that member for a while, to avoid a split vote.
      if (role.is === 'candidate' && role.isPreVote) this.#role = follower(undefined, this.nowMs);
      const waitMs = this.electionTimeoutMs / 4 + this.exchangeMs;
      this.#campaignAtMs = Math.max(this.#campaignAtMs, this.nowMs + waitMs);
    }
    const term = isGranted ? vote.term : hardState.term;
    this.#send(from, {
      type: 'requestVoteReply',
      term,
      isPreVote,
      isGranted,
      integrity: hardState.integrity,
    });
  }

  /** Of two members whose requests for pre-votes cross, the lower ID goes first. */
  #precedes(other: MemberId): boolean {
    const role = this.#role;
    const crossingMs = staggerMs + this.latency.roundTripMs;
    return role.is === 'candidate' && this.nowMs - role.sinceMs < crossingMs && this.id < other;
  }

  #onRequestVoteReply(
    from: MemberId,
    { isGranted, isPreVote, integrity, term }: RequestVoteReply,
  ): void {
    if (!isGranted) {
      this.#isCurrent(term);
      return;
    }
    const role = this.#role;
    if (role.is !== 'candidate' || role.isPreVote !== isPreVote) return;
    if (term !== this.term + (isPreVote ? 1 : 0)) return;
    role.votes.set(from, integrity);
    this.#count(role);
  }

  #count({ isPreVote, votes }: Candidate): void {
    if (!isQuorum(this.#state.log.membership, (id) => votes.get(id))) return;
    if (isPreVote) this.#becomeCandidate('vote');
    else this.#becomeLeader();
  }

  /** Adopts a higher term. Returns false if `term` is over. */
  #isCurrent(term: number, isTransfer = false): boolean {
    const { hardState } = this.#state;
    if (term <= hardState.term) return term === hardState.term;
    hardState.term = term;
    hardState.votedFor = '';
    this.#effects.push({ do: 'save' });
    // A refused candidate must not delay this member's own campaign.
    const campaignAtMs = this.#role.is === 'leader' ? undefined : this.#campaignAtMs;
    this.#becomeFollower(
      undefined,
      isTransfer ? handedOver : because(`another member began term ${term}`),
    );
    this.#campaignAtMs = campaignAtMs ?? this.#campaignAtMs;
    return true;
  }

  // Following.

  #onAppendEntries(from: MemberId, message: AppendEntries): void {
    const { hardState, log } = this.#state;
    if (!hasOrderedTerms(message)) {
      this.#refuse(from, 'the terms of its entries are out of order');
      return;
    }
    if (!this.#isCurrent(message.term)) {
      // The reply's term makes the old leader step down.
      this.#reply(follower(from, 0));
      return;
    }
    if (!this.#mayFollow(from, message)) return;
    if (this.leader !== from) this.#becomeFollower(from, because('a leader was found'));
    const role = this.#role as Follower;
    const { entries, prevLogIndex } = message;
    const isNewRound = message.round > role.round;
    role.round = Math.max(role.round, message.round);
    this.#heard(role);
    if (prevLogIndex > this.commitIndex && log.termAt(prevLogIndex) !== message.prevLogTerm) {
      this.#reply(role, prevLogIndex);
      return;
    }
    for (const entry of entries) {
      if (entry.index <= this.commitIndex || log.termAt(entry.index) === entry.term) continue;
      if (entry.index <= log.lastIndex) {
        log.truncate(entry.index);
        this.#effects.push({ do: 'truncated', index: entry.index });
      }
      if (!continuesOffset(log, entry)) {
        this.#refuse(from, `entry ${entry.index} has a wrong offset`);
        return;
      }
      log.append(entry);
    }
    role.matchIndex = Math.max(role.matchIndex, prevLogIndex + entries.length);
    this.#state.commitIndex = Math.max(
      this.commitIndex,
      Math.min(message.leaderCommit, role.matchIndex),
    );
    if (message.isVerified && hardState.integrity !== 'sound') {
      hardState.integrity = 'sound';
      // The member may have forgotten a vote in this term.
      hardState.votedFor = from;
      this.#effects.push({ do: 'save' });
    }
    // New entries are acknowledged once they are fsynced, unless the disk is far behind.
    const isPrompt = entries.length > 0 && this.nowMs - this.#repliedMs < this.heartbeatMs;
    if (isNewRound || !isPrompt || log.durableIndex >= role.matchIndex) this.#reply(role);
  }

  /** The entries up to here are committed, or known to match the current leader's. */
  get #fixedIndex(): number {
    const role = this.#role;
    return Math.max(this.commitIndex, role.is === 'follower' ? role.matchIndex : 0);
  }

  #mayFollow(from: MemberId, message: AppendEntries): boolean {
    const { commitIndex, log } = this.#state;
    const { entries, prevLogIndex, prevLogTerm } = message;
    if ((this.leader ?? from) !== from) {
      this.#refuse(from, `term ${message.term} has another leader`);
      return false;
    }
    const index = conflictWithEntries(log, this.#fixedIndex, message);
    if (index > 0) this.#conflict(from, index);
    if (this.#conflictIndex === 0 || index > 0) return index === 0;
    // After a conflict, a leader must show that it has all committed entries.
    if (prevLogIndex > commitIndex && log.termAt(prevLogIndex) !== prevLogTerm) {
      this.#reply(follower(from, 0), prevLogIndex);
    } else if (prevLogIndex + entries.length >= commitIndex) this.#conflictIndex = 0;
    return this.#conflictIndex === 0;
  }

  #conflict(from: MemberId, index: number): void {
    if (index > this.commitIndex) {
      this.#refuse(from, `it has changed its own entry ${index}`);
      return;
    }
    const why = `its log differs at entry ${index}, which is committed`;
    this.#conflictIndex = index;
    this.#refuse(from, why);
    if (this.leader !== undefined) this.#becomeFollower(undefined, because(why));
  }

  #refuse(from: MemberId, why: string): void {
    this.#effects.push({ do: 'refused', from, why });
  }

  #heard(role: Follower): void {
    role.heardMs = this.nowMs;
    this.#waitFor(1, 1.5);
  }

  #reply(role: Follower, rejectedIndex = 0): void {
    const { hardState, log } = this.#state;
    if (role.leader === undefined) return;
    let { matchIndex } = role;
    role.acknowledgedIndex = Math.min(matchIndex, log.durableIndex);
    if (rejectedIndex > log.lastIndex) matchIndex = log.lastIndex;
    else if (rejectedIndex > 0) {
      matchIndex = Math.max(this.commitIndex, log.termStart(rejectedIndex) - 1);
    }
    this.#repliedMs = this.nowMs;
    this.#send(role.leader, {
      type: 'appendEntriesReply',
      term: hardState.term,
      rejectedIndex,
      matchIndex,
      durableIndex: role.acknowledgedIndex,
      round: role.round,
      integrity: hardState.integrity,
    });
  }

  // Roles.

  #becomeFollower(leader: MemberId | undefined, reason: Why): void {
    if (this.leader !== undefined) this.#reason = reason;
    this.#role = follower(leader, this.nowMs);
    this.#waitFor(1, 1.5);
    this.#announce(leader === undefined ? reason : this.#reason);
  }

  #becomeCandidate(how: 'preVote' | 'vote' | 'transfer'): void {
    const { hardState, id, log } = this.#state;
    const isPreVote = how === 'preVote';
    const votes = new Map([[id, hardState.integrity]]);
    const role: Candidate = { is: 'candidate', isPreVote, sinceMs: this.nowMs, votes };
    const term = hardState.term + 1;
    this.#role = role;
    if (isPreVote) {
      this.#waitFor(0.1, 0.25);
      this.#campaignAtMs += this.latency.roundTripMs;
    } else {
      this.#awaitOutcome(0.5, 1);
      hardState.term = term;
      hardState.votedFor = id;
      this.#effects.push({ do: 'save' });
      this.#announce(this.#reason);
    }
    const last = { lastLogIndex: log.lastIndex, lastLogTerm: log.lastTerm };
    const isTransfer = how === 'transfer';
    for (const voter of votersOf(log.membership)) {
      if (voter.id === id) continue;
      this.#send(voter.id, { type: 'requestVote', term, isPreVote, isTransfer, ...last });
    }
    this.#count(role);
  }

  #becomeLeader(): void {
    assert(this.hardState.votedFor === this.id, 'raft: a leader has voted for itself');
    this.#conflictIndex = 0;
    this.#role = { is: 'leader', state: new Leadership(this.#state) };
    this.#announce(this.#reason);
  }

  #announce(reason: Why): void {
    const { hardState, leader } = this;
    const role = this.#role;
    if (leader !== undefined) this.#votesCast = 0;
    this.#effects.push({
      do: 'roleChanged',
      role: role.is,
      term: hardState.term,
      leader,
      ...reason,
    });
  }

  /** Call when the leader is established. The quorum that committed its entry has verified it. */
  verifyLeader(): Effect[] {
    assert(this.#leadership?.isEstablished === true, 'raft: only a quorum verifies a member');
    if (this.#state.hardState.integrity === 'sound') return [];
    this.#state.hardState.integrity = 'sound';
    return [{ do: 'save' }];
  }

  /** Backs off, because an election may take longer than any member has measured. */
  #awaitOutcome(least: number, most: number): void {
    const factor = 2 ** Math.min(this.#votesCast++, doublingsMax);
    this.#waitFor(factor * least, factor * most);
  }

  /** Schedules the next campaign at a random time in a range of election timeouts. */
  #waitFor(least: number, most: number): void {
    const share = least + (most - least) * this.#random.float();
    this.#campaignAtMs = this.nowMs + share * this.electionTimeoutMs;
  }

  #send(to: MemberId, message: CoreMessage): void {
    this.#effects.push({ do: 'send', to, message });
  }

  #take(): Effect[] {
    const effects = this.#effects;
    this.#effects = [];
    return effects;
  }
}

function follower(leader: MemberId | undefined, heardMs: number): Follower {
  return { is: 'follower', leader, heardMs, matchIndex: 0, acknowledgedIndex: 0, round: 0 };
}
