/**
 * A client connection: receives bytes, runs requests and sends replies. The link is the underlying
 * socket, the session is the client's state in the engine, and a turn is one iteration of the event
 * loop.
 *
 *   open ──▶ closing (sends its replies, runs nothing more) ──▶ freed (`#dispose`)
 *     └────▶ destroyed (sends nothing more) ──────────────────────┘
 *
 * (1) All complete requests of a socket read run in place: in the network's buffer, or in the
 *     buffer that collects a turn's short reads (those under 4 KiB). Only an incomplete request at
 *     the end of the read is copied to the query buffer.
 * (2) A turn's replies are sent at the end of the turn (connection-output.ts).
 * (3) A session runs no requests while it is blocked, suspended, throttled
 *     (throttle.ts) or closing. Input that arrives meanwhile stays in the query buffer,
 *     subject to client-query-buffer-limit.
 * (4) If a session is closed by its own request, it is freed and removed from the engine when that
 *     request ends. If anything else closes the session, it is freed and removed immediately.
 *     Nothing is run, written or counted for it afterwards.
 */

import {
  type Connection,
  type ConnectionHandler,
  shortReadBytesMax,
} from '../../common/platform/network.ts';
import type { ReplyGuard } from '../../common/resp/reply-sink.ts';
import { ReplyWriter } from '../../common/resp/reply-writer.ts';
import { RequestParser } from '../../common/resp/request-parser.ts';
import { Counted, largeQueryBytes } from '../../database/engine/clients/client-memory.ts';
import type { TurnEnd } from '../../database/engine/clients/commit-barrier.ts';
import type { InputRoute, RoutedConnection } from '../../database/engine/clients/input-route.ts';
import { QueryBuffer } from '../../database/engine/clients/query-buffer.ts';
import { execute, replyError } from '../../database/engine/execute.ts';
import { replyErrors } from '../../database/engine/reply-error.ts';
import type { RequestBatch } from '../../database/engine/request-batch.ts';
import type { BufferedRequest, Inflow } from '../../database/engine/session.ts';
import { Session } from '../../database/engine/session.ts';
import { isOwnWait } from '../../database/engine/waiting/reasons.ts';
import { ownChunkBytes } from '../../storage/memory/arena.ts';
import { blockHeadBytes } from '../../storage/values/records.ts';
import type { Runtime } from '../runtime.ts';
import { addressText, isLocalAddress } from './addresses.ts';
import { bufferedRequests } from './buffered-requests.ts';
import { ConnectionOutput } from './connection-output.ts';
import { Departure } from './departure.ts';
import { RequestRunner } from './request-runner.ts';
import { Throttle } from './throttle.ts';
import type { TurnRequests } from './turn-requests.ts';

const droppedBytesMin = 4 * 1024 * 1024;

