/**
 * Keeps a replica from discarding its data for a primary that was *rolled back*: one that has
 * restarted empty or from an older file. See docs/decisions/rollback.md.
 *
 *   a failover can replace the primary   ──▶ `failover`: keep the data and ask to be promoted
 *   the writes were semi-synchronous     ──▶ `refused`: keep the data until an operator acts
 *   otherwise                            ──▶ sync, with a warning
 *
 * (1) A replica that was told to follow a server does so, whatever data that server has.
 * (2) A failover is requested only during the primary's first `failoverWindowSeconds`. A later one
 *     could lose more than it saves.
 * (3) Unless it is configured to refuse, a replica waits no longer than that for a primary that
 *     does not report its restarts, because the rollback is then only inferred.
 */

import { isSentinel } from '../../engine/session.ts';
import { isSameId } from '../history.ts';
import type { ReplicationHost } from '../host.ts';
import { type Lineage, lineageOf, type PrimaryReport, sharedOffset } from '../lineage.ts';
import { lostWrites } from '../lost-writes/lost-writes.ts';
import { failoverWindowSeconds, type RollbackState } from '../rollback.ts';

const secondUs = 1_000_000;

/** How the primary's data compares with ours, if it lacks some of our writes. */
type Shortfall = 'older' | 'unrelated';
type Response = RollbackState | 'follow';

const explanations: Readonly<Record<Response, string>> = {
  failover: 'This replica keeps its data while it waits for a failover.',
  refused:
    'This replica keeps its data and does not sync. Promote the most advanced replica, or set ' +
    'replica-on-rollback to follow to accept the loss.',
  follow:
    'This replica is replacing its data to match. To prevent that in future, set ' +
    'replica-on-rollback to refuse.',
};

export class RollbackGuard {
  /** True if the primary's writes were semi-synchronous. A restart can lose that setting too. */
  confirmsWrites = false;
  readonly #server: ReplicationHost;
  /** True if our data came from this primary; see (1). */
  #isArmed: boolean;
  #response: Response | undefined;
  /** When the primary was last connected or loading. Undefined if it has never been connected. */
  #seenUs: number | undefined;
  #failoverUntilUs = 0;
  /** The latest result of `#hasWritesAfter`, which parses the backlog. */
  #examined: { readonly from: number; readonly hasWrites: boolean } | undefined;

  constructor(server: ReplicationHost, isArmed: boolean) {
    this.#server = server;
    this.#isArmed = isArmed;
  }

  /** Undefined unless the replica declines to sync. */
  get state(): RollbackState | undefined {
    const response = this.#response;
    if (response === 'follow') return undefined;
    return response === 'failover' && this.#nowUs > this.#failoverUntilUs ? 'refused' : response;
  }

  /** Called when the link comes up, and when it goes down. */
  inSync(): void {
    this.#isArmed = true;
    this.#seenUs = this.#nowUs;
    this.#response = undefined;
    this.#examined = undefined;
  }

