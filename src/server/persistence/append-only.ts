/**
 * Connects the append-only file (AOF) and AOF rewriting to the server. Turns the AOF on and off.
 */

import { Failure } from '../../common/platform/failure.ts';
import { AppendOnlyLog } from '../../database/persistence/aof/log.ts';
import { LogRewrite, type RewriteHost } from '../../database/persistence/aof/rewrite.ts';
import { type SwitchedLog, switchOff, switchOn } from '../../database/persistence/aof/switch.ts';
import { writeFully } from '../../database/persistence/directory/publish.ts';
import type { ByteSink } from '../../database/persistence/rdb/byte-sink.ts';
import { RdbWriter } from '../../database/persistence/rdb/rdb-writer.ts';
import type { Server } from '../server.ts';
import { SnapshotBases } from './bases.ts';
import { rdbFormat } from './rdb-format.ts';

const restartDelayUs = 5_000_000;

export class ServerAof {
  readonly log: AppendOnlyLog;
  readonly rewrite: LogRewrite;
  /** If set, CONFIG SET cannot turn the AOF off, and gives this reason. */
  whyRequired: string | undefined;
  readonly #server: Server;
  readonly #switched: SwitchedLog;
  /** When to try again, after `restart` has failed. */
  #restartAtUs: number | undefined;

  constructor(server: Server) {
    this.#server = server;
    const host = rewriteHostOf(server, () => this.#problemChanged());
    this.log = new AppendOnlyLog(host);
    this.rewrite = new LogRewrite(host, this.log);
    this.#switched = { log: this.log, rewrite: this.rewrite, host };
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

  /**
   * Makes every acknowledged write survive the end of the process. By default, as in Redis, a reply
   * is also sent if the write to the AOF was postponed or has failed.
   */
  acknowledgeOnlyWritten(): void {
    this.log.writer.isStrict = true;
    this.#server.fsyncPolicy.holdAlways();
  }

  tick(): void {
    const { monotonicUs } = this.#server.engine;
    if (this.#restartAtUs !== undefined && monotonicUs() >= this.#restartAtUs) this.restart();
    this.log.tick();
    this.rewrite.tick();
    this.#unlockIfUnused();
  }

  #unlockIfUnused(): void {
    if (this.log.state !== 'off' || this.rewrite.isRunning) return;
    if (this.#server.config.bool('appendonly')) return;
    const wasLost = this.log.loss !== undefined;
    this.log.release();
    if (wasLost) this.#problemChanged();
  }

  /** Applies CONFIG SET appendonly. Returns an error message on failure. */
  applyConfig(): string | undefined {
    const { config, engine } = this.#server;
    const isWanted = config.bool('appendonly');
    if (!isWanted && this.whyRequired !== undefined) return this.whyRequired;
    const { state } = this.log;
    if (!isWanted && state !== 'off' && this.log.isOurs()) this.#server.dataFiles.forgetSwitch();
    if (!isWanted) this.#end();
    this.#unlockIfUnused();
    if (!isWanted || state !== 'off') return undefined;
    const refusal = this.log.lock.takeNow();
    if (refusal !== undefined) return `Unable to turn on AOF. ${refusal.message}.`;
    const isInTransaction = engine.running?.deniesBlocking === true;
    if (switchOn(this.#switched, isInTransaction) === undefined) return undefined;
    return 'Unable to turn on AOF. Check server logs.';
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
    this.#problemChanged();
  }

  /** Restarts the AOF, if enabled, after the new data set has been loaded. */
  restart(): void {
    const { config, engine } = this.#server;
    const isDue = config.bool('appendonly') && this.log.state === 'off';
    const hasFailed = isDue && switchOn(this.#switched, false) !== undefined;
    this.#restartAtUs = hasFailed ? engine.monotonicUs() + restartDelayUs : undefined;
  }

  /**
   * Refuses write commands while the AOF has an error. A disabled AOF never causes a refusal, even
   * if its last write failed or an fsync failed after the AOF was turned off.
   */
  #problemChanged(): void {
    const { loss, state, writer } = this.log;
    const problem = state === 'off' ? undefined : writer.problem?.message;
    const isFirst = this.#server.engine.writeRefusal === undefined && problem !== undefined;
    if (writer.isStrict && isFirst && this.log.stream.length > 0) dropReplies(this.#server);
    this.#server.refusals.cannotAppend(loss ?? problem);
  }
}

function rewriteHostOf(server: Server, problemChanged: () => void): RewriteHost {
  const { config, engine, loading, platform } = server;
  const { clock, host } = platform;
  const { disk } = server.directory;
  const { feed } = server;
  const bases = new SnapshotBases(server);
  return {
    bases,
    clock,
    config,
    disk,
    engine,
    feed,
    loading,
    locks: platform.locks,
    problemChanged,
    lost(hadChanges) {
      problemChanged();
      if (hadChanges) dropReplies(server);
    },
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
    replaced: (old) => server.dataFiles.aofReplaced(old),
    writeEmptyBase: (path) => writeEmptyBase(server, path),
  };
}

/** Disconnects the clients whose pending replies might acknowledge an unwritten change. */
function dropReplies({ engine }: Server): void {
  for (const { carrier, heldOutput, reply } of [...engine.sessions.values()]) {
    if (reply.length + (heldOutput?.length ?? 0) > 0) carrier.close('now');
  }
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
