/**
 * A data server: `Runtime` (clients, listeners and configuration) plus a keyspace with persistence
 * and replication.
 *
 * The changes made in a turn (one iteration of the event loop) are written to the AOF and sent to
 * the replicas before the turn's replies are sent. With `appendfsync always`, one fsync takes as
 * long as running many requests. The turn is therefore extended so that more requests share the
 * fsync (group commit, see `persistence/group-commit.ts`).
 */

import type { TurnEnd } from '../database/engine/clients/commit-barrier.ts';
import { modeOf } from '../database/engine/config/mode.ts';
import { ChangeFeed, timeMark } from '../database/engine/feed.ts';
import { infoText } from '../database/engine/info/info.ts';
import type { Session } from '../database/engine/session.ts';
import { MemoryWatch } from '../database/engine/stats/memory-stats.ts';
import { FsyncPolicy } from '../database/persistence/aof/fsync-policy.ts';
import { DataDirectory } from '../database/persistence/directory/data-directory.ts';
import { GroupCommit } from '../database/persistence/group-commit.ts';
import { Loading } from '../database/persistence/loading.ts';
import type { RdbReceiver, RdbWriterOptions } from '../database/persistence/rdb/rdb-writer.ts';
import { WriteRefusals } from '../database/persistence/refusals.ts';
import type { DataFiles } from '../database/persistence/restart/data-files.ts';
import { snapshotThreads } from '../database/persistence/sliced-threads.ts';
import { SnapshotJobs } from '../database/persistence/snapshot-jobs.ts';
import type { Migration } from '../topologies/cluster/migrate.ts';
import type { ClientView } from '../topologies/cluster/topology.ts';
import { positionMark } from '../topologies/replication/position/data-position.ts';
import { Replication } from '../topologies/replication/replication.ts';
import type { Shard } from '../topologies/shards/shard.ts';
import { ActiveDefrag } from './active-defrag.ts';
import { AutomaticLimit } from './automatic-limit.ts';
import { BackgroundWork } from './background-work.ts';
import type { ClientConnection } from './clients/connection.ts';
import { ownPort } from './clients/tls.ts';
import { clientViewOf } from './cluster/client-view.ts';
import { ClusterMode } from './cluster/cluster-mode.ts';
import { migrationOf } from './cluster/migration.ts';
import { clientBytes, registerBuffers } from './info/buffers.ts';
import { replicationSection } from './info/replication.ts';
import { MemoryPressure } from './memory-pressure.ts';
import { MemoryReturn } from './memory-return.ts';
import { OomScore } from './oom-score.ts';
import { filesPerNode } from './open-files.ts';
import { ServerAof } from './persistence/append-only.ts';
import { PreviousData } from './persistence/previous-data.ts';
import { rdbFormat } from './persistence/rdb-format.ts';
import { RestartImages } from './persistence/restart-images.ts';
import { Saving } from './persistence/saving.ts';
import { WritePace } from './persistence/write-pace.ts';
import { type Peers, Runtime, type RuntimeOptions } from './runtime.ts';
import { Scripting } from './scripting.ts';
import { Backups } from './services/backup/backups.ts';
import { historyMark } from './services/backup/history/provenance.ts';
import { cutMark } from './services/backup/names.ts';
import { StallMonitor } from './services/journal/stall-monitor.ts';
import { Shutdown } from './shutdown.ts';

export class Server extends Runtime {
  readonly memory: MemoryWatch;
  readonly activeDefrag: ActiveDefrag;
  readonly automaticLimit: AutomaticLimit;
  readonly backgroundWork: BackgroundWork;
  readonly memoryPressure: MemoryPressure;
  readonly memoryReturn: MemoryReturn;
  readonly snapshots: SnapshotJobs;
  readonly writePace: WritePace;
  readonly refusals: WriteRefusals;
  /** Delivers every data change to its consumers, such as the AOF and the replicas. */
  readonly feed = new ChangeFeed();
  readonly saving: Saving;
  readonly directory: DataDirectory = new DataDirectory(this);
  readonly images: RestartImages = new RestartImages(this);
  readonly previousData: PreviousData = new PreviousData(this);
  readonly replication: Replication;
  readonly shutdown: Shutdown;
  readonly oomScore: OomScore;
  readonly loading: Loading;
  readonly aof: ServerAof;
  readonly fsyncPolicy: FsyncPolicy;
  readonly backups: Backups;
  /** Undefined on a standalone server and in Raft mode. */
  readonly cluster: ClusterMode | undefined;
  /** Set in Raft mode with `cluster-enabled`. */
  shard: Shard | undefined;
  readonly migration: Migration;
  readonly scripting: Scripting;
  readonly stallMonitor: StallMonitor;
  /** When metrics are next sampled, on the monotonic clock. */
  nextSampleUs = 0;
  /** When statistics are next logged, on the monotonic clock. */
  nextReportUs = 0;
  /**
   * When the arena (the data allocator) next releases some unused memory, on the monotonic clock.
   */
  nextDecayUs = 0;
  /** The number of commands that had run when the arena last released unused memory. */
  commandsBeforeDecay = 0;
  /** Returns false, after it has stopped the server, if a Raft member has lost its directory. */
  keepsRaftDirectory: () => boolean = () => true;
  readonly #groupCommit = new GroupCommit();

