/**
 * A server's replication state: its role (`role.ts`), its history (replication IDs, offset and
 * backlog) and the parts that work on them. A turn is one iteration of the event loop.
 *
 *   primary, leader     changes ──▶ `producer` ──▶ backlog ──▶ replicas
 *   replica, follower   another server's stream ──▶ `applied` ──▶ backlog ──▶ replicas
 *
 * (1) A turn's stream data is in the backlog before any of the turn's replies is sent.
 * (2) The role changes only through a transition of `role.ts`.
 */

import { assert } from '../../common/base/assert.ts';
import type { TurnEnd } from '../../database/engine/clients/commit-barrier.ts';
import type { FeedStream } from '../../database/engine/feed.ts';
import type { Session } from '../../database/engine/session.ts';
import type { ExpiryMode } from '../../storage/keyspace/settings.ts';
import { accessDirectives, guardOf, isolationGuard, sourceGuard } from './access.ts';
import type { GroupSource } from './group-source.ts';
import { History, isSameId } from './history.ts';
import type { ReplicationHost } from './host.ts';
import { ResyncJournal } from './journal.ts';
import type { Lineage } from './lineage.ts';
import { DivergenceState } from './lost-writes/divergence-state.ts';
import { Ledger } from './lost-writes/ledger.ts';
import type { StreamPosition } from './lost-writes/lost-writes.ts';
import { SavedPosition } from './position/saved-position.ts';
import { Handover } from './primary/handover.ts';
import { Isolation } from './primary/isolation.ts';
import { StreamProducer } from './primary/producer.ts';
import { Replicas } from './primary/replicas.ts';
import { SyncWrites } from './primary/sync-writes.ts';
import { Waits } from './primary/waits.ts';
import { type LinkOptions, PrimaryLink } from './replica/primary-link.ts';
import type { PrimaryStream } from './replica/stream.ts';
import { Takeover } from './replica/takeover.ts';
import { FirstWrites } from './restart/first-writes.ts';
import { OwnFiles } from './restart/own-files.ts';
import { RollbackGuard } from './restart/rollback-guard.ts';
import { StartupData } from './restart/startup-data.ts';
import {
  becomeFollower,
  becomeLeader,
  becomePrimary,
  becomeReplica,
  isRaftRole,
  producesStream,
  type Role,
  type Transition,
} from './role.ts';
import { performRoleEffect } from './role-change.ts';

const secondUs = 1_000_000;
const rolledBack = 'ROLLEDBACK A replica has writes that this master lost in a restart.';

/**
 * Where the data set came from. `local`: from this server's disk or clients, so an empty data set
 * does not mean that the primary is empty. `primary`: from a full sync. `none`: it was dropped for
 * a full sync that has not finished.
 */
type DataSource = 'local' | 'primary' | 'none';

export class Replication {
  readonly history: History;
  readonly journal = new ResyncJournal();
  readonly producer: StreamProducer;
  readonly replicas: Replicas;
  readonly waits: Waits;
  readonly handover: Handover;
  readonly takeover: Takeover;
  readonly isolation: Isolation;
  readonly syncWrites: SyncWrites;
  readonly ledger: Ledger;
  readonly divergence: DivergenceState;
  readonly savedPosition: SavedPosition;
  readonly ownFiles: OwnFiles;
  readonly startupData: StartupData;
  readonly firstWrites: FirstWrites;
  readonly rollback: RollbackGuard;
  /** How often this server has found that its primary was rolled back. */
  primaryRollbacks = 0;
  dataSource: DataSource = 'local';
  /** Set on a replica that only makes backups, so that it does not acknowledge any write. */
  withholdsAcks = false;
  /** Set in Raft mode. */
  groupSource: GroupSource | undefined;
  readonly #server: ReplicationHost;
  #role: Role<PrimaryLink> = { is: 'primary' };
  /** The end of the backlog when the replicas were last given its new data. */
  #isApplying = false;
  #afterStream: ((isGood: boolean) => void) | undefined;
  #sentOffset = 0;
  #nextSecondUs = 0;

