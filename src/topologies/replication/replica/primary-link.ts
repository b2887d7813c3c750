/**
 * The replica's link to its primary: receives the RDB payload and applies the stream.
 *
 * (1) The current data set is kept until the new one has arrived completely. A partly loaded data
 *     set never carries a replication ID that others could resume from.
 * (2) The stream is buffered until the payload is loaded, and then applied in slices. If the
 *     connection is lost after the whole payload has arrived, both steps finish first.
 */

import type { Connection } from '../../../common/platform/network.ts';
import { ReplyBuffers } from '../../../common/resp/reply-buffers.ts';
import { ReplyWriter } from '../../../common/resp/reply-writer.ts';
import { encodeRequest } from '../../../common/resp/request-writer.ts';
import { Session } from '../../../database/engine/session.ts';
import { noId } from '../history.ts';
import type { ReplicationHost } from '../host.ts';
import { explain, type Resync, reasonOf } from '../journal.ts';
import type { Lineage, PrimaryReport } from '../lineage.ts';
import type { RollbackState } from '../restart/rollback.ts';
import type { RollbackGuard } from '../restart/rollback-guard.ts';
import { FrameReader } from '../sync-frames.ts';
import { Fence } from './fence.ts';
import { Handshake, type HandshakeOutcome } from './handshake.ts';
import { identityOf } from './identity.ts';
import { LinkCarrier } from './link-carrier.ts';
import type { LinkStateMachine } from './link-state-machine.ts';
import { loadsFromSocket, PayloadReceiver, type SyncPoint } from './payload-receiver.ts';
import { PrimaryStream } from './stream.ts';
import { SyncBuffer } from './sync-buffer.ts';
import { SyncWaits } from './sync-waits.ts';
import type { Transfer } from './transfer.ts';
import { UpstreamLink, type UpstreamOptions } from './upstream-link.ts';

const newline = 10;
const nothing = new Uint8Array(0);
/**
 * The most stream data to buffer while clients are paused. At this limit the link stops reading, so
 * further data stays in the primary's buffers.
 */
const deferredBytesMax = 16 * 1024 * 1024;
/** The pause after declining a full sync that the primary has already begun to prepare. */
const declinedPauseSeconds = 10;

export interface LinkOptions extends UpstreamOptions {
  readonly startsWithFile: boolean;
}

export class PrimaryLink extends UpstreamLink {
  /**
   * True if this link was created at start-up, to resume replication from the position that was
   * saved in the server's RDB file.
   */
  readonly startedWithFile: boolean;
  /** False from when the local data is dropped for a full sync until a sync succeeds. */
  hasOwnData = true;
  /** The replication history that the primary reported. */
  lineage: Lineage | undefined;
  /**
   * True if the primary reported that it can replay lost writes. These are the writes that a
   * server, such as this one, discards in a full sync because its primary lacks them.
   */
  canReplay = false;
  readonly rollback: RollbackGuard;
  readonly session: Session;
  readonly syncBuffer: SyncBuffer;
  protected readonly stream: PrimaryStream;
  readonly #server: ReplicationHost;
  readonly #carrier: LinkCarrier;
  /**
   * True once the primary has refused a pipelined handshake. Later handshakes wait for each reply.
   */
  #avoidsPipelining = false;
  /** True if stream data that arrived while clients were paused is waiting to be applied. */
  #isDeferred = false;
  /** An ACK is due once the AOF is fsynced up to this offset. -1 means that no ACK is pending. */
  #owedOffset = -1;
  #pauseSeconds = 0;
  readonly #waits: SyncWaits;
  readonly #fence = new Fence();
  #receiver: PayloadReceiver | undefined;
  #frames: FrameReader | undefined;
  #isPrimaryRedis = false;
  #isSliceDue = false;
  /** Why the connection was lost, while that is not acted on; see (2). */
  #lossReason: string | undefined;

  constructor(server: ReplicationHost, options: LinkOptions) {
    super(server, options);
    this.#server = server;
    this.startedWithFile = options.startsWithFile;
    this.rollback = server.replication.rollback;
    this.syncBuffer = new SyncBuffer(server);
    this.#waits = new SyncWaits(server, this);
    this.#carrier = new LinkCarrier(
      () => super.lost(''),
      () => this.stream.pendingBytes,
    );
    const nowMs = server.engine.keyspace.nowMs;
    const reply = new ReplyWriter(new ReplyBuffers());
    this.session = new Session(server.clients.nextId(), reply, this.#carrier, nowMs);
    this.session.isAuthenticated = true;
    this.session.isPrimary = true;
    this.session.replyMode = 'off';
    this.stream = new PrimaryStream(server.engine, this.session, server.batch, {
      applied: (bytes, start, end, hasWrite) => {
        server.replication.applied(bytes, start, end);
        if (hasWrite) server.replication.history.wrote();
      },
      reportError: (line) => server.log.write('warning', line),
    });
  }

