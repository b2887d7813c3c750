/** The owner of whether this member should lead, and of its `Leader` while it does. */
import type { Channel } from '../transport/channel.ts';
import { Elections } from './elections.ts';
import { Eligibility } from './eligibility.ts';
import type { LeaderHost } from './host.ts';
import { Lag } from './lag.ts';
import { Leader } from './leader.ts';
import { Preference } from './preference.ts';
import { LeadershipTransfer } from './transfer.ts';

export class LeaderRole {
  readonly elections: Elections;
  readonly eligibility: Eligibility;
  readonly preference: Preference;
  readonly transfer: LeadershipTransfer;
  readonly lag: Lag;
  /** Set while this member leads and has applied its whole log. */
  leader: Leader | undefined;
  readonly #raft: LeaderHost;
  /** The members' requests to attach that arrived before this leader was ready. */
  readonly #attaching = new Map<Channel, number>();
  #announcedMembership = 0;

  constructor(raft: LeaderHost) {
    this.#raft = raft;
    this.elections = new Elections(raft);
    this.eligibility = new Eligibility(raft, this);
    this.preference = new Preference(raft, this);
    this.transfer = new LeadershipTransfer(raft, this);
    this.lag = new Lag(raft);
  }

  /** Called after every Raft event. */
  advance(): void {
    const { applier, consensus, host, log, sharding, transport } = this.#raft;
    const { commitIndex, leadership } = consensus;
    const isReady =
      this.leader === undefined &&
      leadership?.isEstablished === true &&
      applier.state === 'ready' &&
      !transport.isClockAhead &&
      applier.appliedIndex >= leadership.firstIndex &&
      host.engine.gates.busy === undefined &&
      log.membershipAt(commitIndex).awaited.length === 0;
    if (leadership?.isEstablished === true) this.#raft.perform(consensus.verifyLeader());
    if (isReady) {
      this.leader = new Leader(this.#raft, this, leadership);
      sharding?.leaderChanged();
      this.leader.begin();
      for (const [channel, request] of this.#attaching) this.attach(channel, request);
      this.#attaching.clear();
    }
    if (log.membershipIndex <= commitIndex && log.membershipIndex !== this.#announcedMembership) {
      this.#announcedMembership = log.membershipIndex;
      this.announceCommit();
    }
    this.leader?.serveIfReady();
    this.leader?.release();
  }

  /** Handles a member's request to forward its clients to this leader. */
  attach(channel: Channel, request: number): void {
    if (channel.isClosed || this.#raft.consensus.leadership === undefined) return;
    if (this.leader === undefined) this.#attaching.set(channel, request);
    else this.leader.remote.attach(channel, request);
  }

  roleChanged(): void {
    const { leader } = this;
    this.#attaching.clear();
    if (leader === undefined || leader.leadership === this.#raft.consensus.leadership) return;
    this.leader = undefined;
    this.#raft.sharding?.leaderChanged();
    leader.end();
    this.transfer.end();
  }

  /** Tells the members the commit index at the end of the turn. */
  announceCommit(): void {
    const { leadership } = this.#raft.consensus;
    for (const id of leadership?.peers.keys() ?? []) leadership?.announceCommit(id);
  }
}