  constructor(server: ReplicationHost) {
    this.#server = server;
    const { config, engine } = server;
    this.history = new History(server.randomId());
    this.firstWrites = new FirstWrites(server);
    this.producer = new StreamProducer(server, this);
    this.replicas = new Replicas(server, this);
    this.waits = new Waits(server, this);
    this.handover = new Handover(server, this);
    this.takeover = new Takeover(server, this);
    this.isolation = new Isolation(server, this);
    this.syncWrites = new SyncWrites(server, this);
    this.ledger = new Ledger(server, this);
    this.divergence = new DivergenceState(engine.keyspace.observers);
    this.savedPosition = new SavedPosition(server, this);
    this.ownFiles = new OwnFiles(server);
    this.startupData = new StartupData(server, this);
    this.rollback = new RollbackGuard(server);
    engine.fed.add((author) => {
      author.writtenOffset = this.offset;
      author.loggedAt = server.aof.log.writer.endAt;
    });
    config.watch(['repl-backlog-size'], () => {
      const { backlog } = this.history;
      if (backlog !== undefined) backlog.bytesWanted = this.backlogBytes;
      this.trimBacklog();
    });
    config.watch(['propagation-error-behavior'], () => {
      if (config.enumeration('propagation-error-behavior') !== 'stop')
        this.link?.retryAfterPropagationError();
    });
    config.watch(accessDirectives, () => this.updateGuard());
  }

  // The role.

  get role(): Role<PrimaryLink> {
    return this.#role;
  }

  /** False for a Raft follower, which clients see as a primary. */
  get isReplica(): boolean {
    return this.#role.is === 'replica';
  }

