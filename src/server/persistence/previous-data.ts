/**
 * Keeps a data set that is about to be replaced by an unrelated or older one. The copies are named
 * and limited by `persistence/kept-copies.ts`.
 *
 * (1) The copy is on disk before the data is dropped. It is written on the main thread, because a
 *     background snapshot would hold the old and the new data set in memory together.
 * (2) Older copies are deleted only after the new one is complete.
 */
import { rdbCopies, rdbCopyPath, surplusCopies } from '../../persistence/kept-copies.ts';
import { pathIn, RdbFile } from '../../persistence/rdb-file.ts';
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
    const { config, engine, log, platform, scripting } = this.#server;
    const { disk, host } = platform;
    this.latest = undefined;
    const keys = engine.keyspace.databases.reduce((sum, { size }) => sum + size, 0);
    const persists = config.bool('appendonly') || config.savePoints().length > 0;
    const isEmpty = keys === 0 && scripting.functions.codes.length === 0;
    if (!persists || isEmpty || this.#copiesMax === 0) return undefined;
    const what = `The data set (${keys} keys) is replaced by ${successor}`;
    const temporary = `temp-previous-${host.fileMark}.rdb`;
    const path = pathIn(host.currentDirectory(), temporary);
    const probe = disk.openNow(path, 'write');
    if (!(probe instanceof Failure)) probe.closeNow();
    else if (isUnwritable(probe)) {
      log.write('warning', `${what}. No copy can be kept: ${probe.message}`);
      return undefined;
    }
    const error = this.#write(temporary, keepAlive);
    const copy = error === undefined ? this.#adopt(path, what) : new Failure('EIO', error);
    if (!(copy instanceof Failure)) {
      this.latest = copy;
      return undefined;
    }
    disk.unlinkNow(path);
    return (
      `no copy of the current data set (${keys} keys) can be kept: ${copy.message}. Free some ` +
      'disk space, or set previous-data-copies to 0 to discard the data'
    );
  }

  get #copiesMax(): number {
    return this.#server.config.integer('previous-data-copies');
  }

  #write(temporary: string, keepAlive: () => void): string | undefined {
    const { config, engine, platform } = this.#server;
    const { keyspace, monotonicUs } = engine;
    const file = new RdbFile(keyspace.arena, platform.disk, {
      directory: platform.host.currentDirectory(),
      temporary,
      target: temporary,
      databases: rootsOf(keyspace),
      format: rdbFormat(this.#server, 'file'),
      syncsOften: config.bool('rdb-save-incremental-fsync'),
      bulk: keyspace.auxiliary.bulk(),
    });
    for (let sentUs = monotonicUs(); !file.step(unitsAtOnce); ) {
      if (monotonicUs() - sentUs < keepAliveUs) continue;
      keepAlive();
      sentUs = monotonicUs();
    }
    return file.error;
  }

  /** Turns the RDB file at `path` into the newest copy, and returns the path of that copy. */
  #adopt(path: string, what: string): string | Failure {
    const { config, engine, log, platform } = this.#server;
    const { disk, host } = platform;
    const directory = host.currentDirectory();
    const name = config.text('dbfilename');
    const older = rdbCopies(disk, directory, name);
    const copy = rdbCopyPath(disk, pathIn(directory, name), engine.keyspace.nowMs);
    const stat = disk.statNow(path);
    if (stat instanceof Failure) return stat;
    const failed = disk.renameNow(path, copy) ?? disk.syncDirectoryNow(directory);
    if (failed !== undefined) {
      disk.renameNow(copy, path);
      return failed;
    }
    const aof = config.bool('appendonly') ? ` move ${config.text('appenddirname')} away,` : '';
    log.write(
      'warning',
      `${what}. It is kept in ${copy}. To bring it back, stop the server, copy that file to ` +
        `${name},${aof} and start the server as a primary.`,
    );
    const copies = [...older, { path: copy, sizeBytes: stat.sizeBytes }];
    for (const old of surplusCopies(copies, this.#copiesMax)) {
      log.write('notice', `Removing ${old.path} because of previous-data-copies`);
      disk.unlinkNow(old.path);
    }
    return copy;
  }
}
