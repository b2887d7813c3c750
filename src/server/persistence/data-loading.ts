/**
 * Loads the data set at start-up and for DEBUG RELOAD.
 *
 *   a valid file       the file is loaded
 *   no file            the data set is empty
 *   anything else      the process exits, because starting empty would hide a loss of data
 *
 * (1) At start-up, loading is split into short steps, called slices. Clients are served between
 *     slices, and commands that need data get a LOADING error.
 */

import { keyDelayUs } from '../../persistence/key-pace.ts';
import { loadOptions } from '../../persistence/load-options.ts';
import { pathIn } from '../../persistence/rdb-file.ts';
import { type ArrivingFile, RdbLoad } from '../../persistence/rdb-load.ts';
import { auxTaker } from '../../persistence/rdb-notes.ts';
import { Failure } from '../../platform/failure.ts';
import type { Server } from '../server.ts';
import { smallBytesMax } from './saving.ts';

/** The loader adds up the `key-load-delay` of each key and sleeps once the sum reaches this. */
const waitUsMin = 1000;
/** The polling interval for a file that is still being downloaded. */
const arrivalUs = 1000;

export interface RdbLoadOptions {
  /** True at start-up, when the server resumes from the replication ID and offset in the file. */
  readonly starts: boolean;
  /** True to overwrite existing keys. */
  readonly replaces: boolean;
  /** A file to load instead of `dbfilename`. A restore from a backup is still writing it. */
  readonly arriving?: ArrivingFile | undefined;
}

/** Opens the RDB file. Returns undefined if it does not exist. */
function openRdb(
  server: Server,
  { arriving, replaces, starts }: RdbLoadOptions,
): RdbLoad | Failure | undefined {
  const { config, engine, loading, log, platform } = server;
  const name = config.text('dbfilename');
  const { nowMs } = engine.keyspace;
  if (!replaces) server.replication.divergence.become([]);
  const takeAux = auxTaker(engine.log, loading, nowMs);
  const options = {
    ...loadOptions(engine),
    keyspace: engine.keyspace,
    nowMs,
    // A Raft member deletes a key only through the log.
    dropsExpired: config.replicaOf() === undefined && server.raft === undefined,
    checksSum: config.bool('rdbchecksum') && !engine.switches.skipsChecksums,
    sanitizes: config.enumeration('sanitize-dump-payload') === 'yes',
    replaces,
    library: (code: string) => loading.library(code, replaces),
    aux: (aux: string, value: string) => {
      server.replication.restart.origin.take(aux, value);
      takeAux(aux, value);
    },
    dropped: (database: number, key: Uint8Array, start: number, end: number) => {
      if (starts) server.replication.restart.expiredKeySkipped(database, key.slice(start, end));
    },
    notice: (line: string) => log.write('notice', line),
    warning: (line: string) => log.write('warning', line),
  };
  const { disk, host } = platform;
  const opened =
    arriving === undefined
      ? RdbLoad.open(disk, pathIn(host.currentDirectory(), name), options)
      : RdbLoad.openArriving(disk, arriving, options);
  if (!(opened instanceof Failure)) loading.begin(opened.totalBytes);
  else if (opened.code === 'ENOENT') return undefined;
  else {
    log.write(
      'warning',
      `Fatal error: can't open the RDB file ${name} for reading: ${opened.message}`,
    );
  }
  return opened;
}

/** Loads the RDB file synchronously. */
export function loadRdbNow(server: Server, options: RdbLoadOptions): 'ok' | 'missing' | 'failed' {
  const load = openRdb(server, options);
  if (load === undefined) return 'missing';
  if (load instanceof Failure) return 'failed';
  const outcome = load.step(Number.POSITIVE_INFINITY);
  finish(server, load);
  if (outcome === 'done') return 'ok';
  logLoadErrors(server, load);
  return 'failed';
}

/** Loads in slices, then calls `done`. */
export function loadRdb(
  server: Server,
  done: (outcome: 'ok' | 'missing' | 'failed') => void,
  arriving?: ArrivingFile,
): void {
  const load = openRdb(server, { replaces: false, starts: true, arriving });
  if (load === undefined) done('missing');
  else if (load instanceof Failure) done('failed');
  else new SlicedLoad(server, load, done).slice();
}

class SlicedLoad {
  readonly #server: Server;
  readonly #load: RdbLoad;
  readonly #done: (outcome: 'ok' | 'failed') => void;
  /** The `key-load-delay` accumulated since the last sleep. */
  #waitUs = 0;

  constructor(server: Server, load: RdbLoad, done: (outcome: 'ok' | 'failed') => void) {
    this.#server = server;
    this.#load = load;
    this.#done = done;
  }

