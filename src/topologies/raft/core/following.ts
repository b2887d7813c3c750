/**
 * The rules by which a member accepts a leader's entries and snapshots, and acknowledges them. They
 * keep invariant (3) of consensus.ts.
 */
import { assert } from '../../../common/base/assert.ts';
import {
  conflictWithEntries,
  conflictWithSnapshot,
  continuesOffset,
  hasOrderedTerms,
} from './contradictions.ts';
import type { ElectionTimer } from './election-timer.ts';
import type { CoreState } from './leadership.ts';
import type { MemberId } from './membership.ts';
import { type AppendEntries, because, type LogBase } from './protocol.ts';
import { type Follower, follower, type Roles } from './roles.ts';

export class Following {
  readonly #state: CoreState;
  readonly #roles: Roles;
  readonly #timer: ElectionTimer;
  #repliedMs = 0;

  constructor(state: CoreState, roles: Roles, timer: ElectionTimer) {
    this.#state = state;
    this.#roles = roles;
    this.#timer = timer;
  }

  onAppendEntries(from: MemberId, message: AppendEntries): void {
    const { hardState, log } = this.#state;
    if (!hasOrderedTerms(message)) {
      this.#roles.refuse(from, 'the terms of its entries are out of order');
      return;
    }
    if (!this.#roles.isCurrent(message.term)) {
      // The reply's term makes the old leader step down.
      this.#reply(follower(from, 0));
      return;
    }
    if (!this.#mayFollow(from, message)) return;
    if (this.#roles.leader !== from)
      this.#roles.becomeFollower(from, because('a leader was found'));
    const role = this.#roles.current;
    assert(role.is === 'follower' && role.leader === from, 'raft: only a follower takes entries');
    assert(message.term === hardState.term, 'raft: entries come from the current term');
    const { entries, prevLogIndex } = message;
    const isNewRound = message.round > role.round;
    role.round = Math.max(role.round, message.round);
    this.#heard(role);
    if (
      prevLogIndex > this.#state.commitIndex &&
      log.termAt(prevLogIndex) !== message.prevLogTerm
    ) {
      this.#reply(role, prevLogIndex);
      return;
    }
    for (const entry of entries) {
      if (entry.index <= this.#state.commitIndex || log.termAt(entry.index) === entry.term)
        continue;
      if (entry.index <= log.lastIndex) {
        assert(entry.index > this.#fixedIndex, 'raft: a committed or matching entry stays');
        log.truncate(entry.index);
        this.#roles.effects.push({ do: 'truncated', index: entry.index });
      }
      if (!continuesOffset(log, entry)) {
        this.#roles.refuse(from, `entry ${entry.index} has a wrong offset`);
        return;
      }
      assert(entry.term <= hardState.term, 'raft: no entry is from a future term');
      log.append(entry);
    }
    role.matchIndex = Math.max(role.matchIndex, prevLogIndex + entries.length);
    this.#state.commitIndex = Math.max(
      this.#state.commitIndex,
      Math.min(message.leaderCommit, role.matchIndex),
    );
    if (message.isVerified && hardState.integrity !== 'sound') {
      hardState.integrity = 'sound';
      // The member may have forgotten a vote in this term.
      hardState.votedFor = from;
      this.#roles.effects.push({ do: 'save' });
    }
    // New entries are acknowledged once they are fsynced, unless the disk is far behind.
    const isPrompt =
      entries.length > 0 && this.#state.nowMs - this.#repliedMs < this.#state.heartbeatMs;
    if (isNewRound || !isPrompt || log.durableIndex >= role.matchIndex) this.#reply(role);
  }

  synced(): void {
    const { log } = this.#state;
    const role = this.#roles.current;
    if (role.is !== 'follower') return;
    if (Math.min(role.matchIndex, log.durableIndex) > role.acknowledgedIndex) this.#reply(role);
  }

  receiving(from: MemberId): void {
    const role = this.#roles.current;
    if (role.is === 'follower' && role.leader === from && role.heardMs < this.#state.nowMs) {
      this.#heard(role);
      if (this.#state.nowMs - this.#repliedMs > 3 * this.#state.heartbeatMs) this.#reply(role);
    }
  }

  objectTo(from: MemberId, base: LogBase): void {
    const index = conflictWithSnapshot(this.#state.log, this.#fixedIndex, base);
    if (base.term > this.#state.hardState.term)
      this.#roles.refuse(from, 'its snapshot is from a future term');
    else if (index > 0) this.#conflict(from, index);
  }

  installed(from: MemberId, index: number): void {
    const role = this.#roles.current;
    if (role.is === 'follower' && role.leader === from) {
      role.matchIndex = Math.max(role.matchIndex, index);
      this.#reply(role);
    }
  }

  /** The entries up to here are committed, or known to match the current leader's. */
  get #fixedIndex(): number {
    const role = this.#roles.current;
    return Math.max(this.#state.commitIndex, role.is === 'follower' ? role.matchIndex : 0);
  }

  #mayFollow(from: MemberId, message: AppendEntries): boolean {
    const { commitIndex, log } = this.#state;
    const { entries, prevLogIndex, prevLogTerm } = message;
    if ((this.#roles.leader ?? from) !== from) {
      this.#roles.refuse(from, `term ${message.term} has another leader`);
      return false;
    }
    const index = conflictWithEntries(log, this.#fixedIndex, message);
    if (index > 0) this.#conflict(from, index);
    if (this.#roles.conflictIndex === 0 || index > 0) return index === 0;
    // After a conflict, a leader must show that it has all committed entries.
    if (prevLogIndex > commitIndex && log.termAt(prevLogIndex) !== prevLogTerm) {
      this.#reply(follower(from, 0), prevLogIndex);
    } else if (prevLogIndex + entries.length >= commitIndex) this.#roles.conflictIndex = 0;
    return this.#roles.conflictIndex === 0;
  }

  #conflict(from: MemberId, index: number): void {
    if (index > this.#state.commitIndex) {
      this.#roles.refuse(from, `it has changed its own entry ${index}`);
      return;
    }
    const why = `its log differs at entry ${index}, which is committed`;
    this.#roles.conflictIndex = index;
    this.#roles.refuse(from, why);
    if (this.#roles.leader !== undefined) this.#roles.becomeFollower(undefined, because(why));
  }

  #heard(role: Follower): void {
    role.heardMs = this.#state.nowMs;
    this.#timer.waitFor(1, 1.5);
  }

  #reply(role: Follower, rejectedIndex = 0): void {
    const { hardState, log } = this.#state;
    if (role.leader === undefined) return;
    let { matchIndex } = role;
    role.acknowledgedIndex = Math.min(matchIndex, log.durableIndex);
    if (rejectedIndex > log.lastIndex) matchIndex = log.lastIndex;
    else if (rejectedIndex > 0) {
      matchIndex = Math.max(this.#state.commitIndex, log.termStart(rejectedIndex) - 1);
    }
    assert(
      role.acknowledgedIndex <= log.durableIndex,
      'raft: only fsynced entries are acknowledged',
    );
    assert(matchIndex <= log.lastIndex, 'raft: a member claims no entry that it lacks');
    this.#repliedMs = this.#state.nowMs;
    this.#roles.send(role.leader, {
      type: 'appendEntriesReply',
      term: hardState.term,
      rejectedIndex,
      matchIndex,
      durableIndex: role.acknowledgedIndex,
      round: role.round,
      integrity: hardState.integrity,
    });
  }
}
