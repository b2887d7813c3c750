/**
 * The Sentinel state machine. It monitors primaries and their replicas, agrees with other Sentinels
 * that a primary is down, and promotes one of its replicas. It returns effects, such as requests to
 * send, which the server then performs.
 *
 *   tick, reply, message ──▶ state ──▶ effects (effects.ts)
 *
 * (1) TILT: after a negative or overly long gap between ticks, the Sentinel keeps monitoring but
 *     takes no action for a while, because every server would appear to be down. The gap is checked
 *     before each input is handled, so events that were queued during the gap trigger no action.
 * (2) A reply that changes what we know about a primary is acted on immediately. Everything else
 *     happens in ticks.
 */
import { latin1 } from '../../common/base/bytes.ts';
import type { Reply } from '../../common/resp/reply.ts';
import type { Effect, Question } from './effects.ts';
import { askPeers, takeDownAnswer, vote } from './election.ts';
import { advanceFailover, seekVotes, startIfNeeded } from './failover.ts';
import { takeUsers } from './fitness.ts';
import { abortOrphanedHandover, handoverLost, takeHandoverReply } from './handover.ts';
import {
  askInfoNow,
  checkHealth,
  checkObjectivelyDown,
  reconnect,
  sendPeriodicCommands,
  takePong,
} from './health.ts';
import { helloChannel, takeHello } from './hello.ts';
import { lostChannel } from './members.ts';
import { takeInfo } from './reports.ts';
import type { ScriptEnd } from './scripts.ts';
import { type SentinelEnvironment, State } from './state.ts';
import type { AnyWatched, Channel, Contact, Peer, Primary } from './watched.ts';
import { takePauseReply } from './write-pause.ts';

/** Ticks are at most 100 ms apart, so a gap of this length means that the process was stalled. */
const stallMsMin = 250;

/** `nowMs` is monotonic time and `wallMs` is wall-clock time. */
export interface Moment {
  readonly nowMs: number;
  readonly wallMs: number;
}

export class Sentinel {
  readonly state: State;
  /** Time of the last tick. */
  #last: Moment | undefined;

  constructor(environment: SentinelEnvironment) {
    this.state = new State(environment);
  }

  /** Returns the pending effects. The caller must first have tried to save the state. */
  takeEffects(): readonly Effect[] {
    seekVotes(this.state);
    return this.state.takeEffects();
  }

  /**
   * Updates the clock and checks for TILT. In each event, this must be called before any other
   * input is passed to the state machine.
   */
  updateClock(moment: Moment): void {
    const { periods } = this.state;
    if (moment.nowMs - this.state.nowMs > stallMsMin) this.state.resumedMs = moment.nowMs;
    this.state.nowMs = moment.nowMs;
    if (this.#last === undefined) {
      this.#last = moment;
      return;
    }
    const gaps = [moment.nowMs - this.#last.nowMs, moment.wallMs - this.#last.wallMs];
    if (gaps.every((ms) => ms >= 0 && ms <= periods.tiltTriggerMs)) return;
    this.#last = moment;
    this.state.isTilted = true;
    this.state.tiltedMs = moment.nowMs;
    this.state.tilts++;
    this.state.emitEvent('warning', '+tilt', undefined, '#tilt mode entered');
  }

  tick(moment: Moment): void {
    this.updateClock(moment);
    this.#last = moment;
    const { state } = this;
    this.#endTilt();
    for (const primary of [...state.primaries.values()]) {
      this.#watch(primary);
      for (const replica of [...primary.replicas.values()]) this.#watch(replica);
      for (const peer of [...primary.peers.values()]) this.#watch(peer);
      this.#act(primary);
    }
    state.scripts.tick();
  }

  #endTilt(): void {
    const { isTilted, nowMs, periods, tiltedMs } = this.state;
    if (!isTilted || nowMs - tiltedMs < periods.tiltPeriodMs) return;
    this.state.isTilted = false;
    this.state.emitEvent('warning', '-tilt', undefined, '#tilt mode exited');
  }