  constructor(options: RuntimeOptions) {
    super(options);
    const { config, engine, platform } = this;
    this.loading = new Loading(engine);
    this.refusals = new WriteRefusals(engine);
    this.writePace = new WritePace(this);
    this.snapshots = new SnapshotJobs({
      began: (us) => engine.latency.sample('fork', us, engine.keyspace.nowMs),
      pace: this.writePace,
      keyspace: engine.keyspace,
      threads: snapshotThreads(platform),
      monotonicUs: engine.monotonicUs,
      event: (work) => this.event(work),
    });
    this.aof = new ServerAof(this);
    this.fsyncPolicy = new FsyncPolicy(this.aof.log, this.barrier);
    this.memory = new MemoryWatch(engine, platform.host, () => clientBytes(this));
    this.memoryPressure = new MemoryPressure(this);
    this.memoryReturn = new MemoryReturn(engine, platform.host, () => this.forgetRequests());
    this.automaticLimit = new AutomaticLimit(this);
    this.activeDefrag = new ActiveDefrag(this);
    this.backgroundWork = new BackgroundWork(this);
    this.saving = new Saving(this);
    this.replication = new Replication(this);
    this.backups = new Backups(this);
    this.shutdown = new Shutdown(this);
    this.oomScore = new OomScore(config, platform.host, options.log);
    const hasBus = modeOf(config).hasClusterBus;
    this.cluster = hasBus ? new ClusterMode(this) : undefined;
    this.migration = migrationOf(this);
    this.scripting = new Scripting(this);
    registerBuffers(this);
    this.stallMonitor = new StallMonitor(this);
    this.loading.library = (code, replaces = false) => {
      return this.scripting.functions.take(code, replaces);
    };
    engine.onAnnotation = (text) => this.#readAnnotation(text);
  }

  get dataFiles(): DataFiles {
    return this.replication.ownFiles.data;
  }

  replicationInfo(): string {
    return infoText([replicationSection(this)], []);
  }

  /** Handles the argument of a PING in the stream or the AOF. Returns true to propagate it. */
  #readAnnotation(text: string): boolean {
    const { backups, replication } = this;
    if (text.startsWith(cutMark)) backups.cutAt(text.slice(cutMark.length));
    else if (text.startsWith(historyMark)) backups.applyHistory(text.slice(historyMark.length));
    else if (text.startsWith(timeMark)) backups.time.applyMark(text.slice(timeMark.length));
    else if (text.startsWith(positionMark)) this.loading.position = text.slice(positionMark.length);
    else {
      replication.divergence.readAnnotation(text);
      return true;
    }
    return false;
  }

  // The abstract members of Runtime.

  protected get hasChanges(): boolean {
    const { aof, cluster, replication } = this;
    if (this.fsyncPolicy.hasHolds || this.raft?.hasChanges === true) return true;
    return aof.log.stream.length > 0 || replication.hasOutput || cluster?.ends.isFed === true;
  }

  protected settleChanges(waiting: number, end: TurnEnd): void {
    if (this.aof.log.stream.length > 0) this.#writeLog(waiting);
    this.fsyncPolicy.advance();
    this.replication.endTurn(end);
    if (this.keepsRaftDirectory()) this.raft?.settle();
    this.cluster?.ends.endTurn();
    this.cluster?.bus.endTurn();
  }

  #writeLog(waiting: number): void {
    const startUs = this.engine.monotonicUs();
    this.replication.savedPosition.updateResumePoint();
    this.aof.log.writer.flush(false);
    const us = this.engine.monotonicUs() - startUs;
    this.metrics.logUs += us;
    this.#groupCommit.ends(waiting, us);
  }

  /**
   * Extends the turn if the next iteration of the event loop might bring more writes that can share
   * the fsync.
   */
  protected lingers(waiting: number): boolean {
    if (!this.aof.gathers) return false;
    return this.#groupCommit.shouldContinue(
      this.metrics.events,
      waiting,
      this.engine.monotonicUs(),
    );
  }

  protected commandsEnded(): void {
    this.automaticLimit.keepPace();
    if (this.engine.memoryLimit.limitBytes === 0) return;
    // Evict right after a write, so that later reads see memory within the limit.
    this.engine.memoryLimit.evictSome();
    this.activeDefrag.keepPace();
    this.memoryPressure.keepPace();
  }

  sessionClosed(session: Session): void {
    this.replication.sessionClosed(session);
    this.raft?.router.sessionClosed(session);
    this.shard?.sessionClosed(session);
  }

  refuseReply(connection: ClientConnection, text: string): void {
    this.replication.replicas.refuseReply(connection, text);
  }

  get peers(): Peers {
    return {
      replicas: this.replication.replicas.count,
      busConnections: this.cluster?.bus.connectionCount ?? 0,
    };
  }

  get linkFiles(): number {
    const { cluster, raft, shard } = this;
    const view = shard?.state === undefined ? cluster?.cluster : shard.routing.cluster;
    return (
      filesPerNode * Math.max(view?.members.size ?? 0, raft?.log.membership.members.length ?? 0)
    );
  }

  get endsInMs(): number | undefined {
    return this.shutdown.waitsMs;
  }

  snapshotFormat(): RdbWriterOptions {
    // Raft members and backup tools of every Starling release read the long form.
    return { ...rdbFormat(this, 'file'), backLength: 'long' };
  }

  payloadFormat(receiver: RdbReceiver): RdbWriterOptions {
    return rdbFormat(this, 'replicas', receiver);
  }

  get ownPort(): number {
    return ownPort(this.config);
  }

  /** Must be called when a consumer joins or leaves the change feed. */
  feedChanged(): void {
    this.engine.feed = this.feed.isEmpty ? undefined : this.feed;
  }

  viewOf(session: Session): ClientView {
    return clientViewOf(this, session);
  }
}
