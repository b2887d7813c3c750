/**
 * Connects the append-only file (AOF) and AOF rewriting to the server. Turns the AOF on and off.
 *
 * (1) An AOF exists only once its first base is complete. Until then a primary pauses writes, if
 *     the AOF was in use before a full sync or `appendfsync` is `always`. Otherwise the operator
 *     has just enabled it on a server whose clients never had one, and they are not interrupted.
 * (2) While the first base cannot be written, a primary refuses writes.
 * (3) Neither applies to a replica, which acknowledges no write to a client.
 */

import { Failure } from '../../common/platform/failure.ts';
import { outageUsMax } from '../../database/persistence/aof/fsync-policy.ts';
import { AppendOnlyLog } from '../../database/persistence/aof/log.ts';
import { LogRewrite, type RewriteHost } from '../../database/persistence/aof/rewrite.ts';
import { type SwitchedLog, switchOff, switchOn } from '../../database/persistence/aof/switch.ts';
import { writeFully } from '../../database/persistence/directory/publish.ts';
import type { ByteSink } from '../../database/persistence/rdb/byte-sink.ts';
import { RdbWriter } from '../../database/persistence/rdb/rdb-writer.ts';
import { lackOfMemory } from '../../database/persistence/snapshot-jobs.ts';
import type { Server } from '../server.ts';
import { SnapshotBases } from './bases.ts';
import { rdbFormat } from './rdb-format.ts';

const restartDelayUs = 5_000_000;
const uncreated = 'the first rewrite has failed. Check the server logs';

export class ServerAof {
  readonly log: AppendOnlyLog;
  readonly bases: SnapshotBases;
  readonly rewrite: LogRewrite;
  /** If set, CONFIG SET cannot turn the AOF off, and gives this reason. */
  whyRequired: string | undefined;
  readonly #server: Server;
  readonly #switched: SwitchedLog;
  /** When to try again, after `restart` has failed. */
  #restartAtUs: number | undefined;
  /** True if the AOF was last turned on by `restart`, and not by CONFIG SET. */
  #isRestarted = false;
  #problem: string | undefined;
  /** When there was last no `#problem`. */
  #workedUs = 0;

  constructor(server: Server) {
    this.#server = server;
    this.bases = new SnapshotBases(server);
    const host = rewriteHostOf(server, this.bases, () => this.#guardWrites());
    this.log = new AppendOnlyLog(host);
    this.rewrite = new LogRewrite(host, this.log);
    this.#switched = { log: this.log, rewrite: this.rewrite, host };
    server.config.onApply(['appendfsync'], () => void this.#guardWrites());
  }

  /**
   * True if buffered writes are waiting for an fsync under `appendfsync always`. By waiting
   * briefly, the server can cover further writes with the same fsync (group commit).
   */
  get gathers(): boolean {
    const { stream, writer } = this.log;
    return writer.syncsAlways && stream.length > 0;
  }

  /** The size of the AOF buffer, or 0 while the AOF is off. */
  get bufferBytes(): number {
    return this.log.state === 'off' ? 0 : this.log.stream.bytes.length;
  }

  /** True if the files may lack changes because of a disk error. */
  get hasFailed(): boolean {
    const { state, writer } = this.log;
    if (state === 'off') return false;
    return (writer.problem ?? writer.unsynced) !== undefined || writer.isDoubtful || this.#isStuck;
  }

  /** See (2). A lack of memory ends when the writes do. */
  get #isStuck(): boolean {
    const { failure } = this.rewrite;
    return this.#isMissing && failure !== undefined && failure.message !== lackOfMemory;
  }

  get #isMissing(): boolean {
    const isDue = this.log.state === 'starting' || this.#restartAtUs !== undefined;
    return isDue && !this.#server.replication.isReplica;
  }