  #watch(about: AnyWatched): void {
    reconnect(this.state, about);
    if (about.isForgotten) return;
    sendPeriodicCommands(this.state, about);
    if (!this.state.isTilted) checkHealth(this.state, about);
  }

  #act(primary: Primary): void {
    const { state } = this;
    if (state.isTilted) return;
    checkObjectivelyDown(state, primary);
    abortOrphanedHandover(state, primary);
    startIfNeeded(state, primary);
    advanceFailover(state, primary);
    askPeers(state, primary, false);
  }

  // Connection events and replies.

  /** Called when a connection is established. `localHost` is our address on it. */
  opened(contact: Contact, channel: Channel, localHost: string): void {
    contact.localHost = localHost;
    contact.isConnecting[channel] = false;
    if (channel === 'messages') contact.lastMessageMs = this.state.nowMs;
    else contact.isRefused = false;
  }

  lost(contact: Contact, channel: Channel): void {
    if (channel === 'commands') contact.isRefused = contact.isConnecting.commands;
    lostChannel(contact, channel);
  }

  /** Handles a reply. `reply` is undefined if the connection was lost first. */
  replied(about: AnyWatched, question: Question, reply: Reply | undefined): void {
    if (reply === undefined) {
      if (question === 'handover') handoverLost(about.primary);
      return;
    }
    const { state } = this;
    about.contact.pending = Math.max(0, about.contact.pending - 1);
    if (about.isForgotten) return;
    switch (question) {
      case 'ping':
        if (reply.is === 'simple' || reply.is === 'error') takePong(state, about, reply.text);
        else about.contact.repliedMs = state.nowMs;
        return;
      case 'info':
        if (about.kind === 'sentinel' || !('bytes' in reply)) return;
        takeInfo(state, about, latin1(reply.bytes, 0, reply.bytes.length));
        if (about.primary.isFailingOver) this.#act(about.primary);
        return;
      case 'hello':
        if (reply.is !== 'error') about.helloSentMs = state.nowMs;
        return;
      case 'down':
      case 'vote':
        if (about.kind === 'sentinel') this.#answered(about, reply, question === 'vote');
        return;
      case 'pause':
        takePauseReply(about.primary, reply);
        return;
      case 'users':
        if (about.kind !== 'sentinel') takeUsers(about, reply);
        return;
      case 'fence':
        if (about.kind === 'replica') about.refusesFence = reply.is === 'error';
        return;
      case 'promotion':
        if (about.kind === 'replica') askInfoNow(state, about);
        return;
      case 'handover':
        takeHandoverReply(state, about.primary, reply.is === 'error' ? reply.text : undefined);
        this.#act(about.primary);
        return;
      case 'none':
        return;
    }
  }

  #answered(peer: Peer, reply: Reply, isVoteWanted: boolean): void {
    if (reply.is !== 'array' || reply.items.length !== 3) return;
    const [down, leader, epoch] = reply.items;
    if (down.is !== 'integer' || leader.is !== 'bulk' || epoch.is !== 'integer') return;
    takeDownAnswer(this.state, peer, {
      isDown: down.value === 1,
      isVoteWanted,
      leader: latin1(leader.bytes, 0, leader.bytes.length),
      epoch: Number(epoch.value),
    });
    this.#act(peer.primary);
  }

  /**
   * Handles a Pub/Sub message on the connection that is subscribed to the hello channel. `items`
   * are the elements of the message.
   */
  messageReceived(contact: Contact, items: readonly Reply[]): void {
    contact.lastMessageMs = this.state.nowMs;
    const [kind, channel, message] = items.map((item) =>
      item.is === 'bulk' ? latin1(item.bytes, 0, item.bytes.length) : undefined,
    );
    if (kind !== 'message' || channel !== helloChannel || message === undefined) return;
    takeHello(this.state, message);
  }

  // Requests from other Sentinels and clients.

  /** Handles a hello message that another Sentinel sent directly. */
  helloPublished(message: string): void {
    takeHello(this.state, message);
  }

  /**
   * Reports whether the primary at an address is down, and which Sentinel this one has voted for. A
   * `runId` other than `*` asks this Sentinel to vote for the Sentinel with that run ID.
   */
  isPrimaryDown(host: string, port: number, epoch: number, runId: string): DownReport {
    const { state } = this;
    const primary = [...state.primaries.values()].find(({ address }) =>
      state.isAt(address, host, port),
    );
    if (primary === undefined) return { isDown: false, leader: '', epoch: 0 };
    const isDown = !state.isTilted && primary.isDown;
    if (runId === '*') return { isDown, leader: '', epoch: 0 };
    vote(state, primary, epoch, runId);
    return { isDown, leader: primary.leader, epoch: primary.leaderEpoch };
  }

  // Scripts.

  scriptStarted(id: number, pid: number): void {
    this.state.scripts.started(id, pid);
  }

  scriptEnded(id: number, end: ScriptEnd): void {
    this.state.scripts.ended(id, end);
  }
}

export interface DownReport {
  readonly isDown: boolean;
  /** Empty if there is no vote. */
  readonly leader: string;
  readonly epoch: number;
}
