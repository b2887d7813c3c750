/**
 * Receives the primary's RDB payload in one of two ways:
 *
 *   via a file  written to a temporary file, loaded when complete, and then renamed to the
 *               server's own RDB file; an empty replica loads it meanwhile (early-load.ts)
 *   directly    parsed as it arrives (direct-reception.ts)
 */

import type { File } from '../../../common/platform/disk.ts';
import { Failure } from '../../../common/platform/failure.ts';
import { publishNow, writeFully } from '../../../database/persistence/directory/publish.ts';
import { loadOptions } from '../../../database/persistence/load-options.ts';
import { RdbReader, type RdbReaderOptions } from '../../../database/persistence/rdb/rdb-reader.ts';
import { headerBytes } from '../../../database/persistence/rdb/types.ts';
import { RdbLoad } from '../../../database/persistence/rdb-load.ts';
import { ownPrefix } from '../../../database/persistence/rdb-notes.ts';
import { loadInSlices } from '../../../database/persistence/sliced-load.ts';
import type { ReplicationHost } from '../host.ts';
import type { Memo } from '../lost-writes/divergence-state.ts';
import { SyncFile } from '../sync-file.ts';
import { EarlyLoad } from './early-load.ts';

/** The interval between keepalives to the primary during loading. */
const keepAliveUs = 1_000_000;
/** The file is fsynced in the background after this many bytes, so that the last fsync is short. */
const unsyncedBytesMax = 8 * 1024 * 1024;
const failedLoad =
  'Failed trying to load the MASTER synchronization DB from disk, check server logs.';

/** The destination of an RDB payload. */
export interface Reception {
  /** The log message for an error that has stopped the reception. */
  readonly problem: string | undefined;
  /** The destination as named in the log. */
  readonly target: 'to disk' | 'to parser';
  /** True if `begins` drops the old data. Otherwise `finish` does. */
  readonly flushesFirst: boolean;
  /** Why the payload could not be used, or empty if no reason is known. */
  readonly reason: string;
  /**
   * The database that is selected at the start of the replication stream, which follows the
   * payload. It is -1 if the payload does not specify one.
   */
  readonly database: number;
  /** The RDB aux fields in the payload that are specific to Starling. */
  readonly memos: readonly Memo[];
  /** Called after the transfer header. `totalBytes` is 0 if the size is unknown. */
  begins(totalBytes: number): void;
  payload(bytes: Uint8Array, start: number, end: number): void;
  /** Called when the payload is complete. Installs it as the server's data set. */
  finish(talk: LoadListener): void;
  /** Aborts the reception. */
  drop(): void;
}

export interface LoadListener {
  /**
   * Called just before the old data is dropped, to invalidate its replication history. Returns an
   * error message if the data must be kept.
   */
  replaces(): string | undefined;
  /** Keeps the primary from timing out the link. */
  keepAlive(): void;
  /** Returns false if the sync has been cancelled. */
  isWanted(): boolean;
  /**
   * Reports the outcome. It is called right after loading ends and before any client runs, so no
   * client sees the new data with the old replication offset.
   */
  done(isLoaded: boolean): void;
}

/** Returns the options that load a payload, and note its aux fields in `found`. */
export function payloadOptions(
  server: ReplicationHost,
  found: { database: number; readonly memos: Memo[] },
  isLive = true,
): RdbReaderOptions {
  const options = loadOptions(server, isLive);
  const aux = (name: string, value: string): void => {
    if (name === 'repl-stream-db') found.database = Number.parseInt(value, 10);
    if (name.startsWith(ownPrefix)) found.memos.push([name, value]);
    else options.aux?.(name, value);
  };
  return { ...options, aux };
}

export class FileReception implements Reception {
  readonly target = 'to disk';
  readonly flushesFirst = false;
  reason = '';
  #failure: Failure | undefined;
  database = -1;
  readonly memos: Memo[] = [];
  readonly #server: ReplicationHost;
  readonly #file: File;
  readonly #path: string;
  #isOpen = true;
  /**
   * Checks the RDB header as soon as it arrives, so that the current data is not dropped for a
   * payload in an unsupported format.
   */
  readonly #head: RdbReader;
  #headBytes = 0;
  #early: EarlyLoad | undefined;
  #unsyncedBytes = 0;
  /** Set during a background fsync, to the work that waits for it. */
  #afterSync: (() => void) | undefined;

  private constructor(server: ReplicationHost, file: File, path: string) {
    this.#server = server;
    this.#file = file;
    this.#path = path;
    this.#head = new RdbReader({ ...loadOptions(server), notice() {}, warning() {} });
  }

  static begin(server: ReplicationHost): FileReception | Failure {
    const { disk } = server.directory;
    let seconds = Math.floor(server.engine.keyspace.nowMs / 1000);
    let path: string;
    // A load that was cancelled in this second may not have deleted its file yet.
    do path = server.directory.temporaryPath('sync', seconds++);
    while (!(disk.statNow(path) instanceof Failure));
    const file = disk.openNow(path, 'write');
    return file instanceof Failure ? file : new FileReception(server, file, path);
  }

