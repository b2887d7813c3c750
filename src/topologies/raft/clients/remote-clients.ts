/**
 * The leader's sessions for clients that are connected to other members. Each is an ordinary
 * connection with the client's own ID and addresses, whose socket is the channel to that member.
 *
 * (1) A turn's output is sent at once, with its number, and ahead of its entry. The member
 *     holds it. If the entry survives a failover, the member therefore has the reply too.
 * (2) Output stays here, where the output buffer limits apply, while the client or the channel is
 *     slow. The member is still told of the writes that it answers, and that messages are pending.
 * (3) A listener's member checks that it missed nothing up to the attachment. If there have been
 *     changes between that and the return of its session, it is disconnected.
 */

import type { Address, Connection, ConnectionHandler } from '../../../common/platform/network.ts';
import type { Hold } from '../../../database/engine/clients/commit-barrier.ts';
import type { RoutedConnection } from '../../../database/engine/clients/input-route.ts';
import type { Session } from '../../../database/engine/session.ts';
import { eventClasses } from '../../../storage/keyspace/events.ts';
import type { MemberId } from '../core/membership.ts';
import type { RaftHost } from '../host.ts';
import type { Leader } from '../leadership/leader.ts';
import type { Channel } from '../transport/channel.ts';
import type { Message, MessageOf } from '../transport/messages.ts';
import { isListener, SessionRecorder, withDeadline } from './session-recorder.ts';
import { applySettings, noChanges, SessionState, settingsOf } from './session-state.ts';

/** One member's attachment, as the leader sees it. */
export interface Gateway {
  readonly channel: Channel;
  /** The number of the member's request, until it has been answered. */
  request: number | undefined;
  /** The replication offset at which the request was answered; see (3). */
  attachedOffset: number;
  /** True once the member has re-created its clients' sessions. */
  isResumed: boolean;
  /** The latest turn that was sent, and the latest that the member knows to be released. */
  sentTurn: number;
  releasedTurn: number;
  reportedIndex: number;
}

export class RemoteClients {
  readonly gateways = new Map<MemberId, Gateway>();
  /** True if some output is being kept; see (2). */
  isWithholding = false;
  readonly leader: Leader;
  readonly host: RaftHost;
  readonly #clients = new Map<number, RemoteClient>();

  constructor(leader: Leader, host: RaftHost) {
    this.leader = leader;
    this.host = host;
  }

  get count(): number {
    return this.#clients.size;
  }

  clientOf({ id }: Session): RemoteClient | undefined {
    return this.#clients.get(id);
  }

