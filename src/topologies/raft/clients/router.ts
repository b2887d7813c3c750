/**
 * The clients that are connected to this member, and their way to the leader.
 *
 *   detached ──a leader is known──▶ asking ──▶ attached ──the leader is lost──▶ detached
 *
 * A leader answers the request to attach only after it has closed this member's earlier sessions,
 * and names its last entry. Once that entry is committed, nothing that this member sent before can
 * take effect any more, and the log tells what did. The routes that were in doubt are then
 * resolved.
 *
 * (1) Without a leader, requests wait for `raft-wait-timeout`. Then they are refused, and a client
 *     that is still in doubt is disconnected.
 * (2) Every Pub/Sub message and keyspace event belongs to an entry, and the leader sends it before
 *     that entry. A member that got all entries from the leader of its attachment has therefore
 *     missed none. Any other change up to the next attachment is a *gap*.
 * (3) A replica has no route. If no leader has confirmed its login, it is disconnected when this
 *     member learns that the credentials have changed, before it gets any later write.
 */
import { assert } from '../../../common/base/assert.ts';
import { RequestScratch } from '../../../common/resp/request-parser.ts';
import type { CommitPolicy, Hold } from '../../../database/engine/clients/commit-barrier.ts';
import type { RoutedConnection } from '../../../database/engine/clients/input-route.ts';
import type { Session } from '../../../database/engine/session.ts';
import type { RaftHost } from '../host.ts';
import { changesOf } from '../storage/record.ts';
import type { Channel } from '../transport/channel.ts';
import type { Message } from '../transport/messages.ts';
import { AclFiles } from './acl-files.ts';
import { type Attachment, newAttachment, type Outcome, type Turn } from './attachment.ts';
import { ClientProbe } from './client-probe.ts';
import { Drain } from './drain.ts';
import { GroupPause } from './group-pause.ts';
import type { ClientsHost } from './host.ts';
import { firstRoute } from './late-greeting.ts';
import { Placements } from './placement.ts';
import { ClientRoute } from './route.ts';
import { ChangeWriter, credentialsOf } from './session-state.ts';

const scanBytes = 1024 * 1024;
/** A client's activity is reported to the leader at most this often. */
const activityPeriodMs = 200;

interface ReplicaLogin {
  readonly credentials: string;
  /** If this member led at the time, a majority confirms that by releasing the turn. */
  readonly attachment: Attachment | undefined;
  readonly turn: number;
}

export class Router implements CommitPolicy {
  readonly raft: ClientsHost;
  readonly host: RaftHost;
  readonly placements: Placements;
  readonly pause: GroupPause;
  readonly aclFiles: AclFiles;
  readonly scratch = new RequestScratch();
  readonly changeWriter = new ChangeWriter();
  attachment: Attachment | undefined;
  /** The error for requests that need a leader, once they have waited long enough; see (1). */
  refusal: string | undefined;
  /** The number of clients that were disconnected because a command's outcome was unknown. */
  abandoned = 0;
  /** The number of clients that were disconnected because their session could not continue. */
  interrupted = 0;
  /** The number of requests that were sent to a leader. */
  forwarded = 0;
  /** Set during a shutdown. */
  drain: Drain | undefined;
  readonly #routes = new Map<number, ClientRoute>();
  readonly #probe = new ClientProbe();
  /** The routes that are in doubt, and since when. */
  readonly #inDoubt = new Map<ClientRoute, number>();
  readonly unsent = new Set<ClientRoute>();
  readonly outputPaused = new Set<ClientRoute>();
  /** The routes that have run a command here, and those that have reported that in this period. */
  readonly active = new Set<ClientRoute>();
  readonly #reported = new Set<ClientRoute>();
  /** See (3). */
  readonly #unconfirmed = new Map<Session, ReplicaLogin>();
  #periodMs = 0;
  /**
   * The attachment whose replies arrive on a channel. They count until their routes are resolved.
   */
  readonly #sources = new WeakMap<Channel, Attachment>();
  #asking:
    | { readonly channel: Channel; readonly term: number; readonly number: number }
    | undefined;
  #requests = 0;
  /** The leader's last entry when it accepted this member, until the routes have been resolved. */
  #fenceIndex: number | undefined;
  #detachedMs = 0;

  constructor(raft: ClientsHost) {
    this.raft = raft;
    this.host = raft.host;
    this.placements = new Placements(raft.host);
    this.pause = new GroupPause(raft);
    this.aclFiles = new AclFiles(raft);
    raft.host.engine.pubsub.changed = (session, kind, name, isOn) => {
      const { recorder } =
        this.#routes.get(session.id) ?? raft.leader?.remote.clientOf(session) ?? {};
      recorder?.subscriptionChanged(kind, name, isOn);
    };
  }

  /** True if requests can be forwarded. */
  get isAttached(): boolean {
    return this.attachment?.channel !== undefined;
  }

  /** True if the log reaches the leader's end as of when this member attached. */
  get isCurrent(): boolean {
    return this.isAttached && this.#fenceIndex === undefined;
  }

  get hasLeader(): boolean {
    return this.isAttached || this.raft.isLeading;
  }

