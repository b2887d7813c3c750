/**
 * Keeps a data set that is about to be replaced: the one in memory before a full sync, or a file
 * that the server has not loaded. The copies are named and limited by `persistence/directory/`.
 *
 * (1) The copy is on disk before the data is dropped. A replica writes it on the main thread.
 *     A Raft leader must keep sending heartbeats, so it waits for a background job.
 * (2) Older copies are deleted only after the new one is complete.
 */
import { isEmpty, loadedFiles, type Manifest } from '../../persistence/aof/manifest.ts';
import { pathIn, RdbFile, type RdbFilePlan } from '../../persistence/rdb-file.ts';
import { saveJob, threadPlan } from '../../persistence/save-job.ts';
import { rootsOf } from '../../persistence/snapshot-jobs.ts';
import { Failure } from '../../platform/failure.ts';
import { isUnwritable } from '../../replication/lost-writes/unsaved-files.ts';
import type { Server } from '../server.ts';
import { rdbFormat } from './rdb-format.ts';

const unitsAtOnce = 1000;
const keepAliveUs = 1_000_000;

export class PreviousData {
  /** The path of the copy that the last call of `keep` wrote, if it wrote one. */
  latest: string | undefined;
  readonly #server: Server;

  constructor(server: Server) {
    this.#server = server;
  }

  /**
   * Saves the data in memory, if the server has persistence. `successor` describes what replaces
   * the data. Returns an error message if the data must not be dropped.
   */
  keep(successor: string, keepAlive: () => void = () => {}): string | undefined {
    const { config, log, platform } = this.#server;
    this.latest = undefined;
    const persists = config.bool('appendonly') || config.savePoints().length > 0;
    if (!persists || !this.isNeeded) return undefined;
    const what = this.#describe(successor);
    const plan = this.#plan();
    const probe = platform.disk.openNow(pathIn(plan.directory, plan.temporary), 'write');
    if (!(probe instanceof Failure)) probe.closeNow();
    else if (isUnwritable(probe)) {
      log.write('warning', `${what}. No copy can be kept: ${probe.message}`);
      return undefined;
    }
    return this.#install(plan, what, this.#write(plan, keepAlive));
  }

  /** Like `keep`, for a Raft leader. No other snapshot job may be running. */
  keepInBackground(successor: string, done: (error: string | undefined) => void): void {
    const what = this.#describe(successor);
    const plan = this.#plan();
    const written = (error: string | undefined): void => done(this.#install(plan, what, error));
    const unstarted = this.#server.snapshots.run('previous', {
      kind: saveJob,
      data: ({ freezeAuxiliary, keyDelay, memory, progress }) => {
        return { auxiliary: freezeAuxiliary(), keyDelay, memory, progress, plan: threadPlan(plan) };
      },
      done: (outcome) => {
        if (outcome.is === 'done') written(outcome.reports.find((one) => typeof one === 'string'));
        else written(outcome.is === 'failed' ? outcome.why : 'the save was cancelled');
      },
    });
    if (unstarted !== undefined) written(unstarted.message);
  }

  /** True if there is data to keep, and copies are enabled. */
  get isNeeded(): boolean {
    const hasData = this.#keys > 0 || this.#server.scripting.functions.codes.length > 0;
    return hasData && this.#copiesMax > 0;
  }

  get #keys(): number {
    return this.#server.engine.keyspace.databases.reduce((sum, { size }) => sum + size, 0);
  }

  #describe(successor: string): string {
    return `The data set (${this.#keys} keys) is replaced by ${successor}`;
  }

  /** Gives the temporary file its final name, or removes it and returns an error message. */
  #install(
    { directory, temporary }: RdbFilePlan,
    what: string,
    writeError: string | undefined,
  ): string | undefined {
    const { disk } = this.#server.platform;
    const path = pathIn(directory, temporary);
    const copy = this.#server.directory.newCopyPath();
    const error = writeError ?? this.#server.directory.keep(path, copy)?.message;
    if (error === undefined) {
      this.#announce(copy, what);
      this.latest = copy;
      return undefined;
    }
    disk.unlinkNow(path);
    disk.unlinkNow(copy);
    return (
      `no copy of the current data set (${this.#keys} keys) can be kept: ${error}. Free some ` +
      'disk space, or set previous-data-copies to 0 to discard the data'
    );
  }

  /** Renames `temporary` to `path`, and keeps the RDB file that is there. */
  replaceFile(temporary: string, path: string): Failure | undefined {
    const { directory } = this.#server;
    if (this.#copiesMax === 0) return directory.disk.renameNow(temporary, path);
    const copy = directory.replaceAndKeep(temporary, path);
    if (typeof copy !== 'string') return copy;
    this.#announce(copy, `${path}, which this server has not loaded, is replaced`);
    return undefined;
  }

  /** Moves the files of a replaced AOF, which no manifest lists any more, to a new directory. */
  keepAof(manifest: Manifest): void {
    const { aof, directory, log } = this.#server;
    if (this.#copiesMax === 0 || isEmpty(manifest)) return;
    const copy = directory.keepAof(manifest);
    const names = loadedFiles(manifest).map(({ name }) => name);
    const outcome =
      copy instanceof Failure
        ? `Its files (${names.join(', ')}) are kept, but cannot be moved: ${copy.message}`
        : `It is kept in ${copy}. To bring it back, stop the server, replace ` +
          `${aof.log.directory.path} with that directory, and start the server with appendonly yes.`;
    log.write('warning', `The AOF, which this server has not loaded, is replaced. ${outcome}`);
  }

  get #copiesMax(): number {
    return this.#server.config.integer('previous-data-copies');
  }

  #plan(): RdbFilePlan {
    const { config, engine, platform } = this.#server;
    const temporary = this.#server.directory.temporaryName('copy');
    return {
      directory: platform.host.currentDirectory(),
      temporary,
      target: temporary,
      databases: rootsOf(engine.keyspace),
      format: rdbFormat(this.#server, 'file'),
      syncsOften: config.bool('rdb-save-incremental-fsync'),
    };
  }

  #write(plan: RdbFilePlan, keepAlive: () => void): string | undefined {
    const { engine, platform } = this.#server;
    const { keyspace, monotonicUs } = engine;
    const bulk = keyspace.auxiliary.bulk();
    const file = new RdbFile(keyspace.arena, platform.disk, { ...plan, bulk });
    for (let sentUs = monotonicUs(); !file.step(unitsAtOnce); ) {
      if (monotonicUs() - sentUs < keepAliveUs) continue;
      keepAlive();
      sentUs = monotonicUs();
    }
    return file.error;
  }

  #announce(copy: string, what: string): void {
    const { config, log } = this.#server;
    const aof = config.bool('appendonly') ? ` move ${config.text('appenddirname')} away,` : '';
    const steps =
      this.#server.raft === undefined
        ? `stop the server, copy that file to ${config.text('dbfilename')},${aof} and start the ` +
          'server as a primary'
        : 'start a standalone server from that file, and point the group at it with REPLICAOF';
    log.write('warning', `${what}. It is kept in ${copy}. To bring it back, ${steps}.`);
  }
}
