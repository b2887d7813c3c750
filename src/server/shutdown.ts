/**
 * Shuts the server down on SHUTDOWN, SIGTERM or SIGINT. A signal only requests the shutdown and the
 * next tick performs it, so DEBUG PAUSE-CRON and SHUTDOWN ABORT can intervene.
 *
 *   requested ──▶ earlier writes run ──▶ replicas catch up ──▶ frozen ──▶ data set saved ──▶ exit
 *                                                                 └──▶ thawed, if the save failed
 *
 * With the `failover` option, a cluster primary first waits until a replica has taken over. The
 * primary keeps voting in elections while it waits, and then shuts down as a replica.
 *
 * Freezing the server cancels a running background save or AOF rewrite.
 *
 * (1) No command runs while the server is frozen, so every acknowledged write is saved.
 * (2) Signals are still handled while the server is frozen: a second Ctrl-C exits immediately.
 * (3) The server does not exit while it writes its initial AOF. SHUTDOWN then fails, but a signal
 *     stays pending, because its sender gets no error and would wait forever.
 */

import { keyPressMs, type SignalName } from '../common/platform/host.ts';
import type { ShutdownOptions } from '../database/commands/server/shutdown.ts';
import { EarlierWrites, shutdownMsMax } from '../database/engine/waiting/earlier-writes.ts';
import type { RunEnd } from '../database/persistence/restart/record.ts';
import { requestFailover } from './cluster/shutdown-failover.ts';
import { onOtherSignals } from './other-signals.ts';
import type { Server } from './server.ts';
import { awaitSnapshot } from './services/backup/shutdown-waits.ts';

const signals = ['SIGTERM', 'SIGINT'] as const;
type ShutdownSignal = (typeof signals)[number];

const directives = { SIGTERM: 'shutdown-on-sigterm', SIGINT: 'shutdown-on-sigint' } as const;
const secondMs = 1000;
/** How long received writes are awaited if the system is about to kill the process. */
const urgentMsMax = 500;
const failedReply = 'ERR Errors trying to SHUTDOWN. Check logs.';

export class Shutdown {
  readonly #server: Server;
  /** The signal that the next tick will act on, or that is being acted on. */
  #asked: ShutdownSignal | undefined;
  #askedUs = 0;
  /** The operating system is about to kill the process, so do not wait for replicas. */
  #isUrgent = false;
  #isInProgress = false;
  /** True while a signal waits for the initial AOF; see (3). */
  #awaitsAof = false;
  #lost: string | undefined;
  /** Set while waiting for the writes that were received before a signal. */
  #cancelWait: (() => void) | undefined;
  /** Set while waiting for replicas to catch up. */
  #waitForReplicas: { readonly options: ShutdownOptions; readonly untilMs: number } | undefined;
  /** Set while waiting for a replica to take over, or before that, for the end of a handover. */
  #failover:
    | { readonly options: ShutdownOptions; readonly untilMs: number; readonly isRequested: boolean }
    | undefined;
  /** One callback for each shutdown request. They are called if the shutdown fails. */
  readonly #waiting: ((error: string) => void)[] = [];

  constructor(server: Server) {
    this.#server = server;
  }

  /** The reason why the final save failed, if it did. */
  get lost(): string | undefined {
    return this.#lost;
  }

  /** The maximum remaining time to wait for replicas, or undefined if not waiting. */
  get waitsMs(): number | undefined {
    const waiting = this.#waitForReplicas ?? this.#failover;
    const { nowMs } = this.#server.engine.keyspace;
    return waiting === undefined ? undefined : Math.max(0, waiting.untilMs - nowMs);
  }

  get isInProgress(): boolean {
    return this.#isInProgress;
  }

