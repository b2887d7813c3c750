/**
 * Loads the data set at start-up and for DEBUG RELOAD.
 *
 *   a valid file       the file is loaded
 *   no file            the data set is empty
 *   anything else      a failure, because starting empty would hide a loss of data
 *
 * (1) At start-up, loading is split into short steps, called slices. Clients are served between
 *     slices, and commands that need data get a LOADING error.
 */

import { assert } from '../../common/base/assert.ts';
import { type Done, Failure, failure } from '../../common/platform/failure.ts';
import type { Shortcut } from '../../database/persistence/aof/loader.ts';
import { loadOptions } from '../../database/persistence/load-options.ts';
import type { RdbReaderOptions } from '../../database/persistence/rdb/rdb-reader.ts';
import { type ArrivingFile, RdbLoad } from '../../database/persistence/rdb-load.ts';
import { loadInSlices } from '../../database/persistence/sliced-load.ts';
import type { Server } from '../server.ts';
import { always, fatal, runSteps } from '../steps.ts';
import { loadImage } from './image-loading.ts';
import { smallBytesMax } from './saving.ts';

const unloadable = 'Fatal error loading the DB, check server logs. Exiting.';

export interface RdbLoadOptions {
  /** True at start-up, when the server resumes from the replication ID and offset in the file. */
  readonly starts: boolean;
  /** True to overwrite existing keys. */
  readonly replaces: boolean;
  /** A file to load instead of `dbfilename`. A restore from a backup is still writing it. */
  readonly arriving?: ArrivingFile | undefined;
}

function rdbOptions(server: Server, { replaces, starts }: RdbLoadOptions): RdbReaderOptions {
  const { config, loading } = server;
  const common = loadOptions(server);
  return {
    ...common,
    // A Raft member deletes a key only through the log.
    dropsExpired: config.replicaOf() === undefined && server.raft === undefined,
    replaces,
    library: (code: string) => loading.library(code, replaces),
    aux: (aux: string, value: string) => {
      server.replication.savedPosition.origin.take(aux, value);
      common.aux?.(aux, value);
    },
    dropped: (database: number, key: Uint8Array, start: number, end: number) => {
      if (starts)
        server.replication.savedPosition.expiredKeySkipped(database, key.slice(start, end));
    },
  };
}

