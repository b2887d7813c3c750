/**
 * The primary's side of a rollback. A primary cannot tell that it has started with less than it
 * had. It reports what it loaded (`startup-report.ts`), and a replica that has more
 * sends REPLCONF ROLLBACK once a second (`rollback-guard.ts`).
 *
 * (1) The primary then keeps its writes in the backlog, so that they reach the ledger if it is
 *     replaced.
 * (2) While a replica asks for a failover, the primary refuses writes, serves no other replica, and
 *     fails the PINGs of Sentinels. Redis replicas and Redis Sentinels know nothing of rollbacks.
 * (3) While a replica keeps its data, no semi-synchronous write is confirmed, because promoting
 *     that replica would lose the write. A replica that returns after the failover window stops
 *     nothing.
 * (4) If its files were copied without their times, the primary cannot know whether they are a
 *     restore. While a replica keeps other data, it serves none, and names the operator's choices.
 */

import type { RoleGuard } from '../../../database/engine/engine.ts';
import type { Session } from '../../../database/engine/session.ts';
import { surveyAof } from '../../../database/persistence/restart/file-survey.ts';
import type { Continuation } from '../history.ts';
import type { ReplicationHost } from '../host.ts';
import { parseDataPosition } from '../position/data-position.ts';
import type { Replication } from '../replication.ts';
import { olderDataLine } from './older-data.ts';
import { failoverWindowSeconds, type RollbackState } from './rollback.ts';
import type { StartupReport } from './startup-report.ts';
import { judgeSource, type LoadFacts, type SourceVerdict } from './verdict.ts';

const secondUs = 1_000_000;
/** How long a replica's report is valid. */
const requestUs = 3 * secondUs;
/** How long after a promotion Redis Sentinels may take to demote a primary that they can reach. */
const demotionUs = 30 * secondUs;
const beingReplaced = 'This master has lost writes in a restart, and a replica is taking over.';
/** How long after the last report the writes are retained. The demotion can come that late. */
const retentionUs = 120 * secondUs;
/** The most that the ledger examines. */
const retainedBytesMax = 64 * 1024 * 1024;
const replicasMax = 128;
const undecided =
  'The data files were copied without their times, and a replica has later writes. To keep ' +
  'those, run REPLICAOF NO ONE or CLUSTER FAILOVER FORCE on that replica. To restore the files, ' +
  'stop this server, run touch -c appendonlydir/* dump.rdb, and start it.';
const undecidedGuard: RoleGuard = {
  readRefusal: `MASTERDOWN ${undecided}`,
  writeRefusal: `MASTERDOWN ${undecided}`,
  // The replica repeats its report in each handshake.
  exempt: new Set(['ping', 'psync']),
};

