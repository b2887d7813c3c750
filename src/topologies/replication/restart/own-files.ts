/**
 * Keeps the record of which data files this server wrote and how its run ended, so that the next
 * start does not mistake a restore for a failure. It turns what happens in the server into the
 * events of `run.ts`, writes the resulting record, and reports its version to the replicas.
 * docs/internals/restart.md shows how the parts fit together.
 *
 * It owns `DataFiles`, whose marks change the stamps in this record. The steps of both at start-up
 * and at shutdown are therefore ordered here, and nowhere else.
 */
import type { Manifest } from '../../../database/persistence/aof/manifest.ts';
import { DataFiles } from '../../../database/persistence/restart/data-files.ts';
import type { ReplicationHost } from '../host.ts';
import { formatDataPosition } from '../position/data-position.ts';
import { formatFilesVersion, provesRestore } from './files-version.ts';
import type { OwnRecord, ShutdownKind } from './own-record.ts';
import { RecordFile } from './record-file.ts';
import { advance, hasStopped, newRun, type Run, type RunEvent, wasJudged } from './run.ts';
import { aofOf, isRecorded, rdbOf, takeSurvey } from './survey.ts';

export class OwnFiles {
  /** The version of its files that this server's primary has last reported, or empty. */
  primaryVersion = '';
  readonly data: DataFiles;
  readonly #server: ReplicationHost;
  #run = newRun;
  #file: RecordFile;
  /** The manifest whose stamp is in the record. Taking a stamp reads the file. */
  #stampedManifest: Manifest | undefined;
  #reportedAof = { aofBytes: 0, aofMs: 0 };

