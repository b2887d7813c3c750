/**
 * Reports changes of leader: in the log, the journal, INFO and a list for operators.
 */

import type { MemberId } from '../core/membership.ts';
import { causes, type RoleChange } from '../core/protocol.ts';
import type { LeaderHost } from './host.ts';

const electionsMax = 64;
/** A sender repeats a message that was refused, so refusals are logged only this often. */
const refusalPeriodMs = 60_000;

export interface Election {
  /** Unix milliseconds. */
  readonly atMs: number;
  readonly term: number;
  /** The new leader's address. */
  readonly leader: string;
  /** Why this member lost the previous leader. */
  readonly reason: string;
  /** For how long this member knew no leader. */
  readonly leaderlessMs: number;
}

export class Elections {
  /** The latest changes of leader that this member has seen, oldest first. */
  readonly recent: Election[] = [];
  /** The number of changes of leader that this member has seen. */
  count = 0;
  /** Called when this member has won an election. */
  onWon: ((term: number) => void) | undefined;
  previousAddress: string | undefined;
  readonly #raft: LeaderHost;
  readonly #countsByCause = causes.map(() => 0);
  #leader: MemberId | undefined;
  #term = 0;
  #lostUs = 0;
  #refusedMs = Number.NEGATIVE_INFINITY;
  #hadConflict = false;

  constructor(raft: LeaderHost) {
    this.#raft = raft;
    this.#lostUs = raft.host.engine.monotonicUs();
  }

  /** The changes of leader by reason, in the form `startup=1,handover=0`. */
  get reasons(): string {
    return causes.map((name, i) => `${name}=${this.#countsByCause[i]}`).join();
  }

  roleChanged({ cause, leader, reason, role, term }: RoleChange): void {
    const { consensus, host, journal } = this.#raft;
    const { id } = consensus;
    const nowUs = host.engine.monotonicUs();
    if (this.#leader !== undefined && leader !== this.#leader) {
      const name = this.#leader === id ? 'This member' : this.#raft.nameOf(this.#leader);
      this.previousAddress = this.#raft.nameOf(this.#leader);
      this.#lostUs = nowUs;
      host.log.write('warning', `${name} is no longer the Raft leader: ${reason}`, 'journaled');
      journal.add('leader-lost', this.previousAddress, reason);
    }
    if (role === 'candidate') {
      host.log.write('notice', `Starting a Raft election for term ${term}: ${reason}`);
      journal.add('election-started', this.#raft.nameOf(id), `term ${term}: ${reason}`);
    }
    const isNew = leader !== undefined && leader !== this.#leader;
    this.#leader = leader;
    if (!isNew) return;
    this.#hadConflict = false;
    const address = this.#raft.nameOf(leader);
    const name = leader === id ? `This member (${address})` : address;
    host.log.write('notice', `${name} is the Raft leader in term ${term}`);
    journal.add('leader-elected', address, String(term));
    if (term === this.#term) return;
    this.#term = term;
    this.count++;
    if (leader === id) this.onWon?.(term);
    this.#countsByCause[causes.indexOf(cause)]++;
    const leaderlessMs = Math.round((nowUs - this.#lostUs) / 1000);
    const atMs = host.engine.keyspace.nowMs;
    this.recent.push({ atMs, term, leader: address, reason, leaderlessMs });
    if (this.recent.length > electionsMax) this.recent.shift();
  }

  /** Why this member follows no leader, if the leader lacks an entry that is committed here. */
  get conflict(): string | undefined {
    const { conflictIndex } = this.#raft.consensus;
    if (conflictIndex === 0) return undefined;
    return `the other members have lost entry ${conflictIndex}, which this member has committed`;
  }

  /** Called when the core has refused a member's message. */
  refused(from: MemberId, why: string): void {
    const { consensus, host, journal } = this.#raft;
    const { conflict } = this;
    const isNewConflict = conflict !== undefined && !this.#hadConflict;
    this.#hadConflict = conflict !== undefined;
    if (!isNewConflict && consensus.nowMs - this.#refusedMs < refusalPeriodMs) return;
    this.#refusedMs = consensus.nowMs;
    host.log.write('warning', `Ignoring a Raft message from ${this.#raft.nameOf(from)}: ${why}`);
    if (conflict === undefined) return;
    host.log.write(
      'warning',
      'Acknowledged writes may exist only on this member, so it keeps its files and does not ' +
        "follow the leader. Run RAFT RECOVER here to keep this member's data, or empty its " +
        "directory to keep the group's.",
    );
    if (!isNewConflict) return;
    journal.add('member-behind', this.#raft.nameOf(consensus.id), conflict);
    // Clients may have been forwarded to that leader before the conflict showed.
    this.#raft.transport.inbound(from)?.close(why);
  }
}