  attach(channel: Channel, request: number): void {
    // The member's earlier sessions may have written in this turn, and need their replies.
    for (const client of [...this.#clients.values()]) {
      if (client.gateway.channel === channel) client.sendOutput();
    }
    this.drop(channel.id);
    const counters = { attachedOffset: 0, sentTurn: 0, releasedTurn: 0, reportedIndex: 0 };
    this.gateways.set(channel.id, { channel, request, isResumed: false, ...counters });
  }

  /** Closes a member's sessions without closing its clients, which continue elsewhere. */
  drop(id: MemberId): void {
    const gateway = this.gateways.get(id);
    if (gateway === undefined) return;
    this.gateways.delete(id);
    for (const client of [...this.#clients.values()]) {
      if (client.gateway === gateway) client.abandon();
    }
  }

  /** Passes on a request. Called outside any event, like a read from a socket. */
  request(channel: Channel, message: MessageOf<'request'>): void {
    const client = this.#clients.get(message.client);
    if (client?.gateway.channel === channel) client.request(message);
  }

  receive(channel: Channel, message: Message): void {
    const gateway = this.gateways.get(channel.id);
    if (gateway?.channel !== channel || gateway.request !== undefined) return;
    const found = 'client' in message ? this.#clients.get(message.client) : undefined;
    const client = found?.gateway === gateway ? found : undefined;
    if (message.type === 'open') this.#open(gateway, message);
    else if (message.type === 'resumed') gateway.isResumed = true;
    else if (message.type === 'finished') client?.finished();
    else if (message.type === 'close') client?.disconnected();
    else if (message.type === 'flow' && client !== undefined) client.isPaused = message.isPaused;
  }

  #open(gateway: Gateway, message: MessageOf<'open'>): void {
    const { clients, engine } = this.host;
    const client = new RemoteClient(this, gateway, message);
    const connection = clients.adopt(client, message.client);
    if (connection === undefined) {
      client.destroy();
      return;
    }
    const state = new SessionState(settingsOf(connection.session));
    state.apply(new Uint8Array(message.changes));
    const isRestored = state.restore(engine, connection.session);
    this.#clients.set(message.client, client);
    client.begin(connection, state);
    if (!isRestored) connection.close('now');
    else if (this.#mayHaveMissed(state, gateway)) connection.close('afterReplies');
    else this.leader.restored(connection.session);
  }

  /** See (3). Reads leave no trace in the log, but MONITOR and `keymiss` events report them. */
  #mayHaveMissed(state: SessionState, { attachedOffset }: Gateway): boolean {
    const { engine, replication } = this.host;
    const hearsReads = state.modes.isMonitor || (engine.notifyFlags & eventClasses.keyMiss) !== 0;
    if (!state.isListener) return false;
    return replication.offset !== attachedOffset || (hearsReads && this.leader.isServing);
  }

  /** Runs the requests that arrived before the leader began to serve. */
  resumeAll(): void {
    for (const client of [...this.#clients.values()]) client.runWaiting();
  }

  forget(client: RemoteClient): void {
    if (this.#clients.get(client.id) === client) this.#clients.delete(client.id);
  }
}

const noHandler: ConnectionHandler = { received() {}, drained() {}, closed() {} };

export class RemoteClient implements Connection {
  handler = noHandler;
  readonly id: number;
  readonly gateway: Gateway;
  readonly remote: Address;
  readonly local: Address;
  readonly isTls: boolean;
  readonly descriptor = -1;
  readonly pendingBytes = 0;
  recorder: SessionRecorder | undefined;
  /** The entries with this client's writes since its last output. */
  readonly writeIndexes: number[] = [];
  isPaused = false;
  readonly #owner: RemoteClients;
  #connection: RoutedConnection | undefined;
  readonly #waiting: MessageOf<'request'>[] = [];
  #deadlineMs: number;
  #isClosed = false;
  #hasLeft = false;

  constructor(owner: RemoteClients, gateway: Gateway, message: MessageOf<'open'>) {
    const { isTls, local, remote } = JSON.parse(message.addresses);
    this.#owner = owner;
    this.id = message.client;
    this.gateway = gateway;
    this.remote = remote;
    this.local = local;
    this.isTls = isTls;
    this.#deadlineMs = message.deadlineMs;
  }

  begin(connection: RoutedConnection, state: SessionState): void {
    this.#connection = connection;
    this.recorder = new SessionRecorder(this.#owner.host.engine, connection, state);
    // A route that takes nothing makes the connection report input that produces no reply.
    connection.route = {
      isDirect: true,
      isAway: false,
      takes: (_bytes, start, end) => {
        (this.recorder as SessionRecorder).pendingBytes += end - start;
        return false;
      },
      finished: () => false,
      resumed() {},
    };
  }

  request(message: MessageOf<'request'>): void {
    const { bytes, changes } = message;
    const { host, leader } = this.#owner;
    if (leader.isServing && changes.length === 0 && this.#deadlineMs === 0) {
      this.handler.received(bytes, bytes.length);
      return;
    }
    const copy = { ...message, bytes: new Uint8Array(bytes), changes: new Uint8Array(changes) };
    this.#waiting.push(copy);
    if (leader.isServing) host.event(() => this.runWaiting());
  }

  runWaiting(): void {
    const { engine } = this.#owner.host;
    const connection = this.#connection as RoutedConnection;
    const { session } = connection;
    for (const { bytes, changes } of this.#waiting.splice(0)) {
      if (session.isClosing) return;
      if (changes.length > 0 && !this.#adopt(session, changes)) {
        connection.close('now');
        return;
      }
      connection.route?.takes(bytes, 0, bytes.length);
      withDeadline(engine, session, this.#deadlineMs, () => {
        connection.runInput(bytes, 0, bytes.length);
      });
      this.#deadlineMs = 0;
    }
  }

  /** Applies settings that were changed on the client's own member. */
  #adopt(session: Session, changes: Uint8Array): boolean {
    const state = new SessionState(settingsOf(session));
    state.apply(changes);
    const { modes, settings } = state;
    if (modes.tracking !== undefined && session.tracking !== undefined) {
      session.tracking.isAfterClientCaching = modes.tracking.isAfterClientCaching;
    }
    this.recorder?.expect(settings);
    return applySettings(this.#owner.host.engine, session, settings, true);
  }

  /** Sends the output so far, without waiting for the end of the turn. */
  sendOutput(): void {
    this.#owner.host.barrier.submit((this.#connection as RoutedConnection).session);
  }

  holdFor(): Hold | undefined {
    const recorder = this.recorder as SessionRecorder;
    const { session } = this.#connection as RoutedConnection;
    const consumedBytes = recorder.takeConsumedBytes();
    const changes = recorder.takeChanges();
    if (consumedBytes === 0 && changes.length === 0 && session.reply.length === 0) return undefined;
    const { entryIndex, isOwnEntry, turn } = this.#owner.leader.currentTurn();
    const hold = new RemoteHold(this, {
      type: 'reply',
      client: this.id,
      turn,
      entryIndex,
      isOwnEntry,
      consumedBytes,
      changes,
      bytes: noChanges,
    });
    if (!hold.isOver || (session.heldOutput?.holds.length ?? 0) > 0) {
      this.#owner.isWithholding = true;
      const hasMessages = isOwnEntry && isListener(this.#owner.host.engine, session);
      if (hasMessages) this.writeIndexes.push(entryIndex);
      for (const index of this.writeIndexes) {
        this.gateway.channel.send({ type: 'withheld', client: this.id, entryIndex: index });
      }
    }
    if (this.writeIndexes.length > 0) this.writeIndexes.length = 0;
    return hold;
  }

  /** Does for CLIENT LIST and the idle timeout what a write to a socket would do. */
  countOutput(bytes: number): void {
    const { session } = this.#connection as RoutedConnection;
    session.bytesWritten += bytes;
    session.lastInteractionMs = this.#owner.host.engine.keyspace.nowMs;
  }

  get mayReply(): boolean {
    const mayReply = !this.isPaused && !this.gateway.channel.isCongested;
    if (!mayReply) this.#owner.isWithholding = true;
    return mayReply;
  }

  /** The client sends no more, so its waiting writes must stay ahead of its next connection's. */
  finished(): void {
    this.#connection?.leftElsewhere();
  }

  /** The session stays until its received writes have run, or this member stops leading. */
  disconnected(): void {
    this.#hasLeft = true;
    this.isPaused = false;
    if (this.#owner.leader.isServing) this.#connection?.closeAfterWrites();
    else this.abandon();
  }

  /** Closes the session without telling the client's member. */
  abandon(): void {
    this.#isClosed = true;
    this.#owner.forget(this);
    this.#connection?.close('now');
  }

  // The connection's socket. Output leaves through `RemoteHold` instead of `write`.

  write(): boolean {
    return true;
  }

  pause(): void {}
  resume(): void {}
  setKeepAlive(): void {}

  end(): void {
    this.#close(false);
  }

  destroy(): void {
    this.#close(true);
  }

  #close(isAbrupt: boolean): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#owner.forget(this);
    if (this.#hasLeft) return;
    this.gateway.channel.send({ type: 'closed', client: this.id, isAbrupt });
  }
}

class RemoteHold implements Hold {
  length = 0;
  readonly #client: RemoteClient;
  readonly #reply: MessageOf<'reply'> & { bytes: Uint8Array };

  constructor(client: RemoteClient, reply: MessageOf<'reply'>) {
    this.#client = client;
    this.#reply = reply;
  }

  get isOver(): boolean {
    return this.#client.mayReply;
  }

  release(bytes: Uint8Array, start: number, end: number): void {
    const { gateway } = this.#client;
    if (end > start) this.#client.countOutput(end - start);
    gateway.sentTurn = Math.max(gateway.sentTurn, this.#reply.turn);
    this.#reply.bytes = bytes.subarray(start, end);
    gateway.channel.send(this.#reply);
  }
}