  get problem(): string | undefined {
    if (this.#head.error !== undefined) return failedLoad;
    if (this.#failure === undefined) return undefined;
    return (
      'Write error or short write writing to the DB dump file needed for MASTER <-> REPLICA ' +
      `synchronization: ${this.#failure.message}`
    );
  }

  begins(): void {
    const { config, engine } = this.#server;
    const isEmpty = engine.keyspace.databases.every(({ size }) => size === 0);
    if (!isEmpty || config.integer('key-load-delay') !== 0) return;
    this.#early = new EarlyLoad(engine.keyspace, payloadOptions(this.#server, this));
  }

  payload(bytes: Uint8Array, start: number, end: number): void {
    if (this.#headBytes < headerBytes) this.#readHead(bytes, start, end);
    this.#failure ??= writeFully(this.#file, bytes.subarray(start, end));
    this.#unsyncedBytes += end - start;
    if (this.#unsyncedBytes >= unsyncedBytesMax && this.#afterSync === undefined) this.#sync();
    this.#early?.feed(bytes, start, end);
  }

  #sync(): void {
    this.#unsyncedBytes = 0;
    this.#afterSync = () => {};
    this.#file.datasync((failed) => {
      const work = this.#afterSync;
      this.#afterSync = undefined;
      // The system reports a failed write to only one fsync.
      this.#failure ??= failed;
      if (work !== undefined) this.#server.event(work);
    });
  }

  #readHead(bytes: Uint8Array, start: number, end: number): void {
    const count = Math.min(end - start, headerBytes - this.#headBytes);
    this.#headBytes += count;
    this.#head.feed(bytes, start, start + count);
    if (this.#head.step(headerBytes) === 'failed') this.#logError(this.#head.error?.lines ?? []);
  }

  finish(talk: LoadListener): void {
    if (this.#afterSync !== undefined) {
      this.#afterSync = () => this.finish(talk);
      return;
    }
    if (this.#headBytes < headerBytes) {
      this.#head.end();
      this.#logError(this.#head.error?.lines ?? []);
      this.drop();
      talk.done(false);
      return;
    }
    this.#server.saving.cancel();
    this.#failure ??= this.#file.syncNow();
    if (this.#failure === undefined) {
      const unsaved = talk.replaces();
      if (unsaved === undefined) {
        this.#close();
        this.#load(talk);
        return;
      }
      this.reason = unsaved;
    }
    this.#log('warning', this.problem ?? this.reason);
    this.drop();
    talk.done(false);
  }

  /**
   * Renames the received file to `dbfilename` if it was loaded, and deletes it otherwise. An
   * unloadable file would prevent a restart, whereas the old RDB file at least holds an earlier
   * state of the data.
   */
  #settle(isLoaded: boolean): void {
    const { disk, rdbPath } = this.#server.directory;
    if (!isLoaded) {
      disk.unlinkNow(this.#path);
      this.#logFailure();
      return;
    }
    const failed = publishNow(disk, this.#server.dataFiles.rdbMove(this.#path, rdbPath));
    if (failed?.step === 'rename') disk.unlinkNow(this.#path);
    if (failed !== undefined) {
      this.#log(
        'warning',
        'Failed trying to rename the temp DB into dump.rdb in MASTER <-> REPLICA ' +
          `synchronization: ${failed.message}`,
      );
    }
    new SyncFile(this.#server).received();
  }

  /** Flushes the current data and loads the file in short steps, serving clients in between. */
  #load(talk: LoadListener): void {
    const { aof, config, engine } = this.#server;
    aof.suspend();
    const isLazy = config.bool('replica-lazy-flush');
    engine.keyspace.emptyAll(isLazy);
    this.#server.scripting.functions.clear();
    if (this.#early?.isComplete === true) {
      this.#install(this.#early, talk);
      return;
    }
    this.#early?.discard();
    const load = RdbLoad.open(
      this.#server.platform.disk,
      this.#path,
      payloadOptions(this.#server, this),
    );
    if (load instanceof Failure) {
      this.#logError([`Can't open ${this.#path}: ${load.message}`]);
      this.#settle(false);
      talk.done(false);
      return;
    }
    this.#beginLoading(load.totalBytes);
    this.#loadSlices(load, talk);
  }

  #beginLoading(totalBytes: number): void {
    this.#server.loading.begin(totalBytes);
    this.#log('notice', 'MASTER <-> REPLICA sync: Loading DB in memory');
  }

  #install(early: EarlyLoad, talk: LoadListener): void {
    const { loading } = this.#server;
    this.#beginLoading(early.reader.position);
    loading.keysLoaded = early.reader.keysLoaded;
    const isLoaded = early.install();
    loading.end();
    if (isLoaded) {
      this.#settle(true);
      talk.done(true);
    } else {
      this.memos.length = 0;
      this.#load(talk);
    }
  }

  #loadSlices(load: RdbLoad, talk: LoadListener): void {
    const { monotonicUs } = this.#server.engine;
    let sentUs = monotonicUs();
    loadInSlices(this.#server, load, {
      continues: () => {
        if (talk.isWanted() && monotonicUs() - sentUs >= keepAliveUs) {
          talk.keepAlive();
          sentUs = monotonicUs();
        }
        return talk.isWanted();
      },
      done: (outcome) => {
        if (outcome === 'failed') this.#logError(load.errorLines);
        if (outcome !== 'done') this.#empty();
        this.#settle(outcome === 'done');
        talk.done(outcome === 'done');
      },
    });
  }

  #logError(lines: readonly string[]): void {
    this.reason = lines[0] ?? '';
    for (const line of lines) this.#log('warning', line);
  }

  #logFailure(): void {
    this.#log('warning', failedLoad);
  }

  /** Discards a partly loaded data set. */
  #empty(): void {
    const { keyspace } = this.#server.engine;
    keyspace.emptyAll(false);
    this.#server.scripting.functions.clear();
  }

  /** Aborts the transfer and removes the temporary file. */
  drop(): void {
    if (!this.#isOpen) return;
    this.#early?.discard();
    this.#close();
    this.#server.platform.disk.unlinkNow(this.#path);
  }

  #close(): void {
    this.#isOpen = false;
    if (this.#afterSync === undefined) this.#file.closeNow();
    else this.#afterSync = () => this.#file.closeNow();
  }

  #log(level: 'notice' | 'warning', line: string): void {
    this.#server.log.write(level, line);
  }
}
