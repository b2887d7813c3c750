/**
 * The Raft protocol as a state machine. It takes messages and elapsed time, changes its log in
 * memory, and returns effects. It knows nothing of keys, clients, sockets or files, so a server
 * could run one for each shard. `test/model/raft.pml` is a model of these rules. This class passes
 * each input to the rules that it concerns: election.ts, following.ts or leadership.ts.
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
 *
 * invariants.ts asserts (1) to (3) after every input.
 */

import { assert } from '../../../common/base/assert.ts';
import type { Prng } from '../../../common/base/prng.ts';
import { termLeapMax } from './contradictions.ts';
import { Election } from './election.ts';
import { ElectionTimer, type Latency } from './election-timer.ts';
import { Following } from './following.ts';
import { Invariants } from './invariants.ts';
import type { CoreState, Leadership, LeadershipView } from './leadership.ts';
import { type Integrity, type MemberId, type Membership, votersChanged } from './membership.ts';
import type { CoreMessage, Effect, Entry, HardState, Log, LogBase, Why } from './protocol.ts';
import { because } from './protocol.ts';
import { type Role, Roles } from './roles.ts';

export interface ConsensusOptions {
  readonly id: MemberId;
  readonly log: Log;
  readonly hardState: HardState;
  readonly commitIndex: number;
  readonly electionTimeoutMs: number;
  readonly random: Prng;
}

export class Consensus {
  readonly id: MemberId;
  readonly #state: CoreState;
  readonly #timer: ElectionTimer;
  readonly #roles: Roles;
  readonly #election: Election;
  readonly #following: Following;
  readonly #invariants: Invariants;

  constructor(options: ConsensusOptions) {
    const { commitIndex, id, log } = options;
    const hardState = { ...options.hardState };
    this.id = id;
    this.#state = { id, log, hardState, commitIndex, nowMs: 0, heartbeatMs: 0 };
    this.#timer = new ElectionTimer(this.#state, options.random);
    this.#timer.electionTimeoutMs = options.electionTimeoutMs;
    this.#roles = new Roles(this.#state, this.#timer);
    this.#election = new Election(this.#state, this.#roles, this.#timer);
    this.#following = new Following(this.#state, this.#roles, this.#timer);
    this.#invariants = new Invariants(this.#state, this.#roles);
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
    return this.#roles.conflictIndex;
  }

  /** The time for which this member has been able to receive messages. */
  get nowMs(): number {
    return this.#state.nowMs;
  }

  get mayLead(): boolean {
    return this.#election.mayLead;
  }

  set mayLead(mayLead: boolean) {
    this.#election.mayLead = mayLead;
  }

  set campaignDelayMs(ms: number) {
    this.#election.campaignDelayMs = ms;
  }

  get latency(): Latency {
    return this.#timer.latency;
  }

  set latency(latency: Latency) {
    this.#timer.latency = latency;
  }

  get exchangeMs(): number {
    return this.#timer.exchangeMs;
  }

  get electionTimeoutMs(): number {
    return this.#timer.electionTimeoutMs;
  }

  set electionTimeoutMs(ms: number) {
    this.#timer.electionTimeoutMs = ms;
  }

  get heartbeatMs(): number {
    return this.#state.heartbeatMs;
  }

  get role(): Role['is'] {
    return this.#roles.current.is;
  }

  get leader(): MemberId | undefined {
    return this.#roles.leader;
  }

  get leadership(): LeadershipView | undefined {
    return this.#leadership;
  }

