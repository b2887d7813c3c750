/**
 * This member as the group's leader, from when it has applied the whole log until it steps down.
 *
 * The leader runs commands first and logs their effects, so scripts, random commands and expiry
 * need no special case. Nothing that a turn reveals leaves before the turn is released:
 *
 *   a turn that changed something   when its entry is committed
 *   a turn that only read           when all earlier entries are committed, and a quorum has
 *                                   confirmed after the reads that this member still leads
 *
 * (1) A new leader first lets the members re-create their clients' sessions, so that subscribers
 *     miss no message that is published in this term.
 * (2) Changes that are in no entry when the leader steps down are rolled back.
 */

import { assert } from '../../../common/base/assert.ts';
import type { Session } from '../../../database/engine/session.ts';
import type { Backlog } from '../../replication/backlog.ts';
import { type Attachment, newAttachment, type Turn } from '../clients/attachment.ts';
import { RemoteClients } from '../clients/remote-clients.ts';
import type { LeadershipView } from '../core/leadership.ts';
import { dataEntry, payloadBytesMax } from '../storage/record.ts';
import type { LeaderHost } from './host.ts';
import type { LeaderRole } from './leader-role.ts';

/** The longest wait for members' sessions, besides two round trips; see (1). */
const gatheringMsMax = 200;

interface HeldTurn extends Turn {
  readonly round: number;
  readonly hasSettings: boolean;
}

export class Leader {
  readonly remote: RemoteClients;
  readonly leadership: LeadershipView;
  isServing = false;
  hasEnded = false;
  readonly #raft: LeaderHost;
  readonly #leaderRole: LeaderRole;
  readonly #attachment: Attachment;
  readonly #sinceMs: number;
  /** The sessions that have changed something since the last entry. */
  readonly #writers = new Set<Session>();
  readonly #turns: HeldTurn[] = [];
  /** The turn that is ending. */
  #current: HeldTurn | undefined;
  #issued = 0;
  /** The replication offset at which the last entry ends. */
  #loggedOffset: number;
  /** Restored sessions, on which client-side caches may depend. */
  readonly #restored: Session[] = [];
  /** Callbacks of `afterCommit`. `index` is infinite until the turn's entry exists. */
  readonly #awaiting: { index: number; readonly done: () => void }[] = [];

  constructor(raft: LeaderHost, leaderRole: LeaderRole, leadership: LeadershipView) {
    const { consensus, host, log } = raft;
    assert(leadership === consensus.leadership, 'raft: a leader belongs to the current term');
    assert(leadership.isEstablished, 'raft: a new leader has committed an entry of its term');
    assert(raft.applier.isReadable, 'raft: a new leader has no uncommitted changes');
    this.#raft = raft;
    this.#leaderRole = leaderRole;
    this.leadership = leadership;
    this.remote = new RemoteClients(this, host);
    this.#sinceMs = consensus.nowMs;
    this.#loggedOffset = log.lastOffset;
    this.#attachment = newAttachment(consensus.term);
    this.#attachment.heardIndex = log.lastIndex;
    this.#attachment.heardOffset = log.lastOffset;
    assert(host.replication.offset === log.lastOffset, 'raft: a new leader has applied its log');
  }

