/**
 * Manages this server's side (its "end") of each slot migration, as the source or as the target.
 * Performs the steps that the cluster state machine requests and reports their results to it.
 */

import type { Context } from '../../../database/engine/context.ts';
import type { Session } from '../../../database/engine/session.ts';
import type { ClusterNode } from '../../../topologies/cluster/node.ts';
import type { MigrationEnds } from '../../../topologies/cluster/slot-migration/commands.ts';
import type { SlotJob } from '../../../topologies/cluster/slot-migration/job.ts';
import type { SlotMigrations } from '../../../topologies/cluster/slot-migration/migrations.ts';
import { cleanSlots } from '../../../topologies/cluster/slot-migration/slot-cleaner.ts';
import type { SlotRanges } from '../../../topologies/cluster/slot-migration/slot-ranges.ts';
import type { MigrationStep } from '../../../topologies/cluster/slot-migration/step.ts';
import type { Server } from '../../server.ts';
import type { ClusterMode } from '../cluster-mode.ts';
import { ExportEnd } from './export-end.ts';
import { ImportEnd } from './import-end.ts';
import { ImportRequests } from './import-requests.ts';

export class SlotEnds implements MigrationEnds {
  /** The peak number of bytes that were received but not yet applied, sampled at each tick. */
  #inputBytesPeak = 0;
  readonly #server: Server;
  readonly #mode: ClusterMode;
  readonly #exports = new Map<SlotJob, ExportEnd>();
  readonly #imports = new Map<SlotJob, ImportEnd>();
  readonly #importRequests: ImportRequests;

  constructor(server: Server, mode: ClusterMode) {
    this.#server = server;
    this.#mode = mode;
    this.#importRequests = new ImportRequests(server);
  }

  /** The bytes buffered by all migrations, for INFO. */
  get buffers(): { readonly output: number; readonly input: number; readonly inputPeak: number } {
    let output = 0;
    let input = 0;
    for (const end of this.#exports.values()) output += end.pendingBytes;
    for (const end of this.#imports.values()) input += end.pendingBytes;
    return { output, input, inputPeak: Math.max(input, this.#inputBytesPeak) };
  }

  #isForeign(slot: number): boolean {
    const { myself, slots } = this.#mode.cluster;
    return slots.owners[slot] !== myself && !slots.importingFrom.has(slot);
  }

  #tell(what: (migrations: SlotMigrations) => void): void {
    this.#mode.run(() => what(this.#mode.cluster.slotMigrations));
  }

  // Steps requested by the state machine.

  perform(step: MigrationStep): void {
    const { engine } = this.#server;
    switch (step.is) {
      case 'connect':
        this.#connect(step.job, step.host, step.port);
        return;
      case 'say':
        this.#exports.get(step.job)?.say(step.words);
        this.#imports.get(step.job)?.say(step.words);
        return;
      case 'copy':
        this.#exports.get(step.job)?.copy();
        return;
      case 'await':
        this.#exports.get(step.job)?.awaitTarget();
        return;
      case 'cut':
        this.#exports.get(step.job)?.cut();
        this.#holdSlots();
        return;
      case 'release':
        this.#holdSlots();
        this.#release();
        return;
      case 'close':
        this.#close(step.job);
        return;
      case 'propagate':
        engine.feed?.command(0, step.words);
        if (engine.running === undefined) engine.feed?.unitEnds(false);
        return;
      case 'clean':
        this.#clean(step.job);
        return;
      case 'hide':
        engine.keyspace.hideSlots(this.#mode.cluster.slotMigrations.imports.hidden);
        return;
    }
  }

  #holdSlots(): void {
    const { handovers } = this.#mode.cluster;
    const isHeld = (slot: number): boolean => handovers.holds(slot) !== undefined;
    this.#server.engine.keyspace.isSlotHeld = handovers.isHolding ? isHeld : undefined;
  }

  /**
   * Resumes paused clients. If a command ended the migration, the clients are resumed only after
   * that command has finished.
   */
  #release(): void {
    const { engine, platform } = this.#server;
    const release = (): void => engine.waits.retry('handover');
    if (engine.running === undefined) release();
    else platform.clock.soon(() => this.#server.event(release));
  }

  #clean(job: SlotJob): void {
    cleanSlots(this.#server, {
      slots: job.slots,
      // If this node becomes a replica, the job leaves this state. Its primary deletes the keys.
      isWanted: () => job.state === 'cleaning-up',
      isForeign: (slot) => this.#isForeign(slot),
      done: () => this.#tell(({ imports }) => imports.cleaned(job)),
    });
  }

  #connect(job: SlotJob, host: string, port: number): void {
    const end = new ExportEnd(this.#server, job, {
      opened: () => this.#tell(({ exports }) => exports.opened(job)),
      answered: (error) => this.#tell(({ exports }) => exports.answered(job, error)),
      snapshotStarted: () => this.#tell(({ exports }) => exports.snapshotStarted(job)),
      copied: () => this.#tell(({ exports }) => exports.copied(job)),
      heard: (word) => this.#tell((migrations) => migrations.heard(job, word)),
      caughtUp: () => this.#tell(({ exports }) => exports.caughtUp(job)),
      lost: (reason) => this.#lost(job, reason),
    });
    this.#exports.set(job, end);
    end.connect(host, port);
  }

  #lost(job: SlotJob, reason: string): void {
    this.#tell((migrations) => migrations.lost(job, reason));
    this.#close(job);
  }

  #close(job: SlotJob): void {
    this.#exports.get(job)?.close();
    this.#imports.get(job)?.close();
    this.#exports.delete(job);
    this.#imports.delete(job);
  }

  // Called by commands.

  attach(job: SlotJob, session: Session): void {
    const connection = this.#server.clients.connectionOf(session);
    const listener = { lost: (reason: string) => this.#lost(job, reason) };
    if (connection === undefined) listener.lost('The source has no connection');
    else this.#imports.set(job, new ImportEnd(this.#server, job, connection, listener));
    this.#importRequests.begins(job);
  }

  fetch(ctx: Context, source: ClusterNode, ranges: SlotRanges): void {
    const { host, port, tlsPort } = source.address;
    const { myself, settings } = this.#mode.cluster;
    const place = { id: source.id, host, port: settings.hasTls && tlsPort !== 0 ? tlsPort : port };
    this.#importRequests.ask(ctx, place, ranges, myself.id);
  }

  endOf(session: Session): ImportEnd | undefined {
    for (const end of this.#imports.values()) if (end.session === session) return end;
    return undefined;
  }

  pendingBytes(job: SlotJob): number {
    return this.#exports.get(job)?.pendingBytes ?? 0;
  }

  // Work done in each event loop iteration (turn) and on each timer tick.

  /** True if an outgoing migration has changes to send at the end of the turn. */
  get isFed(): boolean {
    if (this.#exports.size === 0) return false;
    for (const end of this.#exports.values()) if (end.isFed) return true;
    return false;
  }

  /** Sends the changes made during this turn to the migration targets. */
  endTurn(): void {
    for (const end of this.#exports.values()) end.flush();
  }

  tick(): void {
    this.#inputBytesPeak = this.buffers.inputPeak;
    for (const end of [...this.#exports.values(), ...this.#imports.values()]) end.check();
  }
}