  protected get nowMs(): number {
    return this.#server.engine.keyspace.nowMs;
  }

  get transfer(): Transfer | undefined {
    return this.#receiver?.transfer;
  }

  get lastIoMs(): number {
    return this.machine.lastIoMs;
  }

  get downSinceMs(): number {
    return this.machine.downSinceMs;
  }

  get statistics(): Readonly<
    Pick<LinkStateMachine, 'attempts' | 'outagesMs' | 'recentAttempts' | 'upSinceMs'>
  > {
    return this.machine;
  }

  /** True if our replication ID and offset are valid, so a partial resync may be attempted. */
  get canResume(): boolean {
    return this.machine.canResume;
  }

  /** Called when the local data is dropped for a full sync. */
  disown(): void {
    this.hasOwnData = false;
    this.rollback.disarm();
    this.machine.canResume = false;
  }

  /** The state as ROLE reports it. */
  get reportedState(): string {
    if (this.state === 'transfer' || this.state === 'loading') return 'sync';
    return this.state;
  }

  /** The offset received so far, including bytes not yet applied. */
  get readOffset(): number {
    const buffered = this.isSyncing ? 0 : this.syncBuffer.length;
    return this.#server.replication.history.offset + this.stream.pendingBytes + buffered;
  }

  get isSyncing(): boolean {
    return this.state === 'transfer' || this.state === 'loading';
  }

  // Connecting.

  protected event(work: () => void): void {
    this.#server.event(work);
  }