  constructor(server: ReplicationHost) {
    this.#server = server;
    this.data = new DataFiles(server, () => this.#rdbWritten());
    this.#file = new RecordFile(server);
  }

  get run(): Run {
    return this.#run;
  }

  /** Called at start-up, before any data file is changed. */
  survey(): void {
    this.data.ownRdb();
    if (hasStopped(this.#run)) return;
    const survey = takeSurvey(this.#server);
    this.#run = advance(this.#run, { is: 'surveyed', survey });
    this.#file = new RecordFile(this.#server, survey);
    this.primaryVersion = this.#run.files.inherited.primaryVersion;
  }

  /** Takes the version that a replica remembers. Returns true if that proves a restore. */
  recalled(version: string): boolean {
    const { phase, survey } = this.#run;
    // From its first sync on, this run reports versions itself.
    if (phase !== 'unjudged' || survey === undefined) return false;
    if (!provesRestore(version, survey)) return false;
    this.#run = advance(this.#run, { is: 'disproved' });
    return true;
  }

  #rdbWritten(): void {
    this.#record({ is: 'rdb-written', rdb: rdbOf(this.#server).stamp });
  }

  /** Called when the server has replaced its manifest. A restore outlasts that, until a sync. */
  aofWritten(): void {
    const { files, phase, record } = this.#run;
    const { hasLoadedRdb } = this.#server.replication.savedPosition;
    const hasOwnData = hasLoadedRdb ? files.rdb.is === 'own' : record.aof !== undefined;
    if (phase !== 'judged' && !(phase === 'unjudged' && hasOwnData)) return;
    this.#stampedManifest = this.#server.aof.log.manifest;
    this.#record({ is: 'aof-written', aof: aofOf(this.#server).stamp });
  }

  /**
   * Called when a save is durable. A client may kill the server as soon as it knows, so the
   * replicas are told before the turn's replies leave.
   */
  saved(): void {
    this.#file.outdateEarlier();
    if (!this.#canBeReplaced(this.#run.record.sentinels)) return;
    this.#report();
    this.#server.replication.replicas.hasReport = true;
  }

  /** Called regularly while the server is in sync with a primary or a replica. */
  inSync(sentinels: number): void {
    const run = this.#run;
    if (hasStopped(run)) return;
    const aof = this.#stampAof();
    const replicas = this.#server.replication.replicas.countAt(0);
    const isFirst = !wasJudged(run);
    const { rdb, restoredPosition } = isFirst ? this.#adoptRdb(sentinels) : run.record;
    const facts = { rdb, aof, sentinels, replicas, restoredPosition };
    // A new version outdates the one that a replica remembers from before a restore.
    this.#record({ is: 'in-sync', facts }, { needsNewVersion: isFirst });
    this.#report();
  }

  /** Called just before the process exits. */
  exiting(how: ShutdownKind): void {
    const { replicas } = this.#server.replication;
    if (!hasStopped(this.#run)) this.#stop(how);
    if (replicas.hasReport) this.#server.sendBeforeExit((last) => replicas.sendStream(last));
    this.data.markAof();
  }

  #stop(how: ShutdownKind): void {
    const server = this.#server;
    const run = this.#run;
    const isOwn = isRecorded(rdbOf(server), run.record.rdb);
    const lacksWrites = how !== 'nosave' && wasJudged(run) && server.engine.stats.dirty > 0;
    this.data.markRdb(isOwn && lacksWrites && this.#canBeReplaced(run.record.sentinels));
    // A mark changes the stamp.
    const rdb = isOwn ? rdbOf(server).stamp : run.record.rdb;
    this.#record({ is: 'stopping', how, rdb, primaryVersion: this.primaryVersion });
    this.saved();
  }

  #stampAof(): string | undefined {
    const { manifest, state } = this.#server.aof.log;
    if (state !== 'on' || manifest === this.#stampedManifest) return this.#run.record.aof;
    this.#stampedManifest = manifest;
    return aofOf(this.#server).stamp;
  }

  /**
   * The first sync ends a restore, and the loaded RDB file becomes the server's own. A restored
   * file then counts as saved at the start of this run, so that only replicas which have followed
   * the restore can overrule it.
   */
  #adoptRdb(sentinels: number): Pick<OwnRecord, 'rdb' | 'restoredPosition'> {
    const server = this.#server;
    const { id, isReplica, savedPosition, startupData } = server.replication;
    const { files, record, survey } = this.#run;
    if (!savedPosition.hasLoadedRdb || rdbOf(server).stamp !== survey?.rdb.stamp) return record;
    let { restoredPosition } = record;
    const isRestored = files.rdb.is === 'restored' || restoredPosition !== undefined;
    if (isRestored && !isReplica && startupData.report !== undefined) {
      const offset = savedPosition.origin.isKnown ? savedPosition.origin.offset : 0;
      restoredPosition = formatDataPosition({ id, offset, lastWrite: { offset, isExact: false } });
    }
    if (record.rdb !== undefined) return { rdb: record.rdb, restoredPosition };
    // The same backup may be restored again, and must then differ from the recorded file.
    if (this.#canBeReplaced(sentinels)) this.data.markRdb(true);
    return { rdb: rdbOf(server).stamp, restoredPosition };
  }

  /** Only a server that takes part in replication creates a record. */
  #record(event: RunEvent, options?: { readonly needsNewVersion: boolean }): void {
    this.#run = advance(this.#run, event);
    const { record } = this.#run;
    const { history, isRaftMember, isReplica } = this.#server.replication;
    const isReplicated = (isReplica || history.backlog !== undefined) && !isRaftMember;
    const hasFacts = record.rdb !== undefined || record.aof !== undefined || record.sentinels > 0;
    if (this.#file.exists || (isReplicated && hasFacts)) this.#file.write(record, options);
  }

  /** Tells the replicas how far the files have come; see `files-version.ts`. */
  #report(): void {
    const { aof, platform, replication } = this.#server;
    const durable = this.#file.durableVersion;
    if (durable === undefined || !wasJudged(this.#run)) return;
    if (!this.#canBeReplaced(this.#run.record.sentinels)) return;
    const { state, writer } = aof.log;
    // What the previous run left unsynced is on disk only after this run's first fsync.
    const aofBytes = state === 'on' && writer.syncedAt > 0 ? writer.syncedFileBytes : 0;
    if (aofBytes !== this.#reportedAof.aofBytes) {
      this.#reportedAof = { aofBytes, aofMs: platform.clock.nowMs() };
    }
    const version = formatFilesVersion({ ...durable, ...this.#reportedAof });
    for (const replica of replication.replicas.all()) replica.reportFiles(version);
  }

  /** True if a replica could replace this server after a restart. */
  #canBeReplaced(sentinels: number): boolean {
    const { cluster, replication } = this.#server;
    return replication.role.is === 'primary' && (sentinels > 0 || cluster !== undefined);
  }
}