  slice(): void {
    const { config } = this.#server;
    const { reader } = this.#load;
    const before = reader.keysLoaded;
    const outcome = this.#load.step(config.integer('loading-process-events-interval-bytes'));
    this.#progress();
    if (outcome === 'waiting') this.#waitUs += arrivalUs;
    else if (outcome !== 'more') {
      finish(this.#server, this.#load);
      if (outcome === 'failed') logLoadErrors(this.#server, this.#load);
      this.#done(outcome === 'done' ? 'ok' : 'failed');
      return;
    }
    const loaded = reader.keysLoaded - before;
    this.#waitUs += loaded * keyDelayUs(config.integer('key-load-delay'));
    this.#proceed();
  }

  #progress(): void {
    const { loading } = this.#server;
    const { reader } = this.#load;
    loading.loadedBytes = reader.position;
    loading.keysLoaded = reader.keysLoaded;
    loading.keysExpired = reader.keysExpired;
  }

  #proceed(): void {
    const { clock } = this.#server.platform;
    const next = (): void => this.#server.event(() => this.slice());
    if (this.#waitUs < waitUsMin) {
      clock.soon(next);
      return;
    }
    clock.after(Math.floor(this.#waitUs / 1000), next);
    this.#waitUs = 0;
  }
}

function finish({ loading }: Server, { reader }: RdbLoad): void {
  loading.keysLoaded = reader.keysLoaded;
  loading.keysExpired = reader.keysExpired;
  loading.end();
}

/** Logs the load errors. Exits the process if the file is truncated or corrupt. */
function logLoadErrors({ log, platform }: Server, load: RdbLoad): void {
  for (const line of load.errorLines) log.write('warning', line);
  const kind = load.reader.error?.kind;
  if (kind !== 'short' && kind !== 'corrupt') return;
  log.write('warning', 'Terminating server after rdb file reading failure.');
  platform.host.exit(1);
}

/**
 * Loads the data at start-up: from the file that `DataFiles` chooses. Calls
 * `ready` on success and exits the process on failure.
 */
export function loadDataSet(server: Server, ready: () => void, arriving?: ArrivingFile): void {
  const { log } = server.aof;
  if (!log.readManifest()) {
    server.platform.host.exit(1);
    return;
  }
  const loaded = (): void => {
    log.deleteHistory();
    server.dataFiles.loaded();
    ready();
  };
  if (server.dataFiles.choose() === 'aof') loadLog(server, loaded);
  else if (!server.config.bool('appendonly') || server.raft !== undefined) {
    loadSnapshot(server, loaded, arriving);
  } else loadSnapshot(server, () => createLog(server, loaded));
}

/** Writes the loaded data to a new AOF. Until that is complete, no write could be made durable. */
function createLog(server: Server, created: () => void): void {
  const { aof, engine, platform, snapshots } = server;
  const fail = (): void => {
    server.log.write('warning', "Can't create the AOF from the RDB file. Exiting.");
    platform.host.exit(1);
  };
  if (engine.keyspace.arena.usedBytes > smallBytesMax) aof.restart();
  if (aof.rewrite.isRunning) {
    // `loading.begin` would discard what was loaded.
    engine.isLoading = true;
    snapshots.whenIdle(() => (aof.log.state === 'on' ? created() : fail()));
    return;
  }
  const { manifest } = aof.log;
  aof.rewrite.runNow();
  if (aof.log.manifest !== manifest && aof.log.open()) created();
  else fail();
}

/** `path` is undefined if there was no file. */
function logSource({ engine, log }: Server, path: string | undefined): void {
  const keys = engine.keyspace.databases.reduce((sum, { size }) => sum + size, 0);
  log.write(
    'notice',
    path === undefined ? 'No data file was loaded' : `Loaded ${keys} keys from ${path}`,
  );
}

function loadLog(server: Server, loaded: () => void): void {
  const { log } = server.aof;
  const secondsPassed = stopwatch(server);
  log.load((found) => {
    if (found !== undefined && found.outcome !== 'none') {
      const line = `DB loaded from append only file: ${secondsPassed()} seconds`;
      server.log.write('notice', line, 'life');
    }
    const isEnabled = server.config.bool('appendonly');
    if (found === undefined || (isEnabled && !log.open())) {
      server.platform.host.exit(1);
      return;
    }
    logSource(server, found.outcome === 'none' ? undefined : server.dataFiles.aofPath);
    if (isEnabled) {
      server.replication.restart.aofLoaded(found.resumePoint);
      server.backups.recall();
    }
    loaded();
  });
}

function loadSnapshot(server: Server, loaded: () => void, arriving?: ArrivingFile): void {
  const { log, platform } = server;
  const secondsPassed = stopwatch(server);
  loadRdb(
    server,
    (outcome) => {
      if (outcome === 'failed') {
        log.write('warning', 'Fatal error loading the DB, check server logs. Exiting.');
        platform.host.exit(1);
        return;
      }
      if (outcome === 'ok') {
        server.replication.restart.rdbLoaded();
        log.write('notice', `DB loaded from disk: ${secondsPassed()} seconds`, 'life');
      }
      logSource(
        server,
        outcome === 'ok' ? (arriving?.path ?? server.dataFiles.rdbPath) : undefined,
      );
      loaded();
    },
    arriving,
  );
}

function stopwatch({ engine }: Server): () => string {
  const startUs = engine.monotonicUs();
  return () => ((engine.monotonicUs() - startUs) / 1e6).toFixed(3);
}
