/**
 * Keeps a data set that is about to be replaced: the one in memory before a full sync, or a file
 * that may have other data. The copies are named and limited by `persistence/directory/`.
 *
 * A job writes the copy while the caller keeps the data unchanged. A copy never stops a replica: if
 * it cannot be written, the sync goes ahead with a warning. Older copies give way only to one that
 * will fit, so a full disk can take three passes over the data:
 *
 *   write until the disk is full ──▶ measure ──▶ delete older copies, and write again
 *
 * (1) One copy is written at a time.
 */

import { assert } from '../../common/base/assert.ts';
import { touchCommand } from '../../common/base/shell.ts';
import { type Done, Failure, failure } from '../../common/platform/failure.ts';
import { stalledDiskSeconds } from '../../database/persistence/aof/disk-probe.ts';
import { isEmpty, loadedFiles, type Manifest } from '../../database/persistence/aof/manifest.ts';
import { type RdbFilePlan, temporaryPath } from '../../database/persistence/rdb-file.ts';
import { rootsOf } from '../../database/persistence/snapshot-jobs.ts';
import type { CopyPass, Successor } from '../../topologies/replication/host.ts';
import type { Server } from '../server.ts';
import { rdbFormat } from './rdb-format.ts';
import { measureSnapshot, writeSnapshot, writeSnapshotNow } from './snapshot-files.ts';

/** Allows for the file system's blocks, and for aux fields that differ between passes. */
const slackBytes = 8192;
const stalled = new Failure(
  'ETIMEDOUT',
  `it has made no progress for ${stalledDiskSeconds} seconds`,
);

export class PreviousData {
  /** The path of the copy that the last call of `keep` wrote, if it wrote one. */
  latest: string | undefined;
  readonly #server: Server;
  /** The copy in progress. Its size is an estimate. */
  readonly #holder = { sizeBytes: 0, isUnique: true, release: (): void => this.#giveWay() };

  constructor(server: Server) {
    this.#server = server;
    server.directory.budget.addHolder(this.#holder);
  }

  /**
   * Saves a replica's data, if it has persistence, and then calls `done`. `successor` describes
   * what replaces the data. Returns a function that cancels both, or undefined if there is nothing
   * to save; `done` is then not called.
   */
  keep(successor: Successor, isDiskless: boolean, done: () => void): (() => void) | undefined {
    const server = this.#server;
    const { config, directory, platform, saving, snapshots } = server;
    this.latest = undefined;
    const persists = config.bool('appendonly') || config.savePoints().length > 0;
    if (!persists || !this.isNeeded) return undefined;
    let isWanted = true;
    let pass = this.firstPass(successor);
    const cancel = (): void => {
      isWanted = false;
      if (snapshots.running === 'previous') snapshots.cancel();
    };
    const ended: Done<undefined> = (failed) => {
      if (!isWanted) return;
      cancel();
      const what = this.#describe(successor);
      if (failed) directory.budget.reportLoss(`${what}. No copy can be kept: ${failed.message}`);
      done();
    };
    const passEnded: Done<CopyPass | undefined> = (result) => {
      if (typeof result === 'function') {
        pass = result;
        beginSoon();
      } else ended(result);
    };
    const begin = (): void => {
      if (!isWanted) return;
      if (snapshots.makeWay('previous')) pass(passEnded);
      else snapshots.whenIdle(beginSoon);
    };
    // Others that wait for the same job expect that none is running.
    const beginSoon = (): void => platform.clock.soon(() => server.event(begin));
    // The sync would cancel the save anyway.
    saving.cancel();
    beginSoon();
    // Any other sync needs the disk itself, so it would gain nothing from giving up the copy.
    if (isDiskless) this.#watch(() => isWanted, ended);
    return cancel;
  }

  /** Calls `failed` if the running job stalls. The file's size shows progress within a key. */
  #watch(isWanted: () => boolean, failed: Done<undefined>): void {
    const { directory, platform, snapshots } = this.#server;
    let sizeBytes = 0;
    let isMeasuring = false;
    let last = '';
    let idleSeconds = 0;
    const measured: Done<{ readonly sizeBytes: number }> = (stat) => {
      isMeasuring = false;
      if (!(stat instanceof Failure)) sizeBytes = stat.sizeBytes;
    };
    const check = (): void => {
      if (!isWanted()) return;
      if (!isMeasuring) platform.disk.stat(directory.temporaryPath('copy'), measured);
      isMeasuring = true;
      const progress = `${snapshots.keysSeen} ${sizeBytes}`;
      idleSeconds = progress === last ? idleSeconds + 1 : 0;
      last = progress;
      if (idleSeconds < stalledDiskSeconds) platform.clock.after(1000, check);
      else this.#server.event(() => failed(stalled));
    };
    platform.clock.after(1000, check);
  }

