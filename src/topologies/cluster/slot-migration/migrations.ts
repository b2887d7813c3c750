/**
 * This node's atomic slot migrations: exports, imports and the history of finished jobs.
 *
 * (1) A slot is part of at most one running migration.
 */
import type { Cluster } from '../cluster.ts';
import { type ExportOrder, Exports } from './exports.ts';
import { Imports } from './imports.ts';
import type { SlotJob } from './job.ts';

/** Maximum number of jobs kept in the history. */
const jobsMax = 1000;
const heartbeatMs = 1000;

export class SlotMigrations {
  /** The running and finished jobs, newest first. */
  readonly jobs: SlotJob[] = [];
  readonly exports: Exports;
  readonly imports: Imports;
  readonly #cluster: Cluster;
  #lastHeartbeatMs = 0;

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
    this.exports = new Exports(cluster, this.jobs);
    this.imports = new Imports(cluster, this.jobs);
  }

  /** The error reply if this node cannot start an export or import now. */
  get refusal(): string | undefined {
    const { myself, slots } = this.#cluster;
    if (!myself.isPrimary) return 'ERR Slot migration can only be used on primary nodes.';
    if (slots.importingFrom.size > 0) return 'ERR Slots are being manually imported';
    if (slots.migratingTo.size > 0) return 'ERR Slots are being manually migrated';
    return undefined;
  }

  isExporting(slot: number): boolean {
    return this.exports.running.some(({ slots }) => slots.includes(slot));
  }

  begin(orders: readonly ExportOrder[]): void {
    for (const order of orders) this.exports.begin(order);
  }

  /**
   * Cancels the job. Returns false if the job can no longer be cancelled, for example because it
   * has ended.
   */
  cancel(job: SlotJob): boolean {
    return job.operation === 'export' ? this.exports.cancel(job) : this.imports.cancel(job);
  }

  /** Handles a SYNCSLOTS message from the other end. */
  heard(job: SlotJob, word: string): void {
    if (job.operation === 'export') this.exports.heard(job, word);
    else this.imports.heard(job, word);
  }

  /** Handles a lost connection or a protocol error. */
  lost(job: SlotJob, reason: string): void {
    if (job.operation === 'export') this.exports.lost(job, reason);
    else this.imports.fail(job, reason);
  }

  /** Fails the running migrations after a client has flushed the database. */
  flushed(): void {
    this.exports.failAll('Data was flushed');
    this.imports.failAll('Data was flushed');
  }

  /** Updates the jobs after a change in the cluster, such as a new role or a new slot owner. */
  check(): void {
    if (this.jobs.length === 0) return;
    this.exports.check();
    this.imports.check();
  }

  tick(): void {
    const { jobs } = this;
    if (jobs.length === 0) return;
    this.exports.tick();
    this.imports.tick();
    const { nowMs } = this.#cluster;
    if (nowMs - this.#lastHeartbeatMs >= heartbeatMs) {
      this.#lastHeartbeatMs = nowMs;
      this.exports.beat();
      this.imports.beat();
    }
    for (let i = jobs.length - 1; jobs.length > jobsMax && i >= 0; i--) {
      if (jobs[i].isFinished) jobs.splice(i, 1);
    }
  }
}