  begin(): void {
    const { applier, host, router } = this.#raft;
    host.engine.waits.runBeforeLeading();
    applier.syncSettings();
    host.replication.history.retainedFrom = this.#loggedOffset;
    host.replication.becomeLeader();
    router.pause.enforce();
    router.attachHere(this.#attachment);
  }

  /** Starts to serve once the members that are up have re-created their sessions. */
  serveIfReady(): void {
    const { consensus, router } = this.#raft;
    if (this.isServing) return;
    const isAwaited = [...this.leadership.peers].some(([id, { heardMs }]) => {
      const isUp = heardMs !== undefined || this.#raft.transport.isResponsive(id);
      return isUp && this.remote.gateways.get(id)?.isResumed !== true;
    });
    const waitMs = gatheringMsMax + 2 * consensus.latency.roundTripMs;
    if (isAwaited && consensus.nowMs - this.#sinceMs < waitMs) return;
    this.isServing = true;
    this.#raft.settings.moveUp();
    this.#raft.discovery.events.announce(this.#leaderRole.elections.previousAddress);
    this.#flushCaches();
    router.resumeAll();
    this.remote.resumeAll();
  }

  /** Called for each session that was re-created here. */
  restored(session: Session): void {
    session.writtenOffset = this.#raft.host.replication.offset;
    this.#restored.push(session);
    if (session.subscriptions !== undefined) this.#raft.sharding?.leader?.redirectClients();
    if (this.isServing) this.#flushCaches();
  }

  /** This leader does not know which keys the clients have cached. */
  #flushCaches(): void {
    this.#raft.host.engine.tracking.invalidateAll(this.#restored.splice(0));
  }

  // Entries.

  wrote(session: Session): void {
    this.#writers.add(session);
  }

  /** Calls `done` when this turn's changes are committed, or when this leader has ended. */
  afterCommit(done: () => void): void {
    this.#awaiting.push({ index: Number.POSITIVE_INFINITY, done });
  }

  get hasChanges(): boolean {
    const { host, settings } = this.#raft;
    return host.replication.offset !== this.#loggedOffset || settings.hasChanges;
  }

  /** Turns the changes so far into an entry. */
  appendChanges(): void {
    const { applier, consensus, host, log, router, settings } = this.#raft;
    const { history, producer } = host.replication;
    // A slow script's changes appear after it has ended, when its client is no longer running.
    const caller = host.scripting.runner.run?.caller;
    if (this.hasChanges) {
      producer.flush();
      assert(
        this.#loggedOffset === log.lastOffset,
        'raft: an entry begins where the last one ends',
      );
      if (history.offset - this.#loggedOffset > payloadBytesMax - settings.changedBytes) {
        this.#raft.failLeader('the changes of one turn are too large for the log');
        return;
      }
      const index = log.lastIndex + 1;
      const writers: number[] = [];
      for (const session of this.#writers) {
        const route = router.routeOf(session);
        (route ?? this.remote.clientOf(session))?.writeIndexes.push(index);
        if (route === undefined) writers.push(session.id);
      }
      const changes = { writers, settings: settings.takeChanges() };
      const at = { index, term: consensus.term, offset: history.offset };
      const stream = piecesOf(history.backlog as Backlog, this.#loggedOffset);
      consensus.propose(dataEntry(at, stream, changes));
      applier.executed(index);
      for (const waiter of this.#awaiting) waiter.index = Math.min(waiter.index, index);
      this.#loggedOffset = history.offset;
      history.retainedFrom = history.offset;
      this.#issue(true, changes.settings.length > 0);
    }
    if (this.#writers.size > 0) this.#writers.clear();
    if (caller !== undefined) this.#writers.add(caller);
  }

  // Held turns.

  /** Returns the turn of the output that has been produced so far. */
  currentTurn(): Turn {
    if (this.hasChanges) this.appendChanges();
    // If the changes did not fit in the log, they are about to be rolled back.
    if (this.hasChanges) return { turn: Number.MAX_SAFE_INTEGER, entryIndex: 0, isOwnEntry: false };
    return this.#current ?? this.#issue(false, false);
  }

  #issue(isOwnEntry: boolean, hasSettings: boolean): HeldTurn {
    const entryIndex = this.#raft.applier.dataIndex;
    const round = isOwnEntry ? 0 : this.leadership.beginReadIndex();
    this.#current = { turn: ++this.#issued, entryIndex, isOwnEntry, round, hasSettings };
    this.#turns.push(this.#current);
    return this.#current;
  }

  /** True if nothing is waiting to be committed or confirmed. */
  get isSettled(): boolean {
    const { consensus, log } = this.#raft;
    const isLogged = !this.hasChanges && consensus.commitIndex === log.lastIndex;
    return isLogged && this.#turns.length === 0;
  }

  /** Releases the turns whose conditions are met. */
  release(): void {
    const { consensus, host } = this.#raft;
    const turns = this.#turns;
    let count = 0;
    let hasSettings = false;
    for (; count < turns.length; count++) {
      const { entryIndex, round } = turns[count];
      if (entryIndex > consensus.commitIndex || round > this.leadership.confirmedRound) break;
      hasSettings ||= turns[count].hasSettings;
    }
    if (count === 0) return;
    while (this.#awaiting[0]?.index <= consensus.commitIndex) this.#awaiting.shift()?.done();
    assert(
      turns[0].turn === this.#attachment.releasedTurn + 1,
      'raft: turns are released in order',
    );
    this.#attachment.releasedTurn = turns[count - 1].turn;
    turns.splice(0, count);
    host.barrier.advance();
    // A client that has changed a setting must find it changed on its own member.
    if (hasSettings) {
      this.#leaderRole.announceCommit();
      this.#raft.perform(consensus.replicate());
    }
    this.reportReleases(false);
  }

  /** Tells the members that are waiting for it which turns are released. */
  reportReleases(toAll: boolean): void {
    const turn = this.#attachment.releasedTurn;
    const index = this.#raft.consensus.commitIndex;
    for (const gateway of this.remote.gateways.values()) {
      const isWaiting = gateway.releasedTurn < Math.min(turn, gateway.sentTurn);
      if (gateway.request !== undefined) continue;
      if (!isWaiting && !(toAll && gateway.reportedIndex < index)) continue;
      gateway.releasedTurn = turn;
      gateway.reportedIndex = Math.max(gateway.reportedIndex, index);
      gateway.channel.send({ type: 'released', turn, index: gateway.reportedIndex });
    }
  }

  /** Called after the turn's output has reached the barrier, and before its entry is sent. */
  afterFlush(): void {
    const { host, log } = this.#raft;
    const { remote } = this;
    this.#current = undefined;
    this.#attachment.heardIndex = log.lastIndex;
    this.#attachment.heardOffset = log.lastOffset;
    if (remote.isWithholding) {
      remote.isWithholding = false;
      host.barrier.advance();
      this.reportReleases(false);
    }
    // A slow script of a closed session may still write.
    if (host.engine.gates.busy !== undefined || this.hasChanges) return;
    for (const gateway of remote.gateways.values()) {
      if (gateway.request === undefined) continue;
      gateway.reportedIndex = log.lastIndex;
      this.#leaderRole.announceCommit();
      gateway.channel.send({ type: 'attached', attachment: gateway.request, index: log.lastIndex });
      gateway.request = undefined;
      gateway.attachedOffset = log.lastOffset;
    }
  }

  /** Called when this member has stopped leading. */
  end(): void {
    const { applier, host, router } = this.#raft;
    assert(!this.hasEnded, 'raft: a leader ends once');
    this.hasEnded = true;
    for (const { done } of this.#awaiting.splice(0)) done();
    host.scripting.runner.abort();
    const hasUnlogged = host.replication.offset !== this.#loggedOffset;
    for (const [id, { channel }] of [...this.remote.gateways]) {
      channel.send({ type: 'detached' });
      this.remote.drop(id);
    }
    router.detach();
    // The paused commands have left the engine now.
    host.engine.unpause('client');
    host.replication.becomeFollower();
    host.replication.history.retainedFrom = Number.POSITIVE_INFINITY;
    applier.syncSettings();
    if (hasUnlogged) applier.rollBack();
  }
}

/** Returns views of the backlog's bytes from `from` on. */
function piecesOf(backlog: Backlog, from: number): Uint8Array[] {
  const pieces: Uint8Array[] = [];
  for (let offset = from; offset < backlog.end;) {
    const { bytes, length, start } = backlog.blockAt(offset);
    pieces.push(bytes.subarray(offset - start, length));
    offset = start + length;
  }
  return pieces;
}