  /** A pass may begin only while no snapshot job is running. */
  firstPass(successor: Successor): CopyPass {
    const { directory } = this.#server;
    const path = directory.temporaryPath('copy');
    return (done) =>
      this.#write(successor, (failed, roomBytes) => {
        if (roomBytes === undefined || directory.budget.olderCopies(path).length === 0)
          done(failed);
        else done(this.#measuringPass(successor, roomBytes));
      });
  }

  #measuringPass(successor: Successor, roomBytes: number): CopyPass {
    return (done) =>
      measureSnapshot(this.#server, { purpose: 'previous', plan: this.#plan() }, (size) => {
        done(size instanceof Failure ? size : this.#lastPass(successor, size - roomBytes));
      });
  }

  #lastPass(successor: Successor, missingBytes: number): CopyPass {
    const { directory } = this.#server;
    const path = directory.temporaryPath('copy');
    return (done) => {
      const fits = directory.budget.displaceCopies(path, missingBytes + slackBytes);
      if (fits) this.#write(successor, done);
      else done(failure('ENOSPC'));
    };
  }

  /** If the disk becomes full, `roomBytes` is how much of the copy it has taken. */
  #write(
    successor: Successor,
    done: (failed: Failure | undefined, roomBytes?: number) => void,
  ): void {
    const server = this.#server;
    const holder = this.#holder;
    assert(holder.sizeBytes === 0, 'previous data: one copy is written at a time');
    const what = this.#describe(successor);
    const plan = this.#plan();
    const publish = (): Failure | undefined => this.#publish(plan, what, successor);
    let roomBytes: number | undefined;
    const makeRoom = (): boolean => {
      if (server.directory.budget.makeRoom(temporaryPath(plan), holder)) return true;
      const stat = server.platform.disk.statNow(temporaryPath(plan));
      if (!(stat instanceof Failure)) roomBytes = stat.sizeBytes;
      return false;
    };
    const unstarted = writeSnapshot(server, { purpose: 'previous', plan, makeRoom }, (failed) => {
      const hasGivenWay = holder.sizeBytes === 0;
      holder.sizeBytes = 0;
      if (hasGivenWay) done(failure('ENOSPC'));
      else done(failed ?? publish(), roomBytes);
    });
    if (unstarted === undefined) holder.sizeBytes = 1 + server.engine.keyspace.arena.usedBytes;
    // A Raft leader must keep sending heartbeats, so it cannot do without a thread.
    else if (server.raft !== undefined) done(unstarted);
    else done(writeSnapshotNow(server, plan, { isOptional: true }) ?? publish());
  }

  /** The job still has the file open, so only truncating it frees the space at once. */
  #giveWay(): void {
    const { directory, platform, snapshots } = this.#server;
    this.#holder.sizeBytes = 0;
    if (snapshots.running === 'previous') snapshots.cancel();
    const file = platform.disk.openNow(directory.temporaryPath('copy'), 'write');
    if (!(file instanceof Failure)) file.closeNow();
  }

  /** True if there is data to keep, and copies are enabled. */
  get isNeeded(): boolean {
    const hasData = this.#keys > 0 || this.#server.scripting.functions.codes.length > 0;
    return hasData && this.#copiesMax > 0;
  }

  get #keys(): number {
    return this.#server.engine.keyspace.databases.reduce((sum, { size }) => sum + size, 0);
  }

  #describe(successor: Successor): string {
    return `The data set (${this.#keys} keys) is replaced by ${successor.name}`;
  }

  #publish(plan: RdbFilePlan, what: string, { followsCrash }: Successor): Failure | undefined {
    const { directory } = this.#server;
    const copy = directory.newCopyPath();
    const failed = directory.keep(temporaryPath(plan), copy);
    if (failed === undefined) {
      if (followsCrash === true) this.#announceAfterCrash(copy, what);
      else this.#announce(copy, what);
      this.latest = copy;
    } else directory.disk.unlinkNow(temporaryPath(plan));
    return failed;
  }

  /** Renames `temporary` to `path`, and keeps the RDB file that is there. */
  replaceFile(temporary: string, path: string): Failure | undefined {
    const { directory } = this.#server;
    if (this.#copiesMax === 0) return directory.disk.renameNow(temporary, path);
    const copy = directory.replaceAndKeep(temporary, path);
    if (typeof copy !== 'string') return copy;
    this.#announce(copy, `${path}, which may have other data, is replaced`);
    return undefined;
  }

  /** Moves the files of a replaced AOF, which no manifest lists any more, to a new directory. */
  keepAof(manifest: Manifest): void {
    const { aof, directory, log } = this.#server;
    if (this.#copiesMax === 0 || isEmpty(manifest)) return;
    const copy = directory.keepAof(manifest);
    const names = loadedFiles(manifest).map(({ name }) => name);
    const { path } = aof.log.directory;
    const touch = touchCommand(directory.path, path, '/*');
    const outcome =
      copy instanceof Failure
        ? `Its files (${names.join(', ')}) are kept, but cannot be moved: ${copy.message}`
        : `It is kept in ${copy}. To bring it back, stop the server, replace ` +
          `${path} with that directory, run ${touch}, and start the server with appendonly yes.`;
    log.write('warning', `The AOF, which may have other data, is replaced. ${outcome}`);
  }

  get #copiesMax(): number {
    return this.#server.config.integer('previous-data-copies');
  }

  #plan(): RdbFilePlan {
    const { engine, platform } = this.#server;
    const temporary = this.#server.directory.temporaryName('copy');
    return {
      directory: platform.host.currentDirectory(),
      temporary,
      target: temporary,
      databases: rootsOf(engine.keyspace),
      format: rdbFormat(this.#server, 'file'),
      // One long fsync at the end would look like a stalled disk.
      syncsOften: true,
    };
  }

  /** The copy is normally outdated, so starting a primary from it would lose the newer writes. */
  #announceAfterCrash(copy: string, what: string): void {
    this.#server.log.write(
      'warning',
      `${what}. The two cannot be compared, because this server lost its replication position in ` +
        'a crash. After a failover, the new primary normally has the right data, and no action is ' +
        `needed. The replaced data is kept in ${copy}. To look for writes that the primary lacks, ` +
        'load that file in a separate server.',
    );
  }

  #announce(copy: string, what: string): void {
    const { config, directory, log } = this.#server;
    const name = config.text('dbfilename');
    const touch = touchCommand(directory.path, name);
    const aof = config.bool('appendonly') ? ` move ${config.text('appenddirname')} away,` : '';
    const steps =
      this.#server.raft === undefined
        ? `stop the server, copy that file to ${name}, run ${touch},${aof} and ` +
          'start the server as a primary'
        : 'start a standalone server from that file, and point the group at it with REPLICAOF';
    log.write('warning', `${what}. It is kept in ${copy}. To bring it back, ${steps}.`);
  }
}