export class ClientConnection
  extends ConnectionOutput
  implements ConnectionHandler, RoutedConnection, ReplyGuard
{
  readonly session: Session;
  readonly counted = new Counted();
  readonly throttle: Throttle;
  route: InputRoute | undefined;
  readonly #server: Runtime;
  readonly #requests: TurnRequests;
  readonly #token: number;
  readonly #parser: RequestParser;
  readonly #runner: RequestRunner;
  readonly #query: QueryBuffer;
  /** The length of the read whose requests are running in place; see (1). */
  #inPlaceBytes = 0;
  #inflow: Inflow | undefined;
  #departure: Departure | undefined;
  #remoteAddress: string | undefined;
  #isRunning = false;
  #isSuspended = false;
  #isFlushing = false;
  #isDestroyed = false;

  constructor(server: Runtime, link: Connection, id: number, nowMs: number) {
    super(server, link, nowMs);
    this.#server = server;
    this.#requests = server.requests;
    this.#token = server.requests.introduce(this);
    this.#query = new QueryBuffer(server.idleQueries, () => server.clientMemory.changed(this));
    this.#parser = new RequestParser(server.requestLimits, server.requestScratch);
    const reply = new ReplyWriter(server.replyBuffers);
    reply.guard = this;
    this.session = new Session(id, reply, this, nowMs);
    this.#runner = new RequestRunner(server, this, this.#parser);
    this.throttle = new Throttle(server, this, this.#query);
    link.giveShortReads?.(server.requests.keep, this.#token);
  }

  // Network callbacks.

  received(bytes: Uint8Array, end: number): void {
    if (end < shortReadBytesMax) {
      this.#requests.keep(this.#token, bytes, 0, end);
      return;
    }
    const server = this.#server;
    server.beginEvent();
    this.runRead(bytes, 0, end);
    server.endEvent();
  }

  /**
   * Runs the requests of a read, bytes[start, end). Call it between the server's `beginEvent` and
   * `endEvent`.
   */
  runRead(bytes: Uint8Array, start: number, end: number): void {
    if (this.session.isClosing) return;
    this.#countRead(end - start);
    if (this.route?.takes(bytes, start, end) !== true) this.runInput(bytes, start, end);
  }

  runInput(bytes: Uint8Array, start: number, end: number): void {
    const { session } = this;
    const server = this.#server;
    if (this.#query.length === 0) {
      this.#inPlaceBytes = end - start;
      const at = this.#run(bytes, start, end);
      this.#inPlaceBytes = 0;
      if (at < end && !session.isClosing) {
        this.#findBlock(bytes, at);
        this.#keep(bytes, at, end);
      }
    } else {
      this.#keep(bytes, start, end);
      this.#noteInput();
      if (this.throttle.isOn) this.throttle.update();
      if (server.clients.allowsQuery(this)) this.#runTail();
    }
    server.clients.allowsQuery(this);
    if (this.#isSuspended) this.throttle.paceInput();
  }

  /**
   * True if the session has no special state and no partial input, so that its next request can be
   * batched with those of other clients.
   */
  get isFree(): boolean {
    return (
      this.session.isPlain &&
      this.#query.length === 0 &&
      this.outflow === undefined &&
      this.route?.isDirect !== false &&
      this.mayRun()
    );
  }

  /** A large request may have ended before the next tick or INFO could see it. */
  #noteInput(): void {
    const { keyspace, stats } = this.#server.engine;
    stats.inputPeak.note(this.#query.size, keyspace.nowMs);
  }

  #countRead(length: number): void {
    const { keyspace, stats } = this.#server.engine;
    stats.countRead(this.session, length, keyspace.nowMs);
    this.#query.wasRead(length);
    this.#server.clientMemory.changed(this);
  }

  /** The peer sends no more requests, but may still read replies. */
  finished(): void {
    this.#server.event(() => {
      if (this.route?.finished() !== true) this.closeWhenDone();
    });
  }

  closeWhenDone(): void {
    this.#depart().close();
  }

  leftElsewhere(): void {
    this.#depart().closeElsewhere();
  }

  closed(reason: string): void {
    this.#server.beginEvent();
    if (!this.session.isClosed) this.#server.clients.lost(this, reason);
    this.#depart().reset();
    this.#server.endEvent();
  }

  #depart(): Departure {
    this.#departure ??= new Departure(this.#server, this, {
      query: this.#query,
      runner: this.#runner,
      run: (start, end) => this.#run(this.#query.bytes, start, end),
      isDiverted: () => this.#inflow !== undefined,
      dropOutput: () => this.dropReplies(),
      free: () => {
        this.#isDestroyed = true;
        this.#dispose();
      },
    });
    return this.#departure;
  }

  // Called by the engine.

  get isTls(): boolean {
    return this.link.isTls === true;
  }

  get remoteAddress(): string {
    this.#remoteAddress ??= addressText(this.link.remote);
    return this.#remoteAddress;
  }

  get localAddress(): string {
    return addressText(this.link.local);
  }

  get isUnixSocket(): boolean {
    return this.link.local.kind === 'unix';
  }

  get isLocal(): boolean {
    return isLocalAddress(this.link.remote);
  }

  get descriptor(): number {
    return this.link.descriptor;
  }

  get thread(): number | undefined {
    return this.link.thread;
  }

  get isDestroyed(): boolean {
    return this.#isDestroyed;
  }

  get queryBytes(): number {
    return this.#query.length + this.#inPlaceBytes;
  }

  get laterBytes(): number {
    const { bytes, end, length } = this.#query;
    if (!this.#isRunning || length === 0) return length;
    const { args } = this.#server.engine.context;
    const at = args.bytes === bytes ? args.end(args.count - 1) : this.#parser.position;
    return Math.max(0, Math.min(length, end - at));
  }

  buffered(): Iterable<BufferedRequest> {
    return bufferedRequests(this.#server, this.#query);
  }

  get isThrottled(): boolean {
    return this.throttle.isOn;
  }

  liftThrottle(): boolean {
    return this.throttle.lift();
  }

  get queryFreeBytes(): number {
    return Math.max(0, this.#query.size - this.queryBytes);
  }

  get exemptQueryBytes(): number {
    const { bytes, length, start } = this.#query;
    // Redis would have run a waiting request, and would not keep the buffer of a long one.
    if (isOwnWait(this.session.blocked) || this.#query.isLargeAndIdle) return bytes.length;
    if (bytes.length <= largeQueryBytes && this.throttle.deferredBytes === 0) return 0;
    const { args } = this.#server.engine.context;
    const isInBuffer = this.#isRunning && args.bytes === bytes;
    const neededBytes = isInBuffer
      ? start + length - args.start(0)
      : Math.max(length, this.#parser.wantedBytes);
    return Math.max(0, bytes.length - Math.max(0, neededBytes - this.throttle.deferredBytes));
  }

  get queryArgumentBytes(): number {
    const { argumentBytes, wantedBytes } = this.#parser;
    const isInProgress = this.#query.length > 0 && argumentBytes > 0 && this.mayRun();
    return isInProgress ? Math.min(this.#query.length, wantedBytes - argumentBytes - 2) : 0;
  }

  get heldBytes(): number {
    return this.#query.bytes.length + this.outputBytes;
  }

  /** Returns the first unprocessed bytes, for logging. */
  queryStart(bytesMax: number): Uint8Array {
    const { bytes, end, start } = this.#query;
    return bytes.subarray(start, Math.min(end, start + bytesMax));
  }

  wake(): void {
    if (this.#isFlushing || this.session.isClosed) return;
    this.#isFlushing = true;
    this.#server.clientMemory.changed(this);
    this.#server.needsFlush(this);
  }

  close(how: 'afterReplies' | 'now'): void {
    const { session } = this;
    session.isClosing = true;
    if (how === 'now' && !this.#isDestroyed) {
      this.#isDestroyed = true;
      this.link.destroy();
    }
    // A session that is running a request finishes it first; see (4).
    if (!this.#isDestroyed || this.#isRunning || this.#server.engine.running === session) {
      this.wake();
    } else {
      this.#dispose();
    }
  }

  setSuspended(isSuspended: boolean): void {
    this.#isSuspended = isSuspended;
    if (!isSuspended) this.#server.needsResume(this);
  }

  divert(inflow: Inflow | undefined): void {
    this.#inflow = inflow;
  }

  allows(pendingBytes: number): boolean {
    const { clients } = this.#server;
    return clients.allowsOutput(this, pendingBytes + this.earlierBytes);
  }

  // Called by the server.

  /** Runs the buffered requests after the client has been unblocked or unpaused. */
  resume(): void {
    if (this.#departure?.isOrphan === true) {
      this.#departure.reset();
      return;
    }
    if (this.throttle.isOn) this.throttle.update();
    if (!this.session.isClosing && !this.throttle.isOn) {
      if (this.#query.length > 0) this.#runTail();
      else this.#runner.afterRun?.();
    }
    this.throttle.resumed();
    this.route?.resumed();
  }

  resumeSoon(): void {
    this.#server.needsResume(this);
  }

  dropInput(): void {
    this.#query.doneUntil(this.#query.end);
    this.#parser.forget();
  }

  /** Sends pending output at the end of a turn. Use `wake` at any other time. */
  flush(_end: TurnEnd): void {
    this.#isFlushing = false;
    if (this.session.isClosed) return;
    if (this.#isDestroyed) {
      this.#dispose();
      return;
    }
    const isSent = this.sendOutput();
    // How much of a batched write was sent is known only after the batch.
    if (this.throttle.isOn) this.resumeSoon();
    this.#server.clientMemory.changed(this);
    if (isSent && this.session.isClosing) {
      this.link.end();
      this.#isDestroyed = true;
      this.#dispose();
    }
  }

  closeAfterWrites(): void {
    this.#depart().disconnect();
  }

  protected checkOutput(): void {
    this.#server.clients.checkOutput(this);
  }

  /** Shrinks oversized buffers and ends needless throttling. Called from the server's tick. */
  trim(nowMs: number): void {
    if (this.throttle.isOn) this.resumeSoon();
    const idleSeconds =
      Math.floor(nowMs / 1000) - Math.floor(this.session.lastInteractionMs / 1000);
    this.#noteInput();
    const had = this.#query.bytes.length;
    this.#query.shrink(idleSeconds, this.#query.length === 0 ? 0 : this.#parser.wantedBytes);
    this.#dropped(had - this.#query.bytes.length);
    this.resizeShare(nowMs);
  }

  /** Counts a released buffer as garbage, if it is large enough to be worth a collection. */
  #dropped(bytes: number): void {
    if (bytes >= droppedBytesMin) this.#server.engine.keyspace.arena.droppedBytes += bytes;
  }

  #dispose(): void {
    const { session } = this;
    if (session.isClosed) return;
    session.isClosing = true;
    session.isClosed = true;
    this.#dropped(this.#query.bytes.length);
    this.#query.drop();
    session.reply.reset();
    session.heldOutput?.discard();
    session.heldOutput?.released.reset();
    this.#requests.forget(this.#token);
    this.#server.clients.closed(this);
    this.#inflow?.closed();
  }

  // Requests.

  /**
   * Runs request `i` of a batch. The request ends at offset `end`, and is the entire content of one
   * short read that turn-requests.ts has deferred.
   */
  runKept(batch: RequestBatch, i: number, end: number): void {
    const { session } = this;
    if (session.isClosing) return;
    const start = batch.starts[i];
    this.#countRead(end - start);
    if (this.route?.takes(batch.bytes, start, end) === true) return;
    if (this.#query.length > 0 || !this.mayRun()) {
      this.#keep(batch.bytes, start, end);
      this.throttle.paceInput();
      return;
    }
    const { engine } = this.#server;
    this.#inPlaceBytes = end - start;
    this.#isRunning = true;
    engine.stats.countInputPass(session, 1);
    batch.open(engine, i);
    execute(engine, session, batch.commands[i]);
    this.#isRunning = false;
    this.#inPlaceBytes = 0;
    this.#runner.checkOutput();
    if (this.#isSuspended) this.throttle.paceInput();
    if (session.reply.length > 0 || this.route !== undefined) this.wake();
  }

  #runTail(): void {
    const query = this.#query;
    const { bytes, end, isShared, start } = query;
    const { arena } = this.#server.engine.keyspace;
    if (isShared) arena.offer(bytes);
    const { clientMemory } = this.#server;
    if (clientMemory.isOn && bytes.length > largeQueryBytes) clientMemory.running = this;
    const at = this.#run(bytes, start, end);
    clientMemory.running = undefined;
    if (this.mayRun()) this.throttle.deferredBytes = 0;
    const isTaken = isShared && arena.endOffer();
    if (at < end) this.#findBlock(bytes, at);
    if (!isShared || at === start) {
      query.doneUntil(at);
      query.offer();
      return;
    }
    query.leaveAt(at);
    if (!isTaken) this.#dropped(bytes.length);
  }

  /**
   * Prepares to store a long string value without copying it. The arena (the allocator for the data
   * set) can adopt the query buffer as the memory block of such a value. If the incomplete request
   * at bytes[at] has such a value, this method records where in the request the block will begin.
   * Only string commands store an argument verbatim, so other commands are skipped.
   */
  #findBlock(bytes: Uint8Array, at: number): void {
    const { argumentBytes, bounds, wantedBytes } = this.#parser;
    this.#query.blockAt = 0;
    if (argumentBytes <= ownChunkBytes || bounds[0] <= at) return;
    const command = this.#server.engine.registry.find(bytes, bounds[0], bounds[1]);
    const isString = command?.group === 'string';
    if (isString) this.#query.blockAt = wantedBytes - 2 - argumentBytes - blockHeadBytes;
  }

  /** Runs the complete requests in bytes[from, end). Returns the offset at which it stopped. */
  #run(bytes: Uint8Array, from: number, end: number): number {
    this.#isRunning = true;
    const at = this.#runner.run(bytes, from, end);
    this.#isRunning = false;
    // A route must learn of requests that have no reply, too.
    if (this.session.reply.length > 0 || this.route !== undefined) this.wake();
    return at;
  }

  /** Returns true if the next request may run. */
  mayRun(): boolean {
    return !this.session.isClosing && !this.#isSuspended && !this.throttle.isOn;
  }

  /** Passes buffered input to `inflow`, followed by `latest`. */
  #handOverInput(inflow: Inflow, latest: Uint8Array): void {
    const { bytes, end, start } = this.#query;
    if (end > start) {
      inflow.received(bytes.subarray(start, end));
      this.#query.doneUntil(end);
    }
    inflow.received(latest);
  }

  #keep(bytes: Uint8Array, from: number, end: number): void {
    if (this.#inflow !== undefined) {
      this.#handOverInput(this.#inflow, bytes.subarray(from, end));
      return;
    }
    const wanted = this.mayRun() ? this.#parser.wantedBytes : 0;
    const wantedMax = this.#server.clients.queryBufferMax;
    if (!this.#query.keep(bytes, from, end, Math.min(wanted, wantedMax))) {
      if (this.mayRun()) replyError(this.#server.engine, this.session, replyErrors.noMemory);
      this.close(this.mayRun() ? 'afterReplies' : 'now');
      return;
    }
    const { argumentBytes } = this.#parser;
    if (wanted > 0 && argumentBytes > 0 && this.#query.blockAt === 0) {
      const { arena } = this.#server.engine.keyspace;
      arena.expect(blockHeadBytes + argumentBytes, this.#query.length);
    }
  }
}