  tick(): void {
    const { monotonicUs, sessions } = this.#server.engine;
    if (this.#restartAtUs !== undefined && monotonicUs() >= this.#restartAtUs) this.restart();
    this.log.tick();
    this.rewrite.tick();
    this.#unlockIfUnused();
    this.#guardWrites();
    if (this.#problem === undefined) this.#workedUs = monotonicUs();
    else if (monotonicUs() - this.#workedUs > outageUsMax) {
      this.#server.fsyncPolicy.freeReaders(sessions.values());
    }
  }

  #unlockIfUnused(): void {
    if (this.log.state !== 'off' || this.rewrite.isRunning) return;
    if (this.#server.config.bool('appendonly')) return;
    this.log.release();
  }

  /** Applies CONFIG SET appendonly. Returns an error message on failure. */
  applyConfig(): string | undefined {
    const error = this.#server.config.bool('appendonly') ? this.#enable() : this.#disable();
    this.#guardWrites();
    return error;
  }

  #enable(): string | undefined {
    if (this.log.state !== 'off') return undefined;
    const refusal = this.log.lock.takeNow();
    if (refusal !== undefined) return `Unable to turn on AOF. ${refusal.message}.`;
    this.#isRestarted = false;
    const isInTransaction = this.#server.engine.running?.deniesBlocking === true;
    if (switchOn(this.#switched, isInTransaction) === undefined) return undefined;
    return 'Unable to turn on AOF. Check server logs.';
  }

  #disable(): string | undefined {
    if (this.whyRequired !== undefined) return this.whyRequired;
    const wasWritten = this.log.state !== 'off' && this.log.isOurs();
    this.#end();
    if (wasWritten) this.#server.dataFiles.aofDisabled();
    this.#unlockIfUnused();
    return undefined;
  }

  /** Stops the AOF and the backup's change log, because the data set is about to be replaced. */
  suspend(): void {
    this.#server.backups.interrupt('the data set was replaced');
    this.#end();
  }

  #end(): void {
    this.#restartAtUs = undefined;
    if (this.log.state === 'off') return;
    switchOff(this.#switched);
    this.#guardWrites();
  }

  /** Restarts the AOF, if enabled, after a new data set has been loaded or after a promotion. */
  restart(): void {
    const { config, engine } = this.#server;
    const isDue = config.bool('appendonly') && this.log.state === 'off';
    // The writes that have outrun the earlier attempts will wait from now on.
    if (this.log.state === 'starting') this.rewrite.failuresInARow = 0;
    this.#isRestarted ||= isDue;
    const hasFailed = isDue && switchOn(this.#switched, false) !== undefined;
    this.#restartAtUs = hasFailed ? engine.monotonicUs() + restartDelayUs : undefined;
    this.#guardWrites();
  }

  /**
   * Pauses or refuses write commands while the AOF cannot take them. A disabled AOF never causes a
   * refusal, even if its last write failed or an fsync failed after the AOF was turned off.
   */
  #guardWrites(): void {
    const { engine, fsyncPolicy, refusals } = this.#server;
    const { loss, state, writer } = this.log;
    const problem = loss ?? (state === 'off' ? undefined : writer.problem?.message);
    if (problem !== undefined && problem !== this.#problem) {
      fsyncPolicy.dropReplies(engine.sessions.values());
    }
    this.#problem = problem;
    const refusal = problem ?? (this.#isStuck ? uncreated : undefined);
    refusals.cannotAppend(refusal);
    const isPromised = this.#isRestarted || writer.syncsAlways;
    const pauses = this.#isMissing && isPromised && refusal === undefined;
    if (pauses === engine.pause.isActiveFor('aof', engine.keyspace.nowMs)) return;
    if (pauses) engine.beginPause('aof', 'write', Number.MAX_SAFE_INTEGER);
    else engine.unpause('aof');
  }
}

function rewriteHostOf(server: Server, bases: SnapshotBases, guardWrites: () => void): RewriteHost {
  const { config, engine, loading, platform } = server;
  const { clock, host } = platform;
  const { disk } = server.directory;
  const { feed } = server;
  return {
    bases,
    clock,
    config,
    disk,
    engine,
    feed,
    loading,
    locks: platform.locks,
    problemChanged: guardWrites,
    lost: guardWrites,
    manifestWritten: () => server.replication.ownFiles.aofWritten(),
    latency: engine.latency,
    monotonicUs: engine.monotonicUs,
    pid: host.pid,
    fileMark: host.fileMark,
    time: engine.keyspace,
    log: engine.log,
    event: (work) => server.event(work),
    exit: (code) => host.exit(code),
    feedChanged: () => server.feedChanged(),
    isSaving: () => bases.isBusy,
    mayWrite: () => server.event(() => {}),
    synced: () => server.event(() => server.replication.logSynced()),
    replicationOffset: () => server.replication.offset,
    stallBeforeWrite() {
      const { flushDelayUs } = engine.switches;
      if (flushDelayUs > 0) host.stall(flushDelayUs);
    },
    keepsOldLog: () => server.dataFiles.keepsAof && config.integer('previous-data-copies') > 0,
    replaced(old) {
      server.dataFiles.aofReplaced(old);
      guardWrites();
    },
    writeEmptyBase: (path) => writeEmptyBase(server, path),
  };
}

/** Writes the empty base file of a new AOF. */
function writeEmptyBase(server: Server, path: string): Failure | undefined {
  const file = server.directory.disk.openNow(path, 'write');
  if (file instanceof Failure) return file;
  let failed: Failure | undefined;
  const sink = {
    write(bytes: Uint8Array, start: number, end: number): void {
      failed ??= writeFully(file, bytes.subarray(start, end));
    },
  };
  if (server.config.bool('aof-use-rdb-preamble')) writeEmptyRdb(server, sink);
  failed ??= file.syncNow();
  file.closeNow();
  return failed;
}

function writeEmptyRdb(server: Server, sink: ByteSink): void {
  const writer = new RdbWriter(server.engine.keyspace.arena, sink, rdbFormat(server, 'base'));
  writer.begin([]);
  writer.step(1);
}
