/**
 * What a leader knows about the other members in its term, and what it sends them.
 *
 *   probing ──the logs match──▶ streaming ──rejection, or a new connection──▶ probing
 *      └──the entries are compacted──▶ snapshot ──installed──▶ streaming
 *
 * Reads use ReadIndex (thesis, 6.4). A *round* of heartbeats proves that this member still led at
 * some moment: reads that ran before the round began are current if a quorum acknowledges it. No
 * clock is involved. One round is in flight at a time, and all reads that run meanwhile share the
 * next one. A round goes to the members that confirmed the previous one, and to the others only if
 * it is still unconfirmed at the next tick.
 *
 * (1) An entry is committed when a quorum has fsynced it or a later entry of this term.
 * (2) A member that is not sound is verified by an entry that was created after it said so and that
 *     the others committed without it. Whatever it promised before it lost its memory is then
 *     either in this log or void.
 */
import { assert } from '../../../common/base/assert.ts';
import { type Integrity, isQuorum, type MemberId } from './membership.ts';
import type { AppendEntriesReply, Effect, Entry, HardState, Log } from './protocol.ts';

/** The most bytes in one message, and the most that a member may have to fsync. */
const messageBytesMax = 1024 * 1024;
const unacknowledgedBytesMax = 8 * 1024 * 1024;

const overdueHeartbeats = 10;

export interface Progress {
  mode: 'probing' | 'streaming' | 'snapshot';
  nextIndex: number;
  /** The member has fsynced this log up to here. */
  durableIndex: number;
  round: number;
  /** True if the member was in the quorum that confirmed the latest round. */
  hasConfirmed: boolean;
  integrity: Integrity;
  /** True while the member gets only heartbeats, because it has no room for entries. */
  isWithheld: boolean;
  /** The entry that verifies the member, or 0; see (2). */
  verifyingIndex: number;
  /** When the member last replied, or undefined if it has not since it connected. */
  heardMs: number | undefined;
  /** When the member last replied in this term, or when the term began. */
  activeMs: number;
  /** When the member last stored an entry, or was waiting for its link and not for its disk. */
  advancedMs: number;
  sentMs: number;
  sentRound: number;
  sentCommitIndex: number;
  /** The last index and the size of each message that is not acknowledged. */
  readonly inFlight: { readonly index: number; readonly bytes: number }[];
  inFlightBytes: number;
}

/** The core's private state, which it shares with its leader. */
export interface CoreState {
  readonly id: MemberId;
  readonly log: Log;
  readonly hardState: HardState;
  commitIndex: number;
  nowMs: number;
  heartbeatMs: number;
}

/** What the server may know and ask of a leader. */
export interface LeadershipView
  extends Readonly<
    Pick<
      Leadership,
      | 'announceCommit'
      | 'beginReadIndex'
      | 'confirmedRound'
      | 'firstIndex'
      | 'isEstablished'
      | 'isStalledFor'
      | 'reconnected'
      | 'withhold'
    >
  > {
  readonly peers: ReadonlyMap<MemberId, Readonly<Progress>>;
}

export class Leadership {
  /** The index of the term's first entry. */
  readonly firstIndex: number;
  readonly peers = new Map<MemberId, Progress>();
  /** A quorum has acknowledged all rounds up to this one. */
  confirmedRound = 0;
  /** When the commit index last advanced or had nothing to wait for. */
  #committedMs: number;
  readonly #state: CoreState;
  #round = 0;
  #roundBeganMs = 0;
  #wantedRound = 0;

  constructor(state: CoreState) {
    assert(state.log.lastTerm < state.hardState.term, 'raft: a new term has no entries');
    this.#state = state;
    this.#committedMs = state.nowMs;
    this.firstIndex = state.log.lastIndex + 1;
    this.trackMembers();
    state.log.appendControl(state.hardState.term);
  }

  /** True once an entry of this term is committed, and with it all earlier entries. */
  get isEstablished(): boolean {
    return this.#state.commitIndex >= this.firstIndex;
  }

