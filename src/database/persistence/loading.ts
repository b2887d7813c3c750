/**
 * The loading state. While a data set is being read from files, most commands are refused and no
 * key expires. The loader works in short steps so that clients are served in between.
 */

import type { ExpiryMode } from '../../storage/keyspace/settings.ts';
import type { Engine } from '../engine/engine.ts';
import type { RdbReader } from './rdb/rdb-reader.ts';

type LoadingEngine = Pick<Engine, 'isLoading' | 'keyspace'>;

/**
 * The position of a `#CUT` annotation in an AOF file. At this point, one file of the backup's
 * change log (the writes between snapshots) ends and the next begins.
 */
export interface LogCut {
  readonly path: string;
  readonly mark: string;
  readonly atMs: number;
  /** File offsets of the start and end of the annotation. */
  readonly from: number;
  readonly to: number;
}

export class Loading {
  /** The most recent `LogCut` points in the loaded AOF. */
  cuts: LogCut[] = [];
  /** Unix seconds. */
  startedSeconds = 0;
  /** Total size of all files; 0 if unknown. */
  totalBytes = 0;
  loadedBytes = 0;
  /** The memory usage of the server that wrote the file, as recorded in the file. */
  memoryBytes = 0;
  /** True if the most recent RDB file was written by a server that is newer than Redis 8.8. */
  isFromNewerRedis = false;
  /** The replication position of the loaded data, as in the aux field `starling-position`. */
  position = '';
  /** Counters for the most recent RDB file. */
  keysLoaded = 0;
  keysExpired = 0;
  /** True while the commands of an AOF run. Unlike an RDB file, they leave no value half built. */
  isReplaying = false;
  /** Called when loading has ended. */
  ended: () => void = () => {};
  /** Loads a function library. Returns an error message on failure. */
  library: (code: string, replaces?: boolean) => string | undefined = () => undefined;
  /** Receives the value of the `slot-import` aux field. */
  slotImport: (text: string) => void = () => undefined;
  /** Called when the current data set is about to be replaced. */
  replaces: () => void = () => undefined;
  /** Receives an RDB aux field that only Starling writes. */
  memo: (name: string, text: string) => void = () => {};
  /** Returns true if an AOF file with a hole after the offset `at` may be truncated there. */
  holes: (name: string, at: number) => boolean = () => false;
  readonly #engine: LoadingEngine;
  #expiryMode: ExpiryMode = 'delete';

  constructor(engine: LoadingEngine) {
    this.#engine = engine;
  }

  get isRunning(): boolean {
    return this.#engine.isLoading;
  }

  /** The expiry mode to use when no loading is in progress. */
  set expiryMode(mode: ExpiryMode) {
    this.#expiryMode = mode;
    if (!this.isRunning) this.#engine.keyspace.settings.expiry = mode;
  }

  begin(totalBytes: number): void {
    this.isFromNewerRedis = false;
    const { keyspace } = this.#engine;
    this.replaces();
    this.#engine.isLoading = true;
    // Keys must not expire while loading. The file has an explicit DEL wherever a key expired.
    keyspace.settings.expiry = 'off';
    this.startedSeconds = Math.floor(keyspace.nowMs / 1000);
    this.totalBytes = totalBytes;
    keyspace.arena.hugePages.expect(totalBytes);
    this.loadedBytes = 0;
    this.memoryBytes = 0;
    this.keysLoaded = 0;
    this.keysExpired = 0;
    this.cuts = [];
    this.position = '';
  }

  progress({ keysExpired, keysLoaded, position }: RdbReader): void {
    this.loadedBytes = position;
    this.keysLoaded = keysLoaded;
    this.keysExpired = keysExpired;
  }

  end(): void {
    this.#engine.isLoading = false;
    this.#engine.keyspace.settings.expiry = this.#expiryMode;
    this.ended();
  }
}
