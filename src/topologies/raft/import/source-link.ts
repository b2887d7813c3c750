/**
 * The leader's link to the group's source. It runs the payload and the stream as the leader's own
 * writes.
 *
 * (1) The link stops reading while too much is uncommitted, so the backlog stays on the source.
 * (2) It changes nothing while writes are paused or refused, or a script is busy.
 * (3) It acknowledges only committed offsets, so WAIT on the source waits for the group's majority.
 * (4) The group's data is saved to a file before another history replaces it.
 */

import { encodeRequest } from '../../../common/resp/request-writer.ts';
import type { Session } from '../../../database/engine/session.ts';
import type { CopyPass } from '../../replication/host.ts';
import { Handshake, type HandshakeOutcome } from '../../replication/replica/handshake.ts';
import { identityOf } from '../../replication/replica/identity.ts';
import type { SyncPoint } from '../../replication/replica/payload-receiver.ts';
import { PrimaryStream } from '../../replication/replica/stream.ts';
import { Transfer } from '../../replication/replica/transfer.ts';
import { UpstreamLink } from '../../replication/replica/upstream-link.ts';
import { primarySession } from '../../replication/slot-intake.ts';
import type { Leader } from '../leadership/leader.ts';
import type { Import, ImportHost } from './import.ts';
import { PayloadImport } from './payload-import.ts';
import type { SourceState } from './source-state.ts';

const secondMs = 1000;
const failureLengthMax = 200;
const uncommittedBytesMax = 4 * 1024 * 1024;
const queuedBytesMax = 1024 * 1024;
/** The payload is imported in slices, so that the leader keeps sending heartbeats. */
const sliceUs = 5000;
const nothing = new Uint8Array(0);

interface FullSync extends SyncPoint {
  readonly transfer: Transfer;
  readonly payload: PayloadImport;
}

export class SourceLink extends UpstreamLink {
  readonly leader: Leader;
  protected readonly stream: PrimaryStream;
  readonly #raft: ImportHost;
  readonly #import: Import;
  readonly #session: Session;
  /** Runs the commands that are made from the payload. */
  readonly #loader: PrimaryStream;
  #fullSync: FullSync | undefined;
  /** The bytes of the stream that the current call has applied. */
  #appliedBytes = 0;
  /** True if stream data has arrived that could not be applied yet. */
  #isDeferred = false;
  /** True if the group's current data has been saved; see (4). */
  #hasCopy = false;
  #nextPass: CopyPass | undefined;
  #copyError: string | undefined;
  #isReadPaused = false;
  #isScheduled = false;
  #acknowledged = -1;
  #secondMs = Number.NEGATIVE_INFINITY;

  constructor(raft: ImportHost, owner: Import, leader: Leader) {
    const { host, port, position } = owner.state as SourceState;
    super(raft.host, { host, port, canResume: position !== undefined, needsOffsets: true });
    const { batch, engine, log } = raft.host;
    const session = primarySession(raft.host);
    this.leader = leader;
    this.#raft = raft;
    this.#import = owner;
    this.#session = session;
    const reportError = (line: string): void => log.write('warning', line);
    this.stream = new PrimaryStream(engine, session, batch, {
      applied: (_bytes, start, end) => {
        this.#appliedBytes += end - start;
      },
      reportError,
    });
    const loading = { needsAll: true, applied() {}, reportError };
    this.#loader = new PrimaryStream(engine, session, batch, loading);
    this.#change({ isUp: false });
  }

  /** True if replication has stopped at a command that cannot be run. */
  get isStopped(): boolean {
    return this.machine.syncFailures.isStalled;
  }