export class StartupData {
  /** True if a failover has made this server a replica. */
  wasReplaced = false;
  /** True if a replica has reported a rollback, and this server has not been in sync since. */
  wasRolledBack = false;
  readonly #server: ReplicationHost;
  readonly #replication: Replication;
  /** Undefined once the server has synced with a primary or was promoted. */
  #sinceUs: number | undefined;
  #loaded: SourceVerdict & Pick<StartupReport, 'position'> = {
    source: 'other',
    position: undefined,
  };
  /** The counts of writes at start-up, or when the writes so far were given up for a failover. */
  #before = { changes: 0, acknowledged: 0 };
  #wasEmpty = false;
  #reportedUs: number | undefined;
  /** When each replica last asked for a failover, unless it has withdrawn the request since. */
  readonly #requestsUs = new Map<string, number>();
  #wasReportedEarly = false;
  #hasExplained = false;

  constructor(server: ReplicationHost, replication: Replication) {
    this.#server = server;
    this.#replication = replication;
  }

  loaded(): void {
    this.#sinceUs = this.#nowUs;
    this.#wasEmpty = this.#replication.isEmpty;
    const { ownFiles, savedPosition } = this.#replication;
    const { hasLoadedRdb, origin } = savedPosition;
    const { files, record } = ownFiles.run;
    const fromRedis = origin.isKnown ? `${origin.id}:${origin.offset}` : '';
    const restored = hasLoadedRdb ? record.restoredPosition : undefined;
    const position = parseDataPosition(restored || this.#server.loading.position || fromRedis);
    this.#loaded = { position, ...judgeSource(files, this.#loadFacts(position !== undefined)) };
    this.#before = this.#writes;
  }

  #loadFacts(hasPosition: boolean): LoadFacts {
    const { aof, config } = this.#server;
    const { directory, manifest, state } = aof.log;
    return {
      hasLoadedRdb: this.#replication.savedPosition.hasLoadedRdb,
      hasPosition,
      isEmpty: this.#replication.isEmpty,
      isAofUsed: state !== 'off' && surveyAof(directory, manifest)?.isUnused !== true,
      hasRestoreFrom: config.text('restore-from') !== '',
      restoresAutomatically: config.bool('restore-if-empty') && config.text('restore-to') === '',
    };
  }

  get #writes(): { changes: number; acknowledged: number } {
    const { confirmed, unconfirmed } = this.#replication.syncWrites;
    return { changes: this.#server.engine.stats.changes, acknowledged: confirmed + unconfirmed };
  }

  get source(): StartupReport['source'] {
    return this.#loaded.source;
  }

  /** True if no replica disputes the data, and it is too late for a failover. */
  get isSettled(): boolean {
    if (this.#sinceUs === undefined) return true;
    return !this.wasRolledBack && !this.isDisputed && this.seconds >= failoverWindowSeconds;
  }

  /** Undefined if the data has been superseded. */
  get report(): (StartupReport & SourceVerdict) | undefined {
    if (this.#sinceUs === undefined) return undefined;
    const counted = this.#replication.syncWrites.state === 'off' ? 'changes' : 'acknowledged';
    const hasNewWrites = this.#writes[counted] !== this.#before[counted];
    return { ...this.#loaded, hasNewWrites, isEmpty: this.#wasEmpty, seconds: this.seconds };
  }

  /**
   * Called when a replica needs a full sync. If it may have newer data than this server loaded, the
   * log says why it gives that data up. One such line is enough for a run.
   */
  partialResyncRefused(replica: string, answer: Continuation, offset: number): void {
    const { report } = this;
    if (report === undefined || this.#replication.isReplica || this.#hasExplained) return;
    if (this.#replication.isRaftMember) return;
    const isAhead = answer === 'behindSecondId' || (answer === 'unknownId' && offset > 1);
    // A replica that has restarted too may have lost its position, but not its data.
    const hadReplicas = this.#replication.ownFiles.run.files.inherited.replicas > 0;
    const mayBeAhead = hadReplicas && report.seconds < failoverWindowSeconds;
    if (!isAhead && !(mayBeAhead && (answer === 'askedForAll' || answer === 'unknownId'))) return;
    this.#hasExplained = true;
    this.#server.log.write('notice', olderDataLine(this.#server, report, replica));
  }

  /** Called before a full sync. Some restores look like a crash, and must not lose their file. */
  keepLoadedFile(): void {
    const { ownFiles, savedPosition } = this.#replication;
    const { source } = this.#loaded;
    if (this.#sinceUs === undefined || source === 'none') return;
    const isFinalSnapshot = source === 'own' && ownFiles.run.files.lastEnd === 'saved';
    const mayBeRestored = this.wasReplaced && savedPosition.hasLoadedRdb && !isFinalSnapshot;
    if (mayBeRestored || this.wasRolledBack) this.#server.dataFiles.keepLoaded();
  }

  /** Called while a replica is in sync, which shows that no failover has happened. */
  followed(): void {
    if (!this.wasRolledBack || this.awaitsFailover) return;
    this.wasRolledBack = false;
    this.#requestsUs.clear();
    this.#replication.updateGuard();
  }

  /** Refuses writes from a request for a failover until the demotion is overdue; see (2). */
  get guard(): RoleGuard | undefined {
    if (this.#isUndecided) return undecidedGuard;
    const isCluster = this.#server.cluster !== undefined;
    if (!this.#wasAskedWithin(isCluster ? 0 : demotionUs)) return undefined;
    // After these errors, client libraries look for the new primary.
    const writeRefusal = `${isCluster ? 'CLUSTERDOWN' : 'READONLY'} ${beingReplaced}`;
    return { primary: undefined, readRefusal: undefined, writeRefusal };
  }

  /** Called when the server is in sync with a primary, is promoted, or is given another history. */
  superseded(): void {
    this.#sinceUs = undefined;
    this.#reportedUs = undefined;
    this.wasRolledBack = false;
    this.#requestsUs.clear();
  }

  /** The time since the data was loaded, or -1 if it has been superseded. */
  get seconds(): number {
    return this.#sinceUs === undefined ? -1 : Math.floor((this.#nowUs - this.#sinceUs) / secondUs);
  }

  /** See (2). */
  get awaitsFailover(): boolean {
    return this.#wasAskedWithin(0);
  }

  #wasAskedWithin(extraUs: number): boolean {
    if (this.#requestsUs.size === 0 || this.#replication.isReplica) return false;
    const untilUs = Math.max(...this.#requestsUs.values()) + requestUs + extraUs;
    return this.#nowUs < untilUs;
  }

  /** True if a replica has reported a rollback, or a failover has followed the restart closely. */
  get isDisplaced(): boolean {
    return this.#reportedUs !== undefined || (this.wasReplaced && !this.isSettled);
  }

  /** See (3). */
  get isDisputed(): boolean {
    const reportedUs = this.#reportedUs;
    return (
      reportedUs !== undefined && this.#wasReportedEarly && this.#nowUs - reportedUs < requestUs
    );
  }

  /** See (4). */
  get #isUndecided(): boolean {
    return this.#loaded.copy !== undefined && this.isDisputed && !this.#replication.isReplica;
  }

  /** The offset from which the backlog must be kept; see (1). */
  get retainedFrom(): number {
    const reportedUs = this.#reportedUs;
    const isRetained = reportedUs !== undefined && this.#nowUs - reportedUs < retentionUs;
    if (!isRetained) return Number.POSITIVE_INFINITY;
    return Math.max(0, this.#replication.history.offset - retainedBytesMax);
  }

  /** Called when a replica begins to sync. */
  syncRequested(session: Session): void {
    if (this.#requestsUs.delete(this.#nameOf(session))) this.#replication.updateGuard();
    this.#replication.firstWrites.accepted();
  }

  /** Identifies a replica across its connections. */
  #nameOf(session: Session): string {
    const address = this.#server.clients.connectionOf(session)?.remoteAddress ?? '';
    const { port } = this.#replication.replicas.preferencesOf(session);
    return `${address.replace(/:\d+$/, '')}:${port}`;
  }

  /** Handles REPLCONF ROLLBACK. */
  rollbackReported(session: Session, state: RollbackState): void {
    const replication = this.#replication;
    if (this.#sinceUs === undefined || replication.role.is !== 'primary') return;
    if (this.#reportedUs === undefined) {
      this.#server.log.write(
        'warning',
        'Primary rolled back: a replica has writes that this server lacks since its restart. ' +
          'The replica keeps its data; see its log.',
      );
      if (this.#loaded.copy !== undefined) this.#server.log.write('warning', undecided);
    }
    this.#reportedUs = this.#nowUs;
    this.#wasReportedEarly ||= this.seconds < failoverWindowSeconds;
    this.wasRolledBack = true;
    const name = this.#nameOf(session);
    this.#requestsUs.delete(name);
    if (state === 'failover' && this.#requestsUs.size < replicasMax) {
      this.#requestsUs.set(name, this.#nowUs);
    }
    if (this.awaitsFailover) {
      replication.replicas.disconnectAll();
      this.#before = this.#writes;
      // A save may come before the demotion.
      this.keepLoadedFile();
    }
    replication.producer.ensureBacklog();
    replication.firstWrites.recordDeletions();
    replication.replicas.noneSinceMs = this.#server.engine.keyspace.nowMs;
    replication.updateGuard();
    if (this.awaitsFailover || this.#isUndecided) replication.firstWrites.release();
  }

  get #nowUs(): number {
    return this.#server.engine.monotonicUs();
  }
}