  /** The requests that are kept so that they can be repeated on another leader. */
  get inputBytes(): number {
    let bytes = 0;
    for (const route of this.#routes.values()) bytes += route.inputBytes;
    return bytes;
  }

  routeOf(session: Session): ClientRoute | undefined {
    const route = this.#routes.get(session.id);
    return route?.session === session ? route : undefined;
  }

  // Called by the server.

  accepted(connection: RoutedConnection): void {
    const route = new ClientRoute(this, connection);
    connection.route = firstRoute(this.raft, connection, route);
    this.#routes.set(connection.session.id, route);
    if (this.drain !== undefined) {
      route.drain();
      route.close();
    }
  }

  beginDrain(): Drain {
    this.drain = new Drain(this.#routes.values(), () => {
      this.detach();
      this.update();
    });
    return this.drain;
  }

  sessionClosed(session: Session): void {
    const route = this.routeOf(session);
    this.#unconfirmed.delete(session);
    if (route === undefined) return;
    route.closed();
    this.forget(route);
  }

  holdFor(session: Session): Hold | undefined {
    return (this.#routes.get(session.id) ?? this.raft.leader?.remote.clientOf(session))?.holdFor();
  }

  /** Called after the turn's output has been written. */
  afterFlush(): void {
    for (const route of this.outputPaused) {
      if (!route.limitOutput()) this.outputPaused.delete(route);
    }
    if (this.unsent.size === 0 || this.attachment?.channel?.isCongested === true) return;
    const routes = [...this.unsent];
    this.unsent.clear();
    for (const route of routes) route.resumed();
  }

  // Called by routes.

  currentTurn(): Turn {
    const { leader } = this.raft;
    assert(leader !== undefined, 'raft: only a leader runs requests about the data');
    return leader.currentTurn();
  }

  /** Called when the client has become a replica. `credentials` is empty for a confirmed login. */
  retired(route: ClientRoute, credentials: string): void {
    this.forget(route);
    if (credentials === '') return;
    const { attachment, isDirect, session } = route;
    const turn = isDirect ? this.currentTurn().turn : Number.POSITIVE_INFINITY;
    this.#unconfirmed.set(session, { credentials, attachment, turn });
  }

  forget(route: ClientRoute): void {
    this.active.delete(route);
    this.#routes.delete(route.session.id);
    this.#inDoubt.delete(route);
    this.unsent.delete(route);
    this.outputPaused.delete(route);
  }

  // The leader.

  /** Follows the consensus state. Call it after anything that may have changed that state. */
  update(): void {
    const { consensus, log, transport } = this.raft;
    const { term } = consensus;
    const current = this.attachment ?? this.#asking;
    if (current !== undefined && (current.term !== term || current.channel?.isClosed === true)) {
      this.detach();
    } else if (this.attachment?.channel !== undefined && log.lastTerm === term) {
      this.attachment.heardIndex = log.lastIndex;
      this.attachment.heardOffset = log.lastOffset;
    }
    if (this.#fenceIndex !== undefined && consensus.commitIndex >= this.#fenceIndex)
      this.#resolve();
    this.#probe.update(this.raft, this.#routes);
    if (this.#unconfirmed.size > 0) this.#recheckReplicas();
    if (this.attachment !== undefined || this.#asking !== undefined || this.#probe.isRunning)
      return;
    const channel =
      consensus.leader === undefined ? undefined : transport.inbound(consensus.leader);
    if (channel === undefined) return;
    this.#asking = { channel, term, number: ++this.#requests };
    channel.send({ type: 'attach', term, attachment: this.#requests });
  }

  /** See (3). */
  #recheckReplicas(): void {
    const { commitIndex } = this.raft.consensus;
    const isCurrent = this.isCurrent && this.raft.applier.appliedIndex >= commitIndex;
    for (const [session, { attachment, credentials, turn }] of [...this.#unconfirmed]) {
      if (credentials !== credentialsOf(session)) session.carrier.close('now');
      else if (isCurrent || (attachment?.releasedTurn ?? 0) >= turn)
        this.#unconfirmed.delete(session);
    }
  }

  /** Attaches the clients to this member, which has become the leader. */
  attachHere(attachment: Attachment): void {
    this.#attach(attachment, this.raft.consensus.commitIndex);
    this.#resolve();
    for (const route of [...this.#routes.values()]) if (route.isAway) route.restore();
  }

  /** Lets the routes continue, now that requests can run. */
  resumeAll(): void {
    this.refusal = undefined;
    for (const route of [...this.#routes.values()]) route.resumed();
  }

  #attach(attachment: Attachment, fenceIndex: number): void {
    this.attachment = attachment;
    this.#asking = undefined;
    this.#fenceIndex = fenceIndex;
  }

  detach(): void {
    const { attachment } = this;
    const { nowMs } = this.raft.consensus;
    this.#asking = undefined;
    this.#fenceIndex = undefined;
    if (attachment === undefined) return;
    this.attachment = undefined;
    if (this.refusal === undefined) this.#detachedMs = nowMs;
    for (const route of [...this.#routes.values()]) {
      if (route.attachment === attachment && route.detach()) this.#inDoubt.set(route, nowMs);
    }
  }

  #resolve(): void {
    const fenceIndex = this.#fenceIndex as number;
    const routes = [...this.#inDoubt.keys()];
    const outcomes = new Map<Attachment, Outcome | undefined>();
    this.#fenceIndex = undefined;
    this.#inDoubt.clear();
    for (const route of routes) {
      const old = route.attachment as Attachment;
      if (!outcomes.has(old)) outcomes.set(old, this.#outcomeOf(old, fenceIndex));
      const outcome = outcomes.get(old);
      if (outcome === undefined) route.giveUp();
      else route.resolve(outcome);
    }
    const channel = this.attachment?.channel;
    if (channel === undefined) return;
    for (const route of routes) route.resumed();
    channel.send({ type: 'resumed' });
  }

  /** Returns undefined if the entries that would tell are missing. */
  #outcomeOf(old: Attachment, fenceIndex: number): Outcome | undefined {
    const { log } = this.raft;
    if (!this.#findWriters(old, fenceIndex)) return undefined;
    const isCommitted = (index: number): boolean | undefined => {
      const term = index > fenceIndex ? 0 : log.termAt(index);
      return term === undefined ? undefined : term === old.term;
    };
    let heard = old.heardIndex;
    while (heard > 0 && isCommitted(heard) === false) heard--;
    const offset = heard === old.heardIndex ? old.heardOffset : log.offsetAt(heard);
    const isComplete = isCommitted(heard) === true && offset !== undefined;
    return { isCommitted, hasGap: !isComplete || offset !== log.offsetAt(fenceIndex) };
  }

  /** Notes the writes that the old leader did not report. Returns false if entries are missing. */
  #findWriters(old: Attachment, fenceIndex: number): boolean {
    const { log } = this.raft;
    if (old.channel === undefined) return true;
    for (let index = old.reportedIndex + 1; index <= fenceIndex;) {
      const entries = log.entries(index, scanBytes);
      if (entries.length === 0) return false;
      for (const entry of entries) {
        if (entry.term > old.term || entry.index > fenceIndex) return true;
        for (const id of entry.kind === 'data' ? changesOf(entry).writers : []) {
          const route = this.#routes.get(id);
          if (route?.attachment === old && entry.index > route.answeredIndex) {
            route.writeIndexes.push(entry.index);
          }
        }
      }
      index += entries.length;
    }
    return true;
  }

  /** Handles a message from a leader about this member's clients. */
  receive(channel: Channel, message: Message): void {
    const source = this.#sources.get(channel);
    const found = 'client' in message ? this.#routes.get(message.client) : undefined;
    const route = source !== undefined && found?.attachment === source ? found : undefined;
    if (message.type === 'reply') route?.replied(message);
    else if (message.type === 'withheld') route?.writeIndexes.push(message.entryIndex);
    else if (message.type === 'closed') {
      if (message.isAbrupt) route?.session.carrier.close('now');
      else route?.close();
    } else if (message.type === 'released' && source !== undefined) {
      source.releasedTurn = message.turn;
      source.reportedIndex = message.index;
      this.host.barrier.advance();
    } else if (message.type === 'detached') {
      if ((this.attachment ?? this.#asking)?.channel === channel) this.detach();
    } else if (message.type === 'attached') {
      const asking = this.#asking;
      if (asking?.channel !== channel || asking.number !== message.attachment) return;
      const { index } = message;
      const attachment = newAttachment(asking.term, channel, index);
      this.#sources.set(channel, attachment);
      this.#attach(attachment, index);
      this.resumeAll();
      this.update();
    }
  }

  tick(): void {
    const { consensus } = this.raft;
    const timeoutMs = this.host.config.integer('raft-wait-timeout');
    this.#reportActivity();
    this.drain?.tick(consensus.nowMs);
    for (const [route, sinceMs] of [...this.#inDoubt]) {
      if (consensus.nowMs - sinceMs < timeoutMs) break;
      this.#inDoubt.delete(route);
      route.giveUp();
    }
    if (this.hasLeader) return;
    if (consensus.nowMs - this.#detachedMs < timeoutMs) return;
    const code = this.raft.isOutOfSpace === true ? 'MISCONF' : 'NOLEADER';
    const wasWaiting = this.refusal === undefined;
    this.refusal = `${code} The command was not run: ${this.raft.whyUnavailable}`;
    if (!wasWaiting) return;
    this.host.log.write('warning', `Refusing commands: ${this.raft.whyUnavailable}`);
    for (const route of [...this.#routes.values()]) if (!this.#inDoubt.has(route)) route.giveUp();
  }

  #reportActivity(): void {
    const { nowMs } = this.raft.consensus;
    if (nowMs - this.#periodMs >= activityPeriodMs) {
      this.#periodMs = nowMs;
      this.#reported.clear();
    }
    for (const route of this.active) {
      if (this.#reported.has(route)) continue;
      this.active.delete(route);
      this.#reported.add(route);
      route.reportActivity();
    }
  }
}