  get #state(): SourceState {
    return this.#import.state as SourceState;
  }

  protected get nowMs(): number {
    return this.#raft.consensus.nowMs;
  }

  /** The link of a member that has stepped down lives until the end of the event. */
  #change(change: Partial<SourceState>): void {
    if (this.#raft.leader === this.leader) this.#import.change({ ...this.#state, ...change });
  }

  /** See (1) and (2). */
  get #mayWrite(): boolean {
    const { engine, replication } = this.#raft.host;
    if (engine.gates.noSpace !== undefined) return false;
    if (engine.holdsStreams) return false;
    return replication.offset - replication.history.committedOffset < uncommittedBytesMax;
  }

  /** Does whatever has become possible or due. */
  advance(): void {
    const { machine } = this;
    const { config, engine } = this.#raft.host;
    if (this.#fullSync !== undefined) this.#importSlice(this.#fullSync);
    else if (this.#isDeferred) this.takeStream(nothing, 0, 0);
    this.#limitInput();
    if (this.#isReadPaused) machine.lastIoMs = this.nowMs;
    if (this.#committedOffset > this.#acknowledged) this.#acknowledge();
    // A leader transfer waits for the log to stop growing.
    if (engine.pause.isActive(engine.keyspace.nowMs)) return;
    this.perform(machine.soon(this.nowMs));
    if (this.nowMs - this.#secondMs < secondMs) return;
    this.#secondMs = this.nowMs;
    if (config.enumeration('propagation-error-behavior') !== 'stop')
      this.retryAfterPropagationError();
    this.secondPassed();
    this.#acknowledge();
  }

  protected losePosition(): void {
    this.machine.canResume = false;
    this.#change({ position: undefined, isPartial: true });
  }

  // Connecting.

  protected event(work: () => void): void {
    this.#raft.event(work);
  }

  protected newHandshake(): Handshake {
    const { config, ownPort } = this.#raft.host;
    return new Handshake({
      ...identityOf({ config, ownPort, cluster: undefined }),
      known: this.hasUsablePosition ? this.#state.position : undefined,
      handsOver: false,
      asksLineage: this.machine.canResume,
      makesBackups: false,
      isPipelined: false,
    });
  }

  protected decided(outcome: HandshakeOutcome, { canReplay, lineage }: Handshake): void {
    const { position } = this.#state;
    if (outcome.is === 'continue' && position !== undefined) {
      // Without an RDB file, only the reply to INFO tells Redis from Starling.
      if (lineage !== undefined) this.#session.carriesMemberTimes = !canReplay;
      this.#online({ ...position, id: outcome.id || position.id });
    } else if (outcome.is !== 'full') this.abandon();
    else if (outcome.id === this.#raft.state.group) {
      this.#fail("the server has this group's own data");
    } else this.#beginFullSync(outcome);
  }

  // Full sync.

  #beginFullSync({ id, offset }: SyncPoint): void {
    const { host } = this.#raft;
    const payload = new PayloadImport(host, {
      replaces: () => {
        host.log.write('notice', "MASTER <-> REPLICA sync: Replacing the group's data");
        this.losePosition();
      },
      run: (bytes, start, end) => {
        if (host.replication.applyStream(this.#loader, bytes, start, end)) return undefined;
        return this.#loader.refusal?.text ?? 'a value is too large';
      },
    });
    const transfer = new Transfer({
      begins() {},
      payload: (bytes, start, end) => payload.add(bytes, start, end),
    });
    this.#fullSync = { id, offset, transfer, payload };
    this.machine.state = 'transfer';
  }

  protected takePayload(bytes: Uint8Array, at: number, end: number): number {
    const { payload, transfer } = this.#fullSync as FullSync;
    const next = transfer.take(bytes, at, end);
    if (transfer.state === 'failed') this.#fail(transfer.error);
    else if (transfer.state === 'done') {
      payload.end();
      this.machine.state = 'loading';
    }
    return next;
  }

  #importSlice({ id, offset, payload }: FullSync): void {
    const { engine, log, platform } = this.#raft.host;
    if (this.#isScheduled || this.#awaitsCopy(id)) return;
    const untilUs = engine.monotonicUs() + sliceUs;
    while (this.#mayWrite) {
      const progress = payload.step();
      if (progress === 'failed') this.#fail(payload.problem ?? '');
      else if (progress === 'done') {
        this.#fullSync = undefined;
        log.write('notice', 'MASTER <-> REPLICA sync: Finished with success', 'sync');
        this.#session.carriesMemberTimes = payload.isFromNewerRedis;
        this.#online({ id, offset, database: payload.database });
      }
      if (progress !== 'more') return;
      if (engine.monotonicUs() < untilUs) continue;
      this.#isScheduled = true;
      platform.clock.soon(() => {
        this.#isScheduled = false;
        this.#raft.event(() => {});
      });
      return;
    }
  }

  /** Starts the copy of (4) if it is needed, and returns true until it is complete. */
  #awaitsCopy(id: string): boolean {
    const { previousData, snapshots } = this.#raft.host;
    const { isPartial, position } = this.#state;
    if (this.#hasCopy || isPartial || position?.id === id || !previousData.isNeeded) return false;
    if (this.#copyError !== undefined) {
      this.#fail(this.#copyError);
      this.#copyError = undefined;
      return true;
    }
    if (snapshots.running !== undefined || !this.#mayWrite) return true;
    const pass =
      this.#nextPass ?? previousData.firstPass({ name: `the data of ${this.host}:${this.port}` });
    this.#nextPass = undefined;
    pass((result) => {
      if (typeof result === 'function') this.#nextPass = result;
      else if (result === undefined) this.#hasCopy = this.#import.state?.position === position;
      else {
        this.#copyError =
          `no copy of the current data set can be kept: ${result.message}. Free some disk space, ` +
          'or set previous-data-copies to 0 to discard the data';
      }
    });
    return true;
  }

  #fail(reason: string): void {
    this.log('warning', `Can't replicate from ${this.host}:${this.port}: ${reason}`);
    this.setBack(reason);
    this.perform(this.machine.fullSyncFailed(reason, this.nowMs));
  }

  protected override setBack(reason: string): void {
    this.#change({ failure: reason.slice(0, failureLengthMax).replace(/[^ -~]/g, '?') });
  }

  // The stream.

  #online(position: NonNullable<SourceState['position']>): void {
    this.#session.database = position.database;
    this.#hasCopy = false;
    this.#nextPass = undefined;
    this.machine.online(this.nowMs);
    this.#change({ position, isPartial: false, isUp: true, failure: undefined });
  }

  protected takeStream(bytes: Uint8Array, at: number, end: number): void {
    const { machine, stream } = this;
    const { position } = this.#state;
    this.#isDeferred = machine.state !== 'connected' || !this.#mayWrite;
    if (this.#isDeferred || position === undefined) {
      stream.hold(bytes, at, end);
      return;
    }
    this.#appliedBytes = 0;
    const isGood = this.#raft.host.replication.applyStream(stream, bytes, at, end);
    const offset = position.offset + this.#appliedBytes;
    if (offset > position.offset) {
      this.#change({ position: { id: position.id, offset, database: this.#session.database } });
    }
    if (isGood) return;
    this.setBack(stream.refusal?.text ?? 'the replication stream is invalid');
    this.streamFailed(offset);
  }

  #limitInput(): void {
    const isPaused =
      this.#isDeferred ||
      this.machine.state === 'loading' ||
      (this.#fullSync?.payload.queuedBytes ?? 0) > queuedBytesMax;
    if (isPaused === this.#isReadPaused) return;
    this.#isReadPaused = isPaused;
    if (isPaused) this.connection?.pause();
    else this.connection?.resume();
  }

  /** Returns -1 if no offset of the current connection's stream is committed; see (3). */
  get #committedOffset(): number {
    const { committed, state } = this.#import;
    const position = this.machine.state === 'connected' ? committed?.position : undefined;
    if (position === undefined || position.id !== state?.position?.id) return -1;
    return position.offset <= state.position.offset ? position.offset : -1;
  }

  #acknowledge(): void {
    const offset = this.#committedOffset;
    this.#acknowledged = offset;
    // A committed offset is fsynced on a majority, which is what WAITAOF asks about.
    if (offset >= 0) this.send(encodeRequest(['REPLCONF', 'ACK', offset, 'FACK', offset]));
    else this.keepAlive();
  }

  // Disconnecting.

  protected abandon(): void {
    this.drop();
    this.machine.disconnected(this.nowMs);
    this.#change({ isUp: false });
  }

  /** Closes the connection, and discards what has not been applied. */
  drop(): void {
    this.close();
    this.#fullSync?.payload.drop();
    this.#fullSync = undefined;
    this.stream.forget();
    this.#loader.forget();
    this.#isDeferred = false;
    this.#isReadPaused = false;
    this.#acknowledged = -1;
  }
}