  get #leadership(): Leadership | undefined {
    return this.#roles.current.is === 'leader' ? this.#roles.current.state : undefined;
  }

  /** Ends an input, and returns its effects. */
  #end(): Effect[] {
    const effects = this.#roles.take();
    this.#invariants.check(effects);
    return effects;
  }

  // Inputs.

  tick(elapsedMs: number): Effect[] {
    const leadership = this.#leadership;
    this.#state.nowMs += elapsedMs;
    if (leadership === undefined) {
      this.#election.campaignIfDue();
    } else if (leadership.hasQuorumWithin(2 * this.#timer.electionTimeoutMs)) {
      leadership.advance();
      leadership.trackMembers();
    } else {
      this.#roles.becomeFollower(
        undefined,
        because('the leader lost contact with the majority', 'lost_majority'),
      );
    }
    return this.#end();
  }

  receive(from: MemberId, message: CoreMessage): Effect[] {
    if (from === this.id) this.#roles.refuse(from, "it has this member's ID");
    else if (message.term > this.term + termLeapMax)
      this.#roles.refuse(from, 'its term is out of range');
    else if (message.type === 'requestVote') this.#election.onRequestVote(from, message);
    else if (message.type === 'requestVoteReply') this.#election.onRequestVoteReply(from, message);
    else if (message.type === 'appendEntries') this.#following.onAppendEntries(from, message);
    else if (this.#roles.isCurrent(message.term)) {
      if (message.type === 'appendEntriesReply') this.#leadership?.acknowledged(from, message);
      else this.#election.onTimeoutNow(from);
    }
    return this.#end();
  }

  /** Sends what is due. Call it after entries were appended, and after each tick. */
  replicate(isForced = false): Effect[] {
    this.#leadership?.replicate(this.#roles.effects, isForced);
    return this.#end();
  }

  /** Call when `log.durableIndex` has advanced. */
  synced(): Effect[] {
    this.#leadership?.advance();
    this.#following.synced();
    return this.#end();
  }

  /** Call while a member is alive, but a long message or a long command delays its heartbeats. */
  receiving(from: MemberId): Effect[] {
    this.#following.receiving(from);
    this.#leadership?.receiving(from);
    return this.#end();
  }

  /**
   * Call when a member's connection to this one has closed. A dead leader is then replaced early.
   */
  disconnected(from: MemberId): Effect[] {
    this.#election.disconnected(from);
    return this.#end();
  }

  /** Appends a leader's entry, which must be the next one of its term. */
  propose(entry: Entry): void {
    const isOwn = this.#roles.current.is === 'leader' && entry.term === this.term;
    assert(isOwn, 'raft: only the leader of a term creates its entries');
    assert(entry.kind === 'data', 'raft: only the core creates entries without data');
    assert(entry.offset >= this.#state.log.lastOffset, 'raft: the offset never goes back');
    this.#state.log.append(entry);
  }

  /** Call before a snapshot from the leader is stored. The result is empty if it may be. */
  objectTo(from: MemberId, base: LogBase): Effect[] {
    this.#following.objectTo(from, base);
    return this.#end();
  }

  /** Call when a snapshot has become durable. It holds only committed entries. */
  snapshotStored(base: LogBase): void {
    const state = this.#state;
    const role = this.#roles.current;
    state.log.rebase(base);
    assert(state.log.termAt(base.index) === base.term, 'raft: the log continues its snapshot');
    const { lastIndex } = state.log;
    state.commitIndex = Math.min(Math.max(state.commitIndex, base.index), lastIndex);
    if (role.is === 'follower') role.matchIndex = Math.min(role.matchIndex, lastIndex);
    // The first snapshot of a group begins its first term.
    if (base.term > this.term) Object.assign(state.hardState, { term: base.term, votedFor: '' });
    assert(state.commitIndex >= base.index, 'raft: a snapshot holds only committed entries');
    this.#invariants.accept();
  }

  /** Call after `snapshotStored`, if the snapshot is from the leader. */
  installed(from: MemberId, index: number): Effect[] {
    this.#following.installed(from, index);
    return this.#end();
  }

  /** Stops leading. A `successor` must have the whole log. */
  resign(reason: Why, successor?: MemberId): Effect[] {
    if (this.#roles.current.is !== 'leader') return [];
    if (successor !== undefined) {
      const durableIndex = this.#leadership?.peers.get(successor)?.durableIndex;
      assert(durableIndex === this.#state.log.lastIndex, 'raft: a successor has the whole log');
      this.#roles.send(successor, { type: 'timeoutNow', term: this.term });
    }
    this.#roles.becomeFollower(undefined, reason);
    return this.#end();
  }

  /**
   * Makes a server without a log a member, which the leader verifies once it has caught up. Returns
   * false, and changes nothing, if `save` fails.
   */
  join(save: (hardState: HardState) => boolean): boolean {
    const { hardState } = this.#state;
    assert(this.role === 'follower', 'raft: a server without a group does not campaign');
    if (!save({ ...hardState, integrity: 'damaged' })) return false;
    hardState.integrity = 'damaged';
    this.#invariants.accept();
    return true;
  }

  /**
   * Replaces the membership by force, in a new term, and campaigns at once. Returns undefined, and
   * changes nothing, if `save` fails.
   */
  recover(membership: Membership, save: (hardState: HardState) => boolean): Effect[] | undefined {
    const { hardState, log } = this.#state;
    const next: HardState = { term: hardState.term + 1, votedFor: this.id, integrity: 'sound' };
    assert(this.leader === undefined, 'raft: only a group without a leader is recovered');
    if (!save(next)) return undefined;
    Object.assign(hardState, next);
    log.appendControl(next.term, membership);
    this.#roles.conflictIndex = 0;
    this.#roles.reason = because('an operator recovered the group');
    this.#roles.becomeFollower(undefined, this.#roles.reason);
    this.#timer.campaignAtMs = this.nowMs;
    this.#invariants.accept();
    return this.#end();
  }

  /** Records that this member's directory lacks entries that it has acknowledged. */
  distrust(): Effect[] {
    this.#state.hardState.integrity = 'damaged';
    this.#roles.effects.push({ do: 'save' });
    this.#roles.becomeFollower(undefined, because('the log of this member lacks entries'));
    return this.#end();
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
    assert(this.#state.log.membershipIndex > this.commitIndex, 'raft: a change awaits its commit');
  }

  /** Call when the leader is established. The quorum that committed its entry has verified it. */
  verifyLeader(): Effect[] {
    assert(this.#leadership?.isEstablished === true, 'raft: only a quorum verifies a member');
    if (this.#state.hardState.integrity === 'sound') return [];
    this.#state.hardState.integrity = 'sound';
    this.#roles.effects.push({ do: 'save' });
    return this.#end();
  }
}
