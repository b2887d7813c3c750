/**
 * The cluster state machine's view of this server's data and replication state.
 *
 * (1) The age of a replica's data is measured on the monotonic clock.
 */

import type { Database } from '../../storage/keyspace/database.ts';
import type { DataState } from '../../topologies/cluster/effect.ts';
import type { Server } from '../server.ts';

export class ServerDataState implements DataState {
  readonly #server: Server;
  /** The `lastIoMs` of the link to the primary, as last seen by `check`. */
  #heardAtMs = 0;
  #heardMs = Number.NEGATIVE_INFINITY;
  #nowMs = 0;
  /**
   * The replication state before the primary changed its address. It remains in effect until the
   * link to the new address is up.
   */
  #beforeMove: Pick<DataState, 'isStalled' | 'isSynced'> | undefined;

  constructor(server: Server) {
    this.#server = server;
  }

  /** Called on every cluster tick. */
  check(nowMs: number): void {
    this.#nowMs = nowMs;
    const { link } = this.#server.replication;
    if (link === undefined) return;
    if (link.state !== 'connected') {
      // If the link came up and went down again between two ticks, no tick saw it connected. Count
      // the current time as the last time that the primary was heard.
      const isMissed = link.downSinceMs > 0 && this.#heardMs === Number.NEGATIVE_INFINITY;
      if (isMissed) this.#heardMs = nowMs;
      return;
    }
    this.#beforeMove = undefined;
    if (link.lastIoMs === this.#heardAtMs) return;
    this.#heardAtMs = link.lastIoMs;
    this.#heardMs = nowMs;
  }

  /** Called when the primary changes. Discards what is known about the previous one. */
  primaryChanged(): void {
    this.#heardMs = Number.NEGATIVE_INFINITY;
    this.#beforeMove = undefined;
  }

  /**
   * Called before reconnecting to the same primary at a new address. Remembers the replication
   * state, because the primary may fail before the new link is up.
   */
  primaryMoves(): void {
    this.#beforeMove = { isStalled: this.isStalled, isSynced: this.isSynced };
  }

  get isReplicating(): boolean {
    return this.#server.replication.isReplica;
  }

  get isLoading(): boolean {
    return this.#server.engine.isLoading;
  }

  get replicasKnowMigrations(): boolean {
    for (const { preferences } of this.#server.replication.replicas.all()) {
      if (!preferences.knowsMigrations) return false;
    }
    return true;
  }

  get isLeaving(): boolean {
    return this.#server.shutdown.isInProgress;
  }

  get keyCount(): number {
    return this.#databases.reduce((sum, { size }) => sum + size, 0);
  }

  /** The replication offset. It is 0 while loading, so that clients are not sent to this node. */
  get offset(): number {
    const { engine, replication } = this.#server;
    return engine.isLoading ? 0 : replication.offset;
  }

  get primaryAgeMs(): number {
    return this.#nowMs - this.#heardMs;
  }

  get isSynced(): boolean {
    const { link } = this.#server.replication;
    if (link === undefined || !link.hasOwnData) return false;
    if (this.#beforeMove?.isSynced === true) return true;
    return link.state === 'connected' || link.downSinceMs > 0 || link.startedWithFile;
  }

  get isLinkUp(): boolean {
    return this.#server.replication.link?.state === 'connected';
  }

  get isPrimaryRolledBack(): boolean {
    return this.#server.replication.link?.rollback.state === 'failover';
  }

  get isStalled(): boolean {
    const { link } = this.#server.replication;
    if (link === undefined) return false;
    return link.syncFailures.reason !== undefined || this.#beforeMove?.isStalled === true;
  }

  /**
   * Counts the slot's keys in all databases. During a role change, this method may be called once
   * for every slot.
   */
  keysInSlot(slot: number): number {
    let sum = 0;
    for (const database of this.#databases) sum += database.sizeOfSlot(slot);
    return sum;
  }

  get #databases(): readonly Database[] {
    return this.#server.engine.keyspace.databases;
  }
}