  get isRaftMember(): boolean {
    return isRaftRole(this.#role);
  }

  /** The link to the primary, on a replica. */
  get link(): PrimaryLink | undefined {
    return this.#role.is === 'replica' ? this.#role.link : undefined;
  }

  /** Only the producer of the stream deletes expired keys. The others wait for its deletions. */
  get expiryMode(): ExpiryMode {
    return producesStream(this.#role) && this.groupSource?.isFollowed !== true ? 'delete' : 'hide';
  }

  /** Called once the data is loaded. Connects to the configured primary, if any. */
  start(): void {
    if (this.isRaftMember) return;
    const primary = this.#server.config.replicaOf();
    const { source } = this.savedPosition;
    const resumed = { canResume: source !== undefined, startsWithFile: source === 'rdb' };
    this.rollback.loaded();
    this.startupData.loaded();
    if (primary === undefined) {
      this.savedPosition.startedAsPrimary();
      this.firstWrites.begin(this.startupData.source);
    } else this.#connectTo({ ...primary, ...resumed });
    // Semi-synchronous writes need the stream anyway. This way it includes the first write.
    if (this.syncWrites.state !== 'off') this.producer.ensureBacklog();
    // The loaded AOF may not be on disk yet. With this write pending, no ACK claims that it is.
    this.savedPosition.updateResumePoint();
  }

  /**
   * Makes this server a replica of `host:port`. The cause is an operator's choice, a failover, or a
   * new address of the same primary.
   */
  replicateFrom(
    host: string,
    port: number,
    cause: 'operator' | 'failover' | 'move' = 'operator',
  ): void {
    // A primary that is being demoted is allowed to try a partial resync, because its new primary
    // might be its former replica.
    const canResume = this.link?.hasUsablePosition ?? true;
    this.#connectTo({ host, port, canResume, startsWithFile: false });
    if (cause !== 'move') this.rollback.primaryChanged(cause);
    if (cause === 'failover') this.startupData.wasReplaced = true;
  }

  #connectTo(options: LinkOptions): void {
    const database = this.link?.session.database ?? Math.max(0, this.savedPosition.origin.database);
    const link = new PrimaryLink(this.#server, options);
    link.session.database = database;
    this.#change(becomeReplica(this.#role, link));
  }

  /** Promotes a replica to primary. */
  promote(): void {
    if (this.isReplica) this.startupData.superseded();
    this.takeover.conclude((newId) => this.#change(becomePrimary(this.#role, newId)));
  }

  /**
   * The owner then supplies the stream: it calls `adopt` after loading a snapshot, runs its own
   * `PrimaryStream` through `applyStream`, and sets `database` before it calls `applied`.
   */
  becomeFollower(): void {
    this.#change(becomeFollower(this.#role, this.database));
  }

  becomeLeader(): void {
    this.#change(becomeLeader(this.#role));
  }

  #change({ effects, role }: Transition<PrimaryLink>): void {
    this.#role = role;
    this.isolation.reset();
    for (const effect of effects) performRoleEffect(this.#server, effect);
    if (role.is !== 'primary') this.firstWrites.end();
    const hasStream = producesStream(role) && this.history.backlog !== undefined;
    assert(this.producer.isSubscribed === hasStream, 'role: only a producer feeds the stream');
  }

  /** Recomputes which commands the role allows. Call it after any relevant change. */
  updateGuard(): void {
    const { config, engine } = this.#server;
    engine.role =
      sourceGuard(this.groupSource) ??
      this.startupData.guard ??
      (this.isolation.isIsolated ? isolationGuard : guardOf(config, this.#role, this.replicas));
    engine.gates.sentinelRefusal = this.startupData.awaitsFailover ? rolledBack : undefined;
  }

  /** Must be called when `isFollowed` or `isPartial` of `groupSource` changes. */
  groupSourceChanged(): void {
    this.#server.loading.expiryMode = this.expiryMode;
    this.updateGuard();
  }

  // The data set.

  /** False after the old data has been dropped, until the primary's data has been loaded. */
  get hasData(): boolean {
    return this.dataSource !== 'none';
  }

  get isEmpty(): boolean {
    const { engine, scripting } = this.#server;
    const hasKeys = engine.keyspace.databases.some(({ size }) => size > 0);
    return !hasKeys && scripting.functions.codes.length === 0;
  }

  /** True if this server's data set is complete enough for the server to be promoted. */
  get isPromotable(): boolean {
    const { history, link } = this;
    if (link === undefined || link.state === 'connected') return true;
    if (!this.hasData || link.syncFailures.reason !== undefined) return false;
    // After a successful sync, even an empty data set at offset 0 is a copy of the primary's.
    if (this.dataSource === 'primary' || link.downSinceMs > 0) return true;
    // A server that has just started may have no data yet. If it was rolled back, its offset may
    // count only the messages of Sentinels.
    if (history.offset > 0 && !this.startupData.wasRolledBack) return true;
    return this.#server.engine.keyspace.databases.some(({ size }) => size > 0);
  }

  /** True if replication stopped at a failed command. The data is consistent but stale. */
  get isStalled(): boolean {
    return this.hasData && this.link?.syncFailures.isStalled === true;
  }

  /** Adopts another server's replication ID and offset together with its data set. */
  adopt(id: string, offset: number, database: number): void {
    assert(this.#role.is !== 'leader', 'replication: a leader does not replace its history');
    if (this.#role.is === 'follower') {
      // The replicas, and a snapshot that is being saved for them, have the old data set.
      this.replicas.disconnectAll();
      this.#server.saving.cancel();
      this.#role.database = Math.max(0, database);
    }
    this.dataSource = this.isReplica ? 'primary' : 'local';
    this.history.adopt(id, offset, this.backlogBytes);
    this.#sentOffset = offset;
    this.ledger.follows(database);
  }

  /**
   * Invalidates the replication history before the data set is dropped. If this server has writes
   * that the new primary lacks, a copy of the data and the ledger are saved first. If that fails,
   * returns an error message, and the caller must keep the data.
   */
  discardHistory(): string | undefined {
    const { link } = this;
    const unsaved = link?.hasOwnData === true ? this.ledger.keep() : undefined;
    if (unsaved !== undefined) return unsaved;
    // If the load is interrupted, a sync with another primary must not report these writes again.
    this.ledger.settle();
    this.firstWrites.early.discard();
    this.firstWrites.early.isIncomplete = false;
    link?.disown();
    this.dataSource = 'none';
    this.#server.engine.keyspace.ownKeys?.clear();
    this.replicas.disconnectAll();
    // Until the new data set is complete, the data matches no replication history.
    this.history.end(this.#server.randomId());
    return undefined;
  }

  // Replication IDs.

  get id(): string {
    return this.history.id;
  }

  /** Changes the replication ID, for DEBUG CHANGE-REPL-ID. A Raft member keeps its group's ID. */
  changeId(): void {
    if (this.isRaftMember) return;
    // The replicas must not take the unknown ID for a rollback.
    this.startupData.superseded();
    this.history.rename(this.#server.randomId());
  }

  /** Adopts the primary's new replication ID after a partial resync. */
  primaryChangedId(id: string, theirs: Lineage | undefined): void {
    const { history } = this;
    // The primary may have changed its ID at an offset that we have not reached yet.
    const isKnown = theirs !== undefined && isSameId(theirs.secondId, history.id);
    this.switchId(id, isKnown ? theirs.secondOffset - 1 : history.offset);
    this.replicas.disconnectAll();
  }

  /**
   * Continues the history under a new ID. The old ID names the stream up to `oldIdEnd`. Other
   * servers' histories may diverge from the current position.
   */
  switchId(id: string, oldIdEnd: number): void {
    const { divergence, history, ledger } = this;
    const diverged = { id: history.id, offset: history.offset };
    ledger.renamed(diverged.id, oldIdEnd);
    history.continueWithNewId(id);
    this.annotateAof(divergence.part(diverged), history);
  }

  /**
   * Records the current and former replication IDs as ancestors of the data set, that is, as
   * histories whose writes it contains. A Raft member records none: its stream never diverges.
   */
  recordAncestors(): void {
    this.producer.flush();
    if (this.isRaftMember) return;
    for (const [id, offset] of this.ledger.names()) this.divergence.ancestors.add(id, offset);
  }

  /**
   * Writes each of `pings` to the AOF as the argument of a PING, for the next start-up to read.
   * Also records the replication ID and offset of the AOF entries that follow.
   */
  annotateAof(pings: readonly string[], { id, offset }: StreamPosition): void {
    const { aof, feed } = this.#server;
    const log = feed.part('log');
    if (log === undefined) return;
    for (const ping of pings) log.command(0, ['PING', ping]);
    log.unitEnds(false);
    aof.log.stream.annotateOffset(id, offset);
  }

  // The stream.

  /** The changes of the current turn, which are not yet in the backlog. */
  get stream(): FeedStream {
    return this.producer.stream;
  }

  /** The replication offset, including the changes of the current turn. */
  get offset(): number {
    return this.history.offset + this.producer.stream.length;
  }

  /** The database that the stream has selected at `offset`. Only a follower's can be set. */
  get database(): number {
    const role = this.#role;
    if (role.is === 'follower') return role.database;
    return role.is === 'replica' ? role.link.session.database : Math.max(0, this.stream.database);
  }

  set database(database: number) {
    assert(this.#role.is === 'follower', "replication: only a follower's database is set");
    this.#role.database = database;
  }

  get backlogBytes(): number {
    return this.#server.config.integer('repl-backlog-size');
  }

  /** Runs the next bytes of another server's stream. Returns false if the stream has stopped. */
  applyStream(stream: PrimaryStream, bytes: Uint8Array, at: number, end: number): boolean {
    const { engine, loading } = this.#server;
    // Commands must behave as they did on the primary, so no key expires while they run. The
    // primary sends a deletion for each expired key.
    engine.keyspace.settings.expiry = 'off';
    this.#isApplying = true;
    const isGood = stream.take(bytes, at, end);
    this.#isApplying = false;
    loading.expiryMode = this.expiryMode;
    const run = this.#afterStream;
    this.#afterStream = undefined;
    run?.(isGood);
    return isGood;
  }

  /**
   * Defers `run` until `applyStream` has passed whole units, so that the data matches the offset
   * unless the stream has failed. Only the latest `run` is called. Returns false outside the
   * stream.
   */
  afterStream(run: (isGood: boolean) => void): boolean {
    if (this.#isApplying) this.#afterStream = run;
    return this.#isApplying;
  }

  /** Appends the applied commands of another server to the backlog, in whole units. */
  applied(bytes: Uint8Array, start: number, end: number): void {
    const { history, ledger } = this;
    history.backlog?.append(bytes, start, end);
    ledger.landmarks.pass(history.offset, producesStream(this.#role) ? -1 : this.database);
    this.#server.aof.log.stream.annotateOffset(history.id, history.offset);
  }

  /** Schedules REPLCONF GETACK for the end of the turn. */
  askForAcks(): void {
    this.producer.askForAcks();
  }

  /** See `StreamProducer.begin`. */
  beginStream(): void {
    this.producer.begin();
  }

  /** See `StreamProducer.annotate`. */
  annotate(texts: readonly string[]): boolean {
    return this.producer.annotate(texts);
  }

  /** True if `endTurn` has work to do. */
  get hasOutput(): boolean {
    const hasGrown = this.history.offset !== this.#sentOffset;
    return hasGrown || this.producer.hasOutput || this.syncWrites.isDue;
  }

  endTurn(end: TurnEnd): void {
    this.logSynced();
    if (!this.hasOutput) return;
    const { producer, savedPosition } = this;
    producer.flush();
    savedPosition.tailFile.streamChanged();
    this.syncWrites.endTurn();
    producer.appendGetAck();
    this.#sentOffset = this.history.offset;
    this.replicas.sendStream(end);
    if (this.history.backlog?.hasExcess === true) this.trimBacklog();
  }

  /** Trims the backlog to its configured size, keeping what replicas and the owner still need. */
  trimBacklog(): void {
    const { backlog, retainedFrom } = this.history;
    if (backlog === undefined) return;
    const neededFrom = Math.min(
      retainedFrom,
      this.replicas.neededFrom,
      this.startupData.retainedFrom,
    );
    this.#server.engine.keyspace.arena.droppedBytes += backlog.trim(neededFrom);
    this.ledger.landmarks.trim(backlog.start);
  }

  // Events.

  /** Called when the AOF's fsynced offset may have advanced. */
  logSynced(): void {
    this.waits.check();
    this.link?.logSynced();
  }

  sessionClosed(session: Session): void {
    this.waits.sessionClosed(session);
    this.syncWrites.sessionClosed(session);
    this.replicas.sessionClosed(session);
    this.takeover.sessionClosed(session);
  }

  /** Resets the timeouts after the wall clock has jumped. */
  wallClockChanged(): void {
    this.replicas.wallClockChanged();
    this.link?.wallClockChanged();
  }

  /** Ends the effects of a rollback if this server is in sync with another. */
  checkFollowed(): void {
    const hasReplica = this.#role.is === 'primary' && this.replicas.countAt(0) > 0;
    if (hasReplica) this.startupData.followed();
    if (hasReplica || this.link?.state === 'connected') this.rollback.inSync();
  }

  tick(): void {
    this.handover.advance();
    this.takeover.tick();
    this.logSynced();
    this.link?.poll();
    this.replicas.foreign.tick();
    this.savedPosition.updateResumePoint();
    this.checkFollowed();
    this.firstWrites.tick(this.startupData.isSettled);
    // A replica can catch up in turns that add nothing to the stream.
    if (this.history.backlog?.hasExcess === true) this.trimBacklog();
    const nowUs = this.#server.engine.monotonicUs();
    if (nowUs < this.#nextSecondUs) return;
    this.#nextSecondUs = nowUs + secondUs - 1;
    this.link?.tick();
    this.producer.pingIfDue();
    this.isolation.tick();
    this.replicas.tick();
    this.syncWrites.tick();
    this.ledger.tick();
    this.producer.freeUnusedBacklog();
    this.updateGuard();
  }
}