  /** Call after the membership has changed. */
  trackMembers(): void {
    const { id, log } = this.#state;
    const others = log.membership.members.filter((member) => member.id !== id);
    for (const member of others) if (!this.peers.has(member.id)) this.#track(member.id);
    // A removed member is sent the log until its removal is committed, so that it learns of it.
    if (log.membershipIndex > this.#state.commitIndex) return;
    for (const known of this.peers.keys()) {
      if (!others.some((member) => member.id === known)) this.peers.delete(known);
    }
  }

  /** Forgets what a member has acknowledged, because it may have restarted. */
  reconnected(id: MemberId): void {
    const progress = this.peers.get(id);
    if (progress === undefined) return;
    const { activeMs, isWithheld } = progress;
    Object.assign(this.#track(id), { activeMs, isWithheld });
  }

  withhold(id: MemberId, isWithheld: boolean): void {
    const progress = this.peers.get(id);
    if (progress !== undefined) progress.isWithheld = isWithheld;
  }

  #track(id: MemberId): Progress {
    const { log, nowMs } = this.#state;
    assert(id !== this.#state.id, 'raft: a leader is not its own follower');
    const progress: Progress = {
      mode: 'probing',
      nextIndex: log.lastIndex + 1,
      durableIndex: 0,
      round: 0,
      hasConfirmed: true,
      integrity: 'sound',
      isWithheld: false,
      verifyingIndex: 0,
      heardMs: undefined,
      activeMs: nowMs,
      advancedMs: Number.NEGATIVE_INFINITY,
      sentMs: Number.NEGATIVE_INFINITY,
      sentRound: 0,
      sentCommitIndex: 0,
      inFlight: [],
      inFlightBytes: 0,
    };
    this.peers.set(id, progress);
    return progress;
  }

  /** Returns the round that must be confirmed before the reads that have run may be answered. */
  beginReadIndex(): number {
    this.#wantedRound = this.#round + 1;
    return this.#wantedRound;
  }

  /** Makes the next `replicate` tell the member the commit index, unless it knows it. */
  announceCommit(id: MemberId): void {
    const progress = this.peers.get(id);
    if (progress === undefined || progress.sentCommitIndex >= this.#state.commitIndex) return;
    progress.sentMs = Number.NEGATIVE_INFINITY;
  }

  /** Returns true if a quorum has replied within the last `ms`. */
  hasQuorumWithin(ms: number): boolean {
    const { nowMs } = this.#state;
    return this.#isQuorum(true, ({ activeMs }) => nowMs - activeMs <= ms);
  }

  /** Returns true if for `ms` nothing was committed, and no quorum came closer to a commit. */
  isStalledFor(ms: number): boolean {
    const { commitIndex, log, nowMs } = this.#state;
    if (nowMs - this.#committedMs <= ms) return false;
    const index = Math.max(commitIndex + 1, this.firstIndex);
    return !this.#isQuorum(
      log.durableIndex >= index,
      ({ advancedMs, durableIndex }) => durableIndex >= index || nowMs - advancedMs <= ms,
    );
  }

  /** The member is alive. If its replies are overdue, they are queued behind other work. */
  receiving(from: MemberId): void {
    const { heartbeatMs, nowMs } = this.#state;
    const progress = this.peers.get(from);
    if (progress === undefined) return;
    progress.activeMs = nowMs;
    if (nowMs - (progress.heardMs ?? nowMs) > overdueHeartbeats * heartbeatMs)
      progress.advancedMs = nowMs;
  }

  acknowledged(from: MemberId, message: AppendEntriesReply): void {
    const { hardState, log, nowMs } = this.#state;
    const progress = this.peers.get(from);
    if (progress === undefined) return;
    progress.heardMs = nowMs;
    progress.activeMs = nowMs;
    progress.integrity = message.integrity;
    progress.round = Math.max(progress.round, Math.min(message.round, this.#round));
    if (message.integrity === 'sound') {
      progress.verifyingIndex = 0;
    } else if (progress.verifyingIndex === 0) {
      log.appendControl(hardState.term);
      progress.verifyingIndex = log.lastIndex;
    }
    if (message.rejectedIndex > 0) this.#rejected(progress, message);
    else if (message.matchIndex <= log.lastIndex) this.#accepted(progress, message);
    assert(progress.durableIndex <= log.lastIndex, 'raft: only entries of the log are stored');
    assert(progress.nextIndex >= 1, 'raft: the log begins at entry 1');
    assert(progress.nextIndex <= log.lastIndex + 1, 'raft: no entry is skipped');
    assert(progress.round <= this.#round, 'raft: only a round that has begun is acknowledged');
    assert(
      progress.inFlight.length > 0 || progress.inFlightBytes === 0,
      'raft: acknowledged bytes leave the window',
    );
    this.advance();
  }

  #rejected(progress: Progress, { matchIndex, rejectedIndex }: AppendEntriesReply): void {
    // Messages that were sent before the latest probe are rejected too.
    if (progress.mode === 'snapshot' || rejectedIndex >= progress.nextIndex) return;
    progress.mode = 'probing';
    progress.nextIndex = Math.min(matchIndex + 1, rejectedIndex);
    progress.inFlight.length = 0;
    progress.inFlightBytes = 0;
    progress.sentMs = Number.NEGATIVE_INFINITY;
  }

  #accepted(progress: Progress, { durableIndex, matchIndex }: AppendEntriesReply): void {
    const { inFlight } = progress;
    const awaitsLink = durableIndex === matchIndex && inFlight.length > 0;
    if (awaitsLink || durableIndex > progress.durableIndex) progress.advancedMs = this.#state.nowMs;
    progress.durableIndex = Math.max(progress.durableIndex, Math.min(durableIndex, matchIndex));
    while (inFlight.length > 0 && inFlight[0].index <= progress.durableIndex) {
      progress.inFlightBytes -= inFlight[0].bytes;
      inFlight.shift();
    }
    if (progress.mode === 'streaming' || !this.#state.log.continuesFrom(matchIndex)) return;
    if (progress.mode === 'probing' && matchIndex < progress.nextIndex - 1) return;
    progress.mode = 'streaming';
    progress.nextIndex = matchIndex + 1;
  }

  /** Advances the commit index and the confirmed round as far as the acknowledgements allow. */
  advance(): void {
    const state = this.#state;
    const before = state.commitIndex;
    this.#commit(state.log.durableIndex);
    for (const { durableIndex } of this.peers.values()) this.#commit(durableIndex);
    if (state.commitIndex > before || before === state.log.lastIndex) {
      this.#committedMs = state.nowMs;
    }
    const wanted = this.#round;
    assert(this.confirmedRound <= wanted, 'raft: only a round that has begun is confirmed');
    assert(wanted <= this.confirmedRound + 1, 'raft: one round is in flight at a time');
    if (this.confirmedRound < wanted && this.#isQuorum(true, ({ round }) => round >= wanted)) {
      this.confirmedRound = wanted;
      for (const progress of this.peers.values()) progress.hasConfirmed = progress.round >= wanted;
    }
  }

  #commit(index: number): void {
    const state = this.#state;
    if (index <= state.commitIndex || index < this.firstIndex) return;
    const isHere = state.log.durableIndex >= index;
    if (!this.#isQuorum(isHere, ({ durableIndex }) => durableIndex >= index)) return;
    assert(index <= state.log.lastIndex, 'raft: only entries of the log are committed');
    assert(
      state.log.termAt(index) === state.hardState.term,
      'raft: a leader counts replicas only for entries of its own term',
    );
    state.commitIndex = index;
  }

  #isQuorum(leaderAgrees: boolean, agrees: (progress: Progress) => boolean): boolean {
    const { hardState, id, log } = this.#state;
    return isQuorum(log.membership, (member) => {
      if (member === id) return leaderAgrees ? hardState.integrity : undefined;
      const progress = this.peers.get(member);
      return progress !== undefined && agrees(progress) ? progress.integrity : undefined;
    });
  }

  /** Sends new entries, a requested round and due heartbeats. `isForced` makes all of them due. */
  replicate(effects: Effect[], isForced: boolean): void {
    const { heartbeatMs, nowMs } = this.#state;
    if (this.#wantedRound > this.#round && this.confirmedRound === this.#round) {
      this.#round++;
      this.#roundBeganMs = nowMs;
      this.advance();
    }
    const isLate = this.confirmedRound < this.#round && nowMs > this.#roundBeganMs;
    for (const [to, progress] of this.peers) {
      this.#stream(to, progress, effects);
      const isDue = isForced || nowMs - progress.sentMs >= heartbeatMs;
      const needsRound = progress.sentRound < this.#round && (progress.hasConfirmed || isLate);
      if (!isDue && !needsRound) continue;
      if (!this.#state.log.continuesFrom(progress.nextIndex - 1)) progress.mode = 'snapshot';
      if (progress.mode === 'snapshot' && isDue) effects.push({ do: 'sendSnapshot', to });
      this.#send(to, progress, [], effects);
    }
  }

  #stream(to: MemberId, progress: Progress, effects: Effect[]): void {
    const { log } = this.#state;
    while (
      progress.mode === 'streaming' &&
      !progress.isWithheld &&
      progress.nextIndex <= log.lastIndex &&
      progress.inFlightBytes < unacknowledgedBytesMax &&
      log.continuesFrom(progress.nextIndex - 1)
    ) {
      const entries = log.entries(progress.nextIndex, messageBytesMax);
      if (entries.length === 0) return;
      assert(entries[0].index === progress.nextIndex, 'raft: entries are sent in order');
      this.#send(to, progress, entries, effects);
      let bytes = 0;
      for (const { record } of entries) bytes += record.length;
      progress.nextIndex += entries.length;
      progress.inFlight.push({ index: progress.nextIndex - 1, bytes });
      progress.inFlightBytes += bytes;
    }
  }

  #send(to: MemberId, progress: Progress, entries: readonly Entry[], effects: Effect[]): void {
    const { hardState, commitIndex, log, nowMs } = this.#state;
    const { durableIndex, verifyingIndex } = progress;
    // Index 0 matches every log, so a member that waits for a snapshot accepts its heartbeats.
    const prevLogIndex = progress.mode === 'snapshot' ? 0 : progress.nextIndex - 1;
    assert(
      prevLogIndex + entries.length <= log.lastIndex,
      'raft: only entries of the log are sent',
    );
    assert(entries.length === 0 || progress.mode === 'streaming', 'raft: a probe has no entries');
    progress.sentMs = nowMs;
    progress.sentRound = this.#round;
    progress.sentCommitIndex = Math.min(commitIndex, prevLogIndex + entries.length);
    effects.push({
      do: 'send',
      to,
      message: {
        type: 'appendEntries',
        term: hardState.term,
        prevLogIndex,
        prevLogTerm: log.termAt(prevLogIndex) ?? 0,
        leaderCommit: commitIndex,
        round: this.#round,
        isVerified: verifyingIndex > 0 && Math.min(commitIndex, durableIndex) >= verifyingIndex,
        entries,
      },
    });
  }
}