  protected newHandshake(connection: Connection): Handshake {
    this.#carrier.connection = connection;
    const { handover, history, ledger } = this.#server.replication;
    const handsOver = handover.failover.isHandingOver;
    const identity = identityOf(this.#server);
    // A user may lack the permission for INFO, and must then ask again before PSYNC.
    const mayPipeline = !handsOver && !this.#avoidsPipelining && identity.user === '';
    return new Handshake({
      ...identity,
      known: this.hasUsablePosition ? { id: history.id, offset: history.offset } : undefined,
      handsOver,
      asksLineage: ledger.asksLineage,
      declines: (report) => this.#declines(report),
      loadsFromSocket: loadsFromSocket(this.#server),
      syncBufferBytes: this.syncBuffer.renewLimit(),
      makesBackups: this.#server.backups.isOn,
      isPipelined: this.downSinceMs > 0 && this.hasUsablePosition && mayPipeline,
    });
  }

  #declines(report: PrimaryReport): RollbackState | undefined {
    return this.rollback.judge(report, `${this.host}:${this.port}`);
  }

  protected override setBack(reason: string): void {
    this.#server.replication.handover.setBack(reason);
  }

  protected override heard(count: number): void {
    this.session.lastInteractionMs = this.lastIoMs;
    this.session.bytesRead += count;
    this.session.reads++;
  }

  protected override send(bytes: Uint8Array): void {
    this.session.bytesWritten += bytes.length;
    super.send(bytes);
  }

  protected losePosition(): void {
    this.#server.replication.discardHistory();
  }

  protected decided(outcome: HandshakeOutcome, handshake: Handshake): void {
    this.lineage = handshake.lineage;
    this.canReplay = handshake.canReplay;
    this.#isPrimaryRedis = handshake.isRedis;
    this.#avoidsPipelining ||= handshake.refusedPipelining;
    if (outcome.is === 'failed') {
      this.abandon();
      return;
    }
    const { handover } = this.#server.replication;
    if (outcome.is === 'refused') {
      handover.answered(outcome.leads ? 'leads' : 'refused');
      // The target refused PSYNC FAILOVER. If this server is still the target's replica, reconnect
      // with a plain PSYNC.
      if (this.#server.replication.link !== this) return;
      this.abandon();
      this.connect();
      return;
    }
    handover.answered('accepted');
    if (outcome.is === 'full' && this.#declinesWithoutInfo(outcome)) return;
    this.#record(outcome);
    this.#server.replication.ledger.reportUnsavedWrites(this.lineage);
    if (outcome.is === 'continue') {
      this.#continue(outcome.id);
    } else {
      this.#beginTransfer(outcome);
    }
  }

  /** Records the primary's reply to PSYNC in the journal, which lists recent resyncs. */
  #record(outcome: Exclude<HandshakeOutcome, { readonly is: 'failed' | 'refused' }>): void {
    const { engine, replication } = this.#server;
    const { history, journal } = replication;
    const askedOffset = this.hasUsablePosition ? history.offset + 1 : -1;
    const resync: Resync = {
      atMs: engine.keyspace.nowMs,
      role: 'replica',
      peer: `${this.host}:${this.port}`,
      reason: outcome.is === 'continue' ? 'continue' : reasonOf('refused', askedOffset),
      askedId: this.hasUsablePosition ? history.id : '?',
      askedOffset,
      missingBytes: 0,
      id: outcome.id === '' ? history.id : outcome.id,
      offset: outcome.is === 'full' ? outcome.offset : history.offset,
    };
    journal.add(resync);
    if (outcome.is === 'continue') return;
    this.log('notice', `Full sync from ${resync.peer}: ${explain(resync)}.`, 'sync');
  }

  #continue(id: string): void {
    const { replication } = this.#server;
    if (id !== '' && id !== replication.history.id) {
      this.log('notice', `Master replication ID changed to ${id}`);
      replication.primaryChangedId(id, this.lineage);
    }
    // Without an RDB file, only the reply to INFO tells Redis from Starling.
    if (this.lineage !== undefined) this.session.carriesMemberTimes = !this.canReplay;
    this.log(
      'notice',
      'MASTER <-> REPLICA sync: Master accepted a Partial Resynchronization.',
      'sync',
    );
    this.#online();
  }

  // Full sync.

  /** If the primary does not let us run INFO, its offer is the first sign of a rollback. */
  #declinesWithoutInfo(point: SyncPoint): boolean {
    if (this.lineage !== undefined || point.offset < 0) return false;
    if (this.#declines({ lineage: lineageAt(point) }) === undefined) return false;
    this.#pauseSeconds = declinedPauseSeconds;
    this.abandon();
    return true;
  }

  #beginTransfer(point: SyncPoint): void {
    const { engine, replication } = this.#server;
    replication.startupData.keepLoadedFile();
    const shortfall = this.rollback.shortfallOf(this.lineage ?? lineageAt(point));
    const isUnknown = shortfall === 'unrelated' && this.rollback.hasLostPosition;
    this.#waits.lesserData = shortfall && {
      name: `the ${isUnknown ? '' : `${shortfall} `}data of primary ${this.host}:${this.port}`,
      followsCrash: isUnknown,
    };
    const isDiskless = loadsFromSocket(this.#server);
    const unsaved = this.hasOwnData
      ? replication.ledger.prepare(this.lineage, isDiskless)
      : undefined;
    if (unsaved !== undefined) {
      this.perform(this.machine.unsaved(unsaved, engine.keyspace.nowMs));
      return;
    }
    if (shortfall === 'older' && replication.ledger.hasAllWrites)
      this.#waits.lesserData = undefined;
    this.#receiver = PayloadReceiver.begin(this.#server, point, {
      broken: () => this.abandon(),
      failed: (reason) => this.#retry(reason),
      loading: (load) => {
        this.machine.state = 'loading';
        if (this.#isPrimaryRedis) this.keepAlive();
        if (!this.#waits.awaitsCopy(load)) load();
      },
      keepAlive: () => this.keepAlive(),
      loaded: (database) => this.#loaded(database),
    });
    this.#frames = new FrameReader({
      payload: (bytes, at, end) => this.#receiver?.take(bytes, at, end) ?? end,
      stream: (bytes, at, end) => {
        this.syncBuffer.add(bytes, at, end);
        if (this.syncBuffer.isFull) this.#refuseFrames('more than the sync buffer holds');
      },
      broken: () => this.#refuseFrames('an unknown kind of frame'),
    });
    if (this.#receiver === undefined) this.abandon();
    else this.machine.state = 'transfer';
  }

  #refuseFrames(what: string): void {
    this.log('warning', `Bad protocol from MASTER: it sent ${what}`);
    this.abandon();
  }

  /**
   * After a diskless payload, Redis starts the stream only on an ACK. Starling would take that for
   * the end of the load.
   */
  protected override keepAlive(): void {
    const asks = this.#isPrimaryRedis && this.state === 'loading' && this.transfer?.isMarked;
    if (asks) this.send(encodeRequest(['REPLCONF', 'ACK', 0]));
    else super.keepAlive();
  }

  protected takePayload(bytes: Uint8Array, at: number, end: number): number {
    const waits = this.#waits;
    // Newlines keep the link alive until the payload begins.
    if (this.#receiver?.flushesFirst === true && waits.keepsData && !waits.isWaiting) {
      if (bytes[at] === newline) return at + 1;
      if (waits.awaitsCopy(() => this.#takeHeldPayload())) this.connection?.pause();
    }
    if (waits.awaitsScript(() => this.#takeHeldPayload())) this.connection?.pause();
    if (!waits.isWaiting) return this.#frames?.take(bytes, at, end) ?? end;
    waits.holdPayload(bytes, at, end);
    return end;
  }

  #takeHeldPayload(): void {
    for (const bytes of this.#waits.takeHeldPayload()) this.take(bytes, bytes.length);
    if (!this.syncBuffer.isFull) this.connection?.resume();
  }

  #loaded(database: number): void {
    this.session.database = database;
    this.session.carriesMemberTimes = this.#server.loading.isFromNewerRedis;
    this.#server.aof.restart();
    this.#online();
    this.acknowledge();
    this.#applyBuffered(0);
  }

  /** Applies more than `bytesMin` of the sync buffer, and schedules the rest; see (2). */
  #applyBuffered(bytesMin: number): void {
    const { connection, syncBuffer } = this;
    this.machine.lastIoMs = this.nowMs;
    for (let count = 0; count <= bytesMin && syncBuffer.length > 0 && !this.#isDeferred;) {
      const bytes = syncBuffer.shift();
      count += bytes.length;
      this.#apply(bytes, 0, bytes.length);
    }
    if (this.connection !== connection) return;
    if (syncBuffer.length === 0 && this.#lossReason !== undefined) super.lost(this.#lossReason);
    if (this.#isDeferred) return;
    if (!syncBuffer.isFull) this.connection?.resume();
    if (syncBuffer.length === 0 || this.#isSliceDue) return;
    this.#isSliceDue = true;
    this.#server.platform.clock.soon(() => {
      this.#isSliceDue = false;
      this.#continueStream();
    });
  }

  /** Schedules another full sync, because the payload could not be stored or loaded. */
  #retry(reason: string): void {
    this.perform(this.machine.fullSyncFailed(reason, this.#server.engine.keyspace.nowMs));
  }

  // The stream.

  #online(): void {
    const { engine, replication } = this.#server;
    this.#receiver = undefined;
    this.machine.online(this.nowMs);
    this.rollback.inSync();
    replication.startupData.superseded();
    this.#waits.lesserData = undefined;
    this.hasOwnData = true;
    // The sync succeeded, so this server has no writes that the primary lacks.
    replication.ledger.ownSince = undefined;
    this.#carrier.isDestroyed = false;
    this.session.isClosing = false;
    this.session.isClosed = false;
    engine.sessions.set(this.session.id, this.session);
    replication.updateGuard();
  }

  protected takeStream(bytes: Uint8Array, at: number, end: number): void {
    if (this.state === 'connected' && this.syncBuffer.length === 0) {
      this.#apply(bytes, at, end);
      return;
    }
    this.syncBuffer.add(bytes, at, end);
    if (this.syncBuffer.isFull) this.connection?.pause();
    if (this.state === 'connected') this.#applyBuffered(end - at);
  }

  #apply(bytes: Uint8Array, at: number, end: number): void {
    const { engine, replication } = this.#server;
    if (engine.holdsStreams) {
      this.#isDeferred = true;
      this.stream.hold(bytes, at, end);
      if (this.stream.pendingBytes > deferredBytesMax) this.connection?.pause();
      return;
    }
    const isGood = replication.applyStream(this.stream, bytes, at, end);
    if (!isGood && replication.link === this) this.streamFailed(replication.history.offset);
  }

  readonly #continueStream = (): void =>
    this.event(() => this.state === 'connected' && this.#applyBuffered(0));

  /**
   * Called on every server tick, which is more often than the once-a-second `tick` below. Retries
   * an unreachable primary, and lifts an expired fence (see `fence`).
   */
  poll(): void {
    const { keyspace } = this.#server.engine;
    this.perform(this.machine.soon(keyspace.nowMs));
    if (this.#fence.isOver(this.#server.engine.monotonicUs())) this.fence(0);
    this.applyDeferred();
  }

  /**
   * Applies the data that was buffered during a client pause or a slow script, once that is over.
   */
  applyDeferred(): void {
    const { engine } = this.#server;
    const next = this.#waits.takeAfterScript();
    if (next !== undefined) {
      this.machine.lastIoMs = engine.keyspace.nowMs;
      next();
    }
    if (!this.#isDeferred) return;
    this.machine.lastIoMs = engine.keyspace.nowMs;
    if (engine.holdsStreams) return;
    this.#isDeferred = false;
    this.connection?.resume();
    this.takeStream(nothing, 0, 0);
  }

  /**
   * Fences this replica: it acknowledges no writes for `forMs`, while a new primary is elected. A
   * `forMs` of 0 lifts the fence.
   */
  fence(forMs: number): void {
    const { engine, replication } = this.#server;
    const { history } = replication;
    const wasUp = this.#fence.isUp;
    if (forMs > 0) {
      this.#fence.raise(history, engine.monotonicUs() + forMs * 1000);
      const line = `Fenced at offset ${history.offset}: writes from the master are not acknowledged.`;
      if (!wasUp) this.log('notice', line);
    } else if (wasUp) {
      this.#fence.lift();
      this.log('notice', 'Fence lifted: writes from the master are acknowledged again.');
      this.answer();
    }
  }

  get fencedOffset(): number | undefined {
    return this.#fence.offsetIn(this.#server.replication.history);
  }

  /** Sends REPLCONF ACK with the replication offset and the AOF's fsynced offset. */
  acknowledge(): void {
    if (this.state !== 'connected') return;
    const { aof, replication } = this.#server;
    const { offset } = replication.history;
    const { syncedOffset } = aof.log;
    const synced = syncedOffset < 0 ? [] : ['FACK', syncedOffset];
    // An offset of 0 keeps the link alive and confirms nothing.
    const offsets = this.#fence.isUp || replication.withholdsAcks ? [0] : [offset, ...synced];
    this.send(encodeRequest(['REPLCONF', 'ACK', ...offsets]));
  }

  /**
   * Answers REPLCONF GETACK. If the AOF is not yet fsynced up to the current offset, a second ACK
   * follows once it is, because a client may be blocked in WAITAOF on the primary.
   */
  answer(): void {
    this.acknowledge();
    const { aof, replication } = this.#server;
    const { offset } = replication.history;
    this.#owedOffset = aof.log.syncedOffset < offset ? offset : -1;
  }

  /** Called when the AOF's fsynced offset may have advanced. */
  logSynced(): void {
    if (this.#owedOffset < 0 || this.#server.aof.log.syncedOffset < this.#owedOffset) return;
    this.#owedOffset = -1;
    this.acknowledge();
  }

  // Disconnecting.

  protected override lost(reason: string): void {
    const isCatchingUp = this.state === 'connected' && this.syncBuffer.length > 0;
    if (this.state === 'loading' || isCatchingUp) this.#lossReason = reason;
    else super.lost(reason);
  }

  /** Aborts the current connection attempt and releases its state. */
  protected abandon(): void {
    const { engine, replication } = this.#server;
    this.close();
    this.#waits.cancel();
    this.#receiver?.drop();
    this.#receiver = undefined;
    replication.ledger.cancel();
    if (this.state === 'connected') {
      engine.sessionClosed(this.session);
      this.#carrier.isDestroyed = true;
    }
    this.stream.forget();
    this.syncBuffer.clear();
    this.#lossReason = undefined;
    this.#isDeferred = false;
    this.machine.disconnected(engine.keyspace.nowMs);
    replication.updateGuard();
  }

  /** Reconnects to announce changed capabilities. This costs only a partial resync. */
  repeatHandshake(): void {
    if (this.state === 'connected') this.lost('');
  }

  /** Closes the link because the server is changing its primary or being promoted. */
  drop(): void {
    this.abandon();
  }

  /** Called once a second. */
  tick(): void {
    if (this.#waits.isWaiting) {
      this.machine.lastIoMs = this.nowMs;
      this.keepAlive();
    }
    if (this.#pauseSeconds > 0) this.#pauseSeconds--;
    else this.secondPassed();
    this.acknowledge();
  }

  wallClockChanged(): void {
    this.machine.lastIoMs = this.#server.engine.keyspace.nowMs;
  }
}

function lineageAt({ id, offset }: SyncPoint): Lineage {
  return { id, offset, secondId: noId, secondOffset: -1 };
}