  primaryIsLoading(): void {
    if (this.#seenUs !== undefined) this.#seenUs = this.#nowUs;
  }

  /** Called when our data is dropped. */
  disarm(): void {
    this.#isArmed = false;
    this.#response = undefined;
  }

  /** Decides whether to sync with the primary at `address`, and returns the new `state`. */
  judge(report: PrimaryReport, address: string): RollbackState | undefined {
    const { log, replication } = this.#server;
    const isSuspect = this.#isArmed && this.#hasRestarted(report);
    const shortfall = isSuspect ? this.shortfallOf(report.lineage) : undefined;
    const response = shortfall && this.#respondTo(report, shortfall);
    if (response !== undefined && response !== this.#response) {
      if (this.#response === undefined) replication.primaryRollbacks++;
      log.write(
        'warning',
        `Primary rolled back: ${address} has restarted with ${shortfall} data, and lacks writes ` +
          `that this replica has. ${explanations[response]}`,
      );
    }
    this.#response = response;
    return this.state;
  }

  /** Returns undefined if replacing our data with that of `theirs` loses nothing. */
  shortfallOf(theirs: Lineage): Shortfall | undefined {
    const { history, ledger } = this.#server.replication;
    const shared = sharedOffset({ ...lineageOf(history), ancestors: [...ledger.names()] }, theirs);
    if (shared === undefined) return this.#hasData ? 'unrelated' : undefined;
    if (shared >= history.offset) return undefined;
    if (this.#examined?.from !== shared) {
      this.#examined = { from: shared, hasWrites: this.#hasWritesAfter(shared) };
    }
    return this.#examined.hasWrites ? 'older' : undefined;
  }

  #hasRestarted({ isReplica, lineage, startupDataSeconds }: PrimaryReport): boolean {
    const { id, offset } = this.#server.replication.history;
    if (isReplica || isSameId(lineage.id, id)) return false;
    if (startupDataSeconds !== undefined) return startupDataSeconds >= 0;
    // Redis also takes a new ID when it frees its backlog, but it then keeps its offset.
    return isSameId(lineage.secondId, id) || lineage.offset < Math.max(1, offset);
  }

  /** PINGs and Pub/Sub messages advance the offset too, so a lower offset alone proves no loss. */
  #hasWritesAfter(from: number): boolean {
    const { engine, replication } = this.#server;
    const { history, ledger } = replication;
    if (history.backlog === undefined) return true;
    const part = { from, idAt: () => history.id };
    const lost = lostWrites(engine.registry, history.backlog, ledger.landmarks, part);
    if (lost.commands > 0) return true;
    return lost.firstOffset > from && this.#hasData && !this.#isIdleInAof(from, lost.firstOffset);
  }

  /**
   * Returns true if this server resumed from its AOF at `to`, and that AOF has no write after
   * `from`. Loading an AOF records the position of its last write as an ancestor.
   */
  #isIdleInAof(from: number, to: number): boolean {
    const { divergence, id, restart } = this.#server.replication;
    const { ancestors } = divergence;
    const { origin, source } = restart;
    if (source !== 'aof' || origin.id !== id || origin.offset !== to) return false;
    return ancestors.has({ id, offset: 0 }) && !ancestors.has({ id, offset: from + 1 });
  }

  #respondTo(report: PrimaryReport, shortfall: Shortfall): Response {
    const { config, replication } = this.#server;
    const policy = config.enumeration('replica-on-rollback');
    if (policy === 'follow') return 'follow';
    const { startupDataSeconds } = report;
    const nowUs = this.#nowUs;
    const startedUs =
      startupDataSeconds === undefined ? this.#seenUs : nowUs - startupDataSeconds * secondUs;
    const untilUs = (startedUs ?? Number.NEGATIVE_INFINITY) + failoverWindowSeconds * secondUs;
    this.#failoverUntilUs = untilUs;
    if (nowUs < untilUs && this.#canFailOver(shortfall)) return 'failover';
    const isSemiSync =
      this.confirmsWrites || report.isSemiSync || config.integer('repl-sync-replicas') > 0;
    const hasConfirmed = isSemiSync && !replication.withholdsAcks;
    const mayWait = startupDataSeconds !== undefined || nowUs < untilUs;
    return policy === 'refuse' || (hasConfirmed && mayWait) ? 'refused' : 'follow';
  }

  #canFailOver(shortfall: Shortfall): boolean {
    const { cluster, engine } = this.#server;
    const wasConnected = this.#seenUs !== undefined;
    if (cluster !== undefined) return wasConnected && cluster.canFailOver;
    // Unrelated data that we have only loaded from a file could be of any age.
    if (!wasConnected && shortfall === 'unrelated') return false;
    return [...engine.sessions.values()].some(isSentinel);
  }

  get #hasData(): boolean {
    const { engine, scripting } = this.#server;
    const hasKeys = engine.keyspace.databases.some(({ size }) => size > 0);
    return hasKeys || scripting.functions.codes.length > 0;
  }

  get #nowUs(): number {
    return this.#server.engine.monotonicUs();
  }
}