  listenToSignals(): void {
    const { host } = this.#server.platform;
    for (const name of signals) host.onSignal(name, () => this.#signalled(name, name));
    onOtherSignals(host, (signal) => {
      this.#isUrgent ||= signal === 'SIGHUP';
      this.#signalled('SIGTERM', signal);
    });
  }

  tick(): void {
    // When a failover ends, `#checkFailover` starts the wait for replicas. Because `#checkReplicas`
    // runs first, that wait ends in the next tick at the earliest. At least one tick thus passes
    // between the end of the failover and the exit.
    this.#checkReplicas();
    this.#checkFailover();
    if (this.#asked === undefined || this.#isInProgress) return;
    const flags = this.#server.config.flags(directives[this.#asked]);
    const options = {
      save: flags.includes('save'),
      nosave: flags.includes('nosave'),
      now: flags.includes('now') || this.#isUrgent,
      force: flags.includes('force'),
      safe: flags.includes('safe'),
      failover: flags.includes('failover') && !this.#isUrgent,
    };
    if (!this.#waitsForAof(options)) this.run(options, () => {});
  }

  #waitsForAof({ force }: ShutdownOptions): boolean {
    const { aof, log } = this.#server;
    const { isLastGood, isRunning, isScheduled } = aof.rewrite;
    const waits =
      !force && aof.log.state === 'starting' && (isRunning || (isScheduled && isLastGood));
    if (waits && !this.#awaitsAof) {
      log.write('warning', "Writing initial AOF, can't exit.");
      log.write('notice', 'The server will shut down when the AOF is complete.');
    }
    this.#awaitsAof = waits;
    return waits;
  }

  /** Shuts down. If that fails, `failed` is called, either synchronously or later. */
  run(options: ShutdownOptions, failed: (error: string) => void): void {
    const { engine, log } = this.#server;
    this.#waiting.push(failed);
    if (this.#isInProgress && this.#cancelWait === undefined) return;
    this.#isInProgress = true;
    this.#cancelWait?.();
    // The SHUTDOWN command has waited for the earlier writes at a gate.
    const msMax = this.#isUrgent ? urgentMsMax : shutdownMsMax;
    const writes = engine.running === undefined ? new EarlierWrites(engine, { msMax }) : undefined;
    if (writes?.remain() !== true) {
      this.#begin(options);
      return;
    }
    log.write('notice', 'Waiting for received writes before shutting down.');
    this.#cancelWait = engine.waits.after(writes, () => this.#begin(options));
  }

  #begin(options: ShutdownOptions): void {
    const { engine, log, raft } = this.#server;
    this.#cancelWait = undefined;
    log.write('notice', 'User requested shutdown...', 'life');
    if (this.#failsOver(options)) return;
    if (raft !== undefined && !options.now && engine.gates.busy === undefined) {
      raft.leaderRole.eligibility.leave(() => this.#end(options));
    } else if (!this.#isSafe(options)) this.#stay();
    else if (!this.#waitsForReplicas(options)) this.#end(options);
  }

  get #hasSlots(): boolean {
    return this.#server.cluster?.cluster.myself.isVoter === true;
  }

  /** A replica that took over now would claim the slots that another node is taking. */
  get #isHandingOver(): boolean {
    return this.#server.cluster?.cluster.slotMigrations.exports.hasGranted === true;
  }

  #failsOver(options: ShutdownOptions): boolean {
    const { config, engine } = this.#server;
    // Do not fail over during a script, which could write after the failover request.
    if (options.failover !== true || !this.#hasSlots || engine.gates.busy !== undefined)
      return false;
    const isRequested = !this.#isHandingOver;
    if (isRequested && !requestFailover(this.#server)) return false;
    engine.beginPause('shutdown', 'write', Number.MAX_SAFE_INTEGER);
    const untilMs = engine.keyspace.nowMs + config.integer('cluster-manual-failover-timeout');
    this.#failover = { options, untilMs, isRequested };
    return true;
  }

  #checkFailover(): void {
    const { engine, log } = this.#server;
    if (this.#failover === undefined) return;
    const { isRequested, options, untilMs } = this.#failover;
    const { nowMs } = engine.keyspace;
    const isReady = !isRequested && !this.#isHandingOver;
    if (isReady ? this.#failsOver(options) : this.#hasSlots && nowMs < untilMs) return;
    this.#failover = undefined;
    if (this.#hasSlots) log.write('warning', 'No replica took over before the shutdown.');
    if (!this.#isSafe(options)) {
      engine.unpause('shutdown');
      this.#stay();
    } else if (this.#hasSlots) {
      this.#waitForReplicas = { options, untilMs: nowMs + this.#replicaWaitMs(options) };
    } else {
      // Unpause, so that the waiting writes get redirected to the new primary before we exit.
      engine.unpause('shutdown');
      this.#waitForReplicas = { options, untilMs: nowMs };
    }
  }

  #isSafe({ force, safe }: ShutdownOptions): boolean {
    if (safe !== true || !this.#hasSlots) return true;
    const warning = 'This is a voting primary. Shutting down may cause the cluster to go down.';
    this.#server.log.write('warning', `${warning} ${force ? 'Exit anyway.' : "Can't exit."}`);
    return force;
  }

  #replicaWaitMs({ now }: ShutdownOptions): number {
    return now ? 0 : this.#server.config.integer('shutdown-timeout') * secondMs;
  }

  /** Pauses writes while lagging replicas catch up. Returns false if no wait is needed. */
  #waitsForReplicas(options: ShutdownOptions): boolean {
    const { engine, log, replication } = this.#server;
    const timeoutMs = this.#replicaWaitMs(options);
    replication.producer.flush();
    if (timeoutMs === 0 || replication.replicas.areInSync) return false;
    log.write('notice', 'Waiting for replicas before shutting down.');
    this.#waitForReplicas = { options, untilMs: engine.keyspace.nowMs + timeoutMs };
    engine.beginPause('shutdown', 'write', Number.MAX_SAFE_INTEGER);
    return true;
  }

  #checkReplicas(): void {
    const { engine, replication } = this.#server;
    const waiting = this.#waitForReplicas;
    if (waiting === undefined) return;
    if (!replication.replicas.areInSync && engine.keyspace.nowMs < waiting.untilMs) return;
    this.#waitForReplicas = undefined;
    // The paused writes must not run after this point, because they would never reach a replica.
    engine.freeze();
    engine.unpause('shutdown');
    this.#end(waiting.options);
  }

  #end(options: ShutdownOptions): void {
    const { backups, engine, log, replication, saving, snapshots } = this.#server;
    replication.replicas.logLaggingReplicas();
    engine.freeze();
    if (saving.isRunning) {
      log.write('warning', 'There is a child saving an .rdb. Killing it!');
      saving.cancel();
    }
    if (!this.#endsRewrite(options)) {
      const signal = this.#asked;
      this.#stay();
      this.#asked = signal;
      return;
    }
    // A full sync that completed now would cancel the final save. The link reconnects after a thaw.
    const { link } = replication;
    if (link?.state !== 'connected' && !engine.isLoading) link?.drop();
    const save = (): void => {
      // The Raft log has everything that an unfinished snapshot would have had.
      if (snapshots.running === 'raft') snapshots.cancel();
      this.#server.images.cancel();
      saving.whenIdle(() => snapshots.whenIdle(() => this.#save(options)));
    };
    awaitSnapshot(this.#server, (waitedMs) => backups.finish(save, waitedMs));
  }

  /** Returns false if no shutdown is pending. */
  abort(): boolean {
    const isWaiting = (this.#cancelWait ?? this.#waitForReplicas ?? this.#failover) !== undefined;
    // A SHUTDOWN command waits for the earlier writes at a gate, before it reaches `run`.
    const commands = this.#server.engine.waits.fail('earlierWrites', 'shutdown', failedReply);
    if (this.#asked === undefined && !isWaiting && commands === 0) return false;
    this.#asked = undefined;
    this.#awaitsAof = false;
    if (isWaiting) this.#giveUp();
    this.#server.log.write('notice', 'Shutdown manually aborted.');
    return true;
  }

  /** Cancels the shutdown and reports an error to the clients that requested it. */
  #giveUp(): void {
    this.#cancelWait?.();
    this.#cancelWait = undefined;
    this.#waitForReplicas = undefined;
    this.#failover = undefined;
    this.#isInProgress = false;
    this.#server.engine.unpause('shutdown');
    for (const failed of this.#waiting.splice(0)) failed(failedReply);
  }

  /** `signal` is the signal actually received, which is treated as `name`. */
  #signalled(name: ShutdownSignal, signal: SignalName): void {
    const { engine, log, platform, saving } = this.#server;
    const nowUs = platform.clock.monotonicUs();
    if (this.#asked === undefined) this.#askedUs = nowUs;
    else if (name === 'SIGINT') {
      if (nowUs - this.#askedUs < keyPressMs * 1000) return;
      log.fromSignal('You insist... exiting now.');
      saving.abandon();
      platform.host.exit(1);
      return;
    }
    log.fromSignal(
      engine.isLoading
        ? 'Received shutdown signal during loading, scheduling shutdown.'
        : `Received ${signal} scheduling shutdown...`,
    );
    this.#asked = name;
  }

  /** Cancels a running AOF rewrite. Returns false if that would lose the initial AOF. */
  #endsRewrite({ force }: ShutdownOptions): boolean {
    const { aof, log } = this.#server;
    if (!aof.rewrite.isRunning) return true;
    if (aof.log.state === 'starting') {
      log.write('warning', `Writing initial AOF${force ? '. Exit anyway.' : ", can't exit."}`);
      if (!force) return false;
    }
    log.write('warning', 'There is a child rewriting the AOF. Killing it!');
    aof.rewrite.cancel();
    return true;
  }

  /**
   * Saves the data if required, and exits. Nothing is saved while the server is loading. A replica
   * that failed to load its primary's data saves only if the `save` option is given. In both cases
   * the existing RDB file is more complete than the data in memory.
   */
  #save({ force, nosave, save }: ShutdownOptions): void {
    const { aof, config, dataFiles, engine, log, replication, saving } = this.#server;
    const writeImage = this.#server.images.prepareLast(!nosave);
    replication.savedPosition.writeFinalResumePoint();
    if (aof.log.state !== 'off') aof.log.flushNow();
    const wants = save || (!nosave && replication.hasData && config.savePoints().length > 0);
    if (!wants || engine.isLoading || this.#server.raft?.applier.isReadable === false) {
      // The `nosave` of a signal comes from the configuration, and says nothing about this stop.
      const choosesFiles = nosave && this.#asked === undefined;
      if (choosesFiles) dataFiles.preferRdb();
      // Replicas that will not give up their writes would wait for an operator, not fail over.
      const keepsWrites =
        config.integer('repl-sync-replicas') > 0 ||
        config.enumeration('replica-on-rollback') === 'refuse';
      this.#exit(choosesFiles && !keepsWrites ? 'nosave' : 'unsaved', writeImage);
      return;
    }
    log.write('notice', 'Saving the final RDB snapshot before exiting.');
    saving.saveLast((failed) => {
      if (failed !== undefined) {
        const outcome = force ? '. Exit anyway.' : ", can't exit.";
        log.write('warning', `Error trying to save the DB${outcome}`);
        this.#lost = failed.code === 'ECANCELED' ? undefined : failed.message;
      } else {
        replication.savedPosition.tailFile.save();
      }
      if (failed === undefined) this.#exit('saved', writeImage);
      else if (force) this.#exit('unsaved', writeImage);
      else this.#stay();
    });
  }

  #exit(how: RunEnd, writeImage: (hasSavedRdb: boolean) => void): void {
    const { aof, log, platform, replication } = this.#server;
    const { hasFailed } = aof;
    const hasAofFailed = hasFailed && aof.log.state === 'on';
    // Such an AOF may lack writes although nobody has edited it.
    replication.ownFiles.exiting(hasAofFailed && how !== 'nosave' ? 'crash' : how);
    replication.ledger.exiting();
    // The files and their record are complete, so a kill from now on costs only the image.
    writeImage(how === 'saved');
    this.#removePidFile();
    this.#closeListeners();
    aof.log.lock.release();
    log.write('warning', 'Redis is now ready to exit, bye bye...');
    platform.host.exit(hasFailed ? 1 : 0);
  }

  #stay(): void {
    const { engine, log } = this.#server;
    log.write(
      'warning',
      'Errors trying to shut down the server. Check the logs for more information.',
    );
    this.#isInProgress = false;
    this.#asked = undefined;
    for (const failed of this.#waiting.splice(0)) failed(failedReply);
    this.#server.raft?.leaderRole.eligibility.stay();
    engine.thaw();
  }

  #removePidFile(): void {
    const { log, pidFile, platform } = this.#server;
    if (pidFile === '') return;
    log.write('notice', 'Removing the pid file.');
    platform.disk.unlinkNow(pidFile);
  }

  /** Closing a Unix socket listener also removes its file. */
  #closeListeners(): void {
    const { listeners, log } = this.#server;
    if (listeners.hasUnixSocket) log.write('notice', 'Removing the unix socket file.');
    listeners.close();
  }
}