/** Opens the RDB file. Returns undefined if it does not exist. */
function openRdb(server: Server, how: RdbLoadOptions): RdbLoad | Failure | undefined {
  const { config, directory, loading, log } = server;
  const { arriving } = how;
  const name = config.text('dbfilename');
  if (!how.replaces) server.replication.divergence.become([]);
  const options = rdbOptions(server, how);
  const { disk, rdbPath } = directory;
  const opened =
    arriving === undefined
      ? RdbLoad.open(disk, rdbPath, options)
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
export function loadRdbNow(server: Server, options: RdbLoadOptions): Failure | undefined {
  const load = openRdb(server, options) ?? failure('ENOENT');
  if (load instanceof Failure) return load;
  const outcome = load.step(Number.POSITIVE_INFINITY);
  // As in Redis, the keys that were read stay, so indexes must cover them.
  if (outcome !== 'done') server.engine.keyspace.observers.loaded();
  server.loading.progress(load.reader);
  server.loading.end();
  return outcome === 'done' ? undefined : failureOf(server, load);
}

/** Logs why the load has failed. */
function failureOf({ log }: Server, load: RdbLoad): Failure {
  for (const line of load.errorLines) log.write('warning', line);
  const kind = load.reader.error?.kind;
  const isDamaged = kind === 'short' || kind === 'corrupt';
  return fatal(isDamaged ? 'Terminating server after rdb file reading failure.' : unloadable);
}

/** Loads the file that `DataFiles` chooses at start-up, and opens the AOF if it is enabled. */
export function loadOwnFiles(server: Server, done: Done<undefined>, arriving?: ArrivingFile): void {
  const { aof, config, dataFiles, raft } = server;
  const unread = aof.log.readManifest();
  if (unread !== undefined) {
    done(unread);
    return;
  }
  const loads = dataFiles.choose();
  if (loads instanceof Failure) {
    done(loads);
    return;
  }
  const isAof = loads === 'aof';
  const lacksAof = !isAof && config.bool('appendonly') && raft === undefined;
  runSteps(
    [
      (next) => (isAof ? loadLog(server, next) : loadSnapshot(server, next, arriving)),
      always(() => dataFiles.loaded()),
      always(() => server.backups.loaded()),
      (next) => (lacksAof ? createLog(server, next) : next(undefined)),
      always(() => aof.log.deleteHistoryNow()),
      always(() => (raft === undefined ? server.images.start() : server.images.release())),
      () => done(undefined),
    ],
    done,
  );
}

/** Writes the loaded data to a new AOF. Until that is complete, no write could be made durable. */
function createLog(server: Server, done: Done<undefined>): void {
  const { aof, engine, snapshots } = server;
  const uncreated = fatal(
    "Can't create the AOF from the RDB file. Fix the error above, or set appendonly no. Exiting.",
  );
  if (engine.keyspace.arena.usedBytes > smallBytesMax) aof.restart();
  if (aof.rewrite.isRunning) {
    // `loading.begin` would discard what was loaded.
    engine.isLoading = true;
    snapshots.whenIdle(() => done(aof.log.state === 'on' ? undefined : uncreated));
    return;
  }
  done(aof.rewrite.runNow() === undefined ? aof.log.open() : uncreated);
}

/** `path` is undefined if there was no file. */
function logSource({ engine, log }: Server, path: string | undefined): void {
  const keys = engine.keyspace.databases.reduce((sum, { size }) => sum + size, 0);
  log.write(
    'notice',
    path === undefined ? 'No data file was loaded' : `Loaded ${keys} keys from ${path}`,
  );
}

function loadLog(server: Server, done: Done<undefined>): void {
  const { log } = server.aof;
  const secondsPassed = stopwatch(server);
  const shortcut: Shortcut = (loaded) =>
    loadImage(server, { kind: 'aof', options: loadOptions(server) }, (anchor) =>
      loaded(anchor?.mark),
    );
  log.load((found) => {
    if (found instanceof Failure) {
      done(found);
      return;
    }
    if (found.outcome !== 'none') {
      const line = `DB loaded from append only file: ${secondsPassed()} seconds`;
      server.log.write('notice', line, 'life');
    }
    const isEnabled = server.config.bool('appendonly');
    const unopened = isEnabled ? log.open() : undefined;
    if (unopened !== undefined) {
      done(unopened);
      return;
    }
    logSource(server, found.outcome === 'none' ? undefined : server.dataFiles.aofPath);
    if (isEnabled) {
      server.replication.savedPosition.aofLoaded(found.resumePoint);
      server.backups.recall();
    }
    done(undefined);
  }, shortcut);
}

function loadSnapshot(server: Server, done: Done<undefined>, arriving?: ArrivingFile): void {
  const secondsPassed = stopwatch(server);
  const how = { replaces: false, starts: true, arriving };
  const load = openRdb(server, how);
  if (load === undefined) logSource(server, undefined);
  if (load === undefined || load instanceof Failure) {
    done(load && fatal(unloadable));
    return;
  }
  assert(server.engine.isLoading, 'loading: clients see no data between slices');
  const loaded = (): void => {
    server.replication.savedPosition.rdbLoaded();
    server.log.write('notice', `DB loaded from disk: ${secondsPassed()} seconds`, 'life');
    logSource(server, arriving?.path ?? server.directory.rdbPath);
    done(undefined);
  };
  const parse = (): void =>
    loadInSlices(server, load, {
      done: (outcome) => (outcome === 'done' ? loaded() : done(failureOf(server, load))),
    });
  if (arriving !== undefined) {
    parse();
    return;
  }
  loadImage(server, { kind: 'rdb', options: rdbOptions(server, how) }, (anchor) => {
    if (anchor === undefined) {
      parse();
      return;
    }
    load.abandon();
    server.loading.end();
    loaded();
  });
}

function stopwatch({ engine }: Server): () => string {
  const startUs = engine.monotonicUs();
  return () => ((engine.monotonicUs() - startUs) / 1e6).toFixed(3);
}
