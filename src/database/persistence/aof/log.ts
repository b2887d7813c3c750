/**
 * The append-only file (AOF): the commands that changed the data set, stored in the files that a
 * manifest lists. A base file holds the data set as of the last rewrite, and incremental files hold
 * the later changes.
 *
 *   off ──▶ starting (its first base is being written) ──▶ on ──▶ off
 *
 * (1) While the AOF is on, each new change is either buffered in `stream` or written to the last
 *     incremental file.
 * (2) A file is written to only after the manifest that lists it is on disk. The exception is the
 *     incremental file in the `starting` state. It has a temporary name, and is renamed and added
 *     to the manifest when the first base is complete.
 * (3) Once the lock or a file has been taken from the server, nothing more is written to the
 *     directory. This lasts until `release`.
 * (4) One update of the manifest runs at a time. While the AOF is on, its fsyncs run in the
 *     background, and `manifest` changes when they have finished. Work that cannot wait, such as a
 *     shutdown, calls `settle`.
 */

import { assert } from '../../../common/base/assert.ts';
import { Crc64 } from '../../../common/base/crc64.ts';
import { alreadyLogged, type Done, explained, Failure } from '../../../common/platform/failure.ts';
import { answerAgeUsMax, type Locks } from '../../../common/platform/locks.ts';
import type { ChangeFeed } from '../../engine/feed.ts';
import { FeedStream } from '../../engine/feed.ts';
import type { Publication, PublishFailure } from '../directory/publish.ts';
import type { LogCut } from '../loading.ts';
import { AofDirectory } from './directory.ts';
import { probeDisk } from './disk-probe.ts';
import { checksumBase } from './file-checksum.ts';
import { type LoaderHost, lengthUnknown } from './file-loader.ts';
import { FileWatch } from './file-watch.ts';
import { type Loaded, LogLoader, type Shortcut } from './loader.ts';
import { AofLock } from './lock.ts';
import { type LogMark, verifyMark } from './log-mark.ts';
import {
  emptyManifest,
  isEmpty,
  lastIncrement,
  type Manifest,
  temporaryIncrementName,
  withNewBase,
  withNewIncrement,
  withOldLogAsBase,
  withoutHistory,
} from './manifest.ts';
import { cutsMax } from './replay.ts';
import { type ResumePoint, ResumePointWriter } from './resume-point.ts';
import { LogWriter, type WriterHost } from './writer.ts';

export interface AofHost extends LoaderHost, WriterHost {
  /**
   * The change feed, which passes every write command to consumers such as the AOF and replicas.
   */
  readonly feed: ChangeFeed;
  readonly locks: Locks;
  /** Makes the names of temporary files unique among running servers. */
  readonly fileMark: string;
  /** Called when the AOF subscribes to or unsubscribes from the change feed. */
  feedChanged(): void;
  /** Called when `loss` is set, just before the unwritten changes are dropped. */
  lost(): void;
  /** Called when the server has replaced the manifest. */
  manifestWritten(): void;
  /** Writes a base file for an empty data set. */
  writeEmptyBase(path: string): Failure | undefined;
}

const tailBytesMax = 16 * 1024 * 1024;
/** Interval between disk probes after a failed fsync. */
const probeEveryUs = 1_000_000;

/**
 * The age limit of a check of the lock where a reply promises that its write is in the files. No
 * server can take them over in less time than this.
 */
export const lockCheckUs = 200;

type Updated = (failed: PublishFailure | undefined) => void;

export type LogState = 'off' | 'starting' | 'on';

export class AppendOnlyLog {
  state: LogState = 'off';
  manifest: Manifest = emptyManifest;
  /**
   * The total size of all files just after the last rewrite. Before the first rewrite, it is the
   * size of the base that was loaded.
   */
  baseBytes = 0;
  /** What has happened to the lock or the files; see (3). */
  loss: string | undefined;
  readonly directory: AofDirectory;
  readonly lock: AofLock;
  readonly stream: FeedStream;
  readonly writer: LogWriter;
  readonly #host: AofHost;
  readonly #resumePoints: ResumePointWriter;
  /** Changes whenever a checksum of the base that is being computed becomes obsolete. */
  #generation = 0;
  /** The latest `#CUT` annotations in the current file, which a mark has to list. */
  #cuts: Omit<LogCut, 'path'>[] = [];
  #isFed = false;
  #isProbing = false;
  #probedUs = 0;
  #watch: FileWatch | undefined;
  #update: { readonly publication: Publication; readonly ended: Updated } | undefined;

  constructor(host: AofHost) {
    const { config, disk, engine, log } = host;
    this.#host = host;
    this.directory = new AofDirectory(config, disk, log);
    this.lock = new AofLock(host);
    this.stream = new FeedStream(engine.keyspace);
    this.stream.annotatesOffset = true;
    this.writer = new LogWriter(host, this.stream);
    this.writer.isOurs = (isPromised) =>
      this.#survives(this.lock.loss(isPromised ? lockCheckUs : answerAgeUsMax));
    this.writer.hurry = () => this.settle();
    this.#resumePoints = new ResumePointWriter(this.stream);
    this.writer.written = (count) => this.#resumePoints.sum(count);
    config.watch(['aof-timestamp-enabled', 'backup-to', 'backup-changes-every'], () => {
      const isBackedUp =
        config.text('backup-to') !== '' && config.integer('backup-changes-every') > 0;
      this.stream.isStamped = config.bool('aof-timestamp-enabled') || isBackedUp;
    });
  }

  /** Returns true if the AOF is synced up to `at`, a byte position counted across all files. */
  hasSynced(at: number): boolean {
    return this.state === 'on' && this.writer.syncedAt >= at;
  }

  /** The replication offset that is synced to disk, or -1 if the AOF is not on. */
  get syncedOffset(): number {
    return this.state === 'on' && this.loss === undefined ? this.writer.syncedOffset : -1;
  }

  // Start-up. A failure's message is the line to log.

  readManifest(): Failure | undefined {
    const manifest = this.directory.read();
    if (manifest instanceof Failure) return manifest;
    this.manifest = manifest;
    return undefined;
  }

  /** Loads the files in the manifest. */
  load(done: Done<Loaded>, shortcut?: Shortcut): void {
    const { directory } = this;
    if (!isEmpty(this.manifest)) this.lock.excludeEarlierHolder();
    const isUpgrade = this.#isUpgrade();
    const manifest = isUpgrade ? withOldLogAsBase(this.manifest, directory.logName) : this.manifest;
    const loader = new LogLoader(
      this.#host,
      isUpgrade ? '.' : directory.path,
      manifest,
      (loaded) => {
        this.writer.logBytes = loaded.totalBytes;
        this.baseBytes = loaded.baseBytes;
        this.#resumePoints.useFile(loaded.incrementCrc);
        const last = directory.pathOf(lastIncrement(manifest)?.name ?? '');
        this.#cuts = this.#host.loading.cuts.filter(({ path }) => path === last);
        if (loaded.outcome === 'failed') done(alreadyLogged);
        else done((isUpgrade ? this.#upgrade(manifest) : undefined) ?? loaded);
      },
    );
    loader.run(isUpgrade ? undefined : shortcut);
  }

  /** Loads an AOF from another directory. */
  loadOther(directory: string, manifest: Manifest, done: (loaded: Loaded) => void): void {
    new LogLoader(this.#host, directory, manifest, done).run();
  }

  /** Opens the incremental file after loading. */
  open(): Failure | undefined {
    const { log } = this.#host;
    const unmade = this.directory.make();
    if (unmade !== undefined) return unmade;
    let { manifest } = this;
    if (isEmpty(manifest)) {
      manifest = withNewBase(manifest, this.directory.logName, this.#isRdbBase);
      const name = manifest.base?.name ?? '';
      const failed = this.#host.writeEmptyBase(this.directory.pathOf(name));
      if (failed !== undefined) {
        return explained('Write error writing append only file on disk', failed);
      }
      log('notice', `Creating AOF base file ${name} on server start`);
    }
    const hasIncrement = lastIncrement(manifest) !== undefined;
    if (!hasIncrement) manifest = withNewIncrement(manifest, this.directory.logName);
    const name = lastIncrement(manifest)?.name ?? '';
    const unopened = this.#openIncrement(name) ?? this.persist(manifest);
    if (unopened !== undefined) return unopened;
    this.watchFiles();
    this.identifyBase();
    log('notice', `${hasIncrement ? 'Opening' : 'Creating'} AOF incr file ${name} on server start`);
    assert(this.manifest === manifest, 'AOF: a file is listed before it is written to');
    this.state = 'on';
    this.subscribe();
    return undefined;
  }

  get #isRdbBase(): boolean {
    return this.#host.config.bool('aof-use-rdb-preamble');
  }

  /**
   * Returns true if the AOF is still in the old single-file format. The old file must exist. In
   * addition, either there is no manifest, or an upgrade wrote the manifest but stopped before it
   * moved the old file.
   */
  #isUpgrade(): boolean {
    const { directory, manifest } = this;
    if (!directory.hasOldLog) return false;
    if (isEmpty(manifest)) return true;
    const { base, increments } = manifest;
    const isBegun = base?.name === directory.logName && increments.length === 0;
    return isBegun && !directory.has(directory.logName);
  }

  /**
   * Turns a successfully loaded single-file AOF into the base file. A crash at any step is safe.
   */
  #upgrade(manifest: Manifest): Failure | undefined {
    const { disk, log } = this.#host;
    const { directory } = this;
    const unlisted = directory.make() ?? this.persist(manifest);
    if (unlisted !== undefined) return unlisted;
    const failed = disk.renameNow(directory.logName, directory.pathOf(directory.logName));
    if (failed !== undefined) {
      const what = `the old AOF file ${directory.logName} into dir ${directory.path}`;
      return explained(`Error trying to move ${what}`, failed);
    }
    log(
      'notice',
      `Successfully migrated an old-style AOF file (${directory.logName}) into the AOF directory ` +
        `(${directory.path}).`,
    );
    return undefined;
  }

  // The change feed.

  /** Subscribes `stream`, the buffer of unwritten changes, to the change feed. */
  subscribe(): void {
    this.stream.forgetDatabase();
    this.#resumePoints.reset();
    if (this.#isFed) return;
    this.#isFed = true;
    this.#host.feed.add(this.stream);
    this.#host.feedChanged();
  }

  /**
   * Writes a `#CUT` annotation, which marks where one file of the backup's change log ends and the
   * next begins. See docs/formats/aof.md.
   */
  cutAt(mark: string, atMs: number): void {
    const line = `#CUT:${mark}:${atMs}\r\n`;
    const from = this.writer.fileBytes + this.stream.length;
    if (this.#isFed) this.#cuts.push({ mark, atMs, from, to: from + line.length });
    if (this.#cuts.length > cutsMax) this.#cuts.shift();
    this.#notePosition(line);
  }

  /**
   * Records the position of a full sync. If no write follows before a crash, nothing else would
   * show the replica that this AOF has all of its data.
   */
  noteFullSync(): void {
    if (this.#host.feed.position === undefined || this.stream.isInUnit) return;
    this.#notePosition('#SYNC\r\n');
  }

  #notePosition(line: string): void {
    if (!this.#isFed) return;
    this.stream.note(line);
    const { position } = this.#host.feed;
    if (position !== undefined) this.stream.annotateOffset(position.id, position.offset);
  }

  /**
   * Makes the end of the AOF a mark (log-mark.ts). Returns undefined if that is not possible now.
   */
  mark(): LogMark | undefined {
    const { manifest, stream, writer } = this;
    const baseChecksum = this.#resumePoints.base;
    const isSound = this.state === 'on' && this.#isFed && !writer.isDoubtful && !writer.problem;
    const isSettled = !this.isUpdating && manifest.increments.length === 1 && !stream.isInUnit;
    const crc = isSound && isSettled ? this.#resumePoints.sumAll() : undefined;
    if (crc === undefined || baseChecksum === undefined) return undefined;
    stream.forgetDatabase();
    this.#resumePoints.reset();
    const prefix = { end: writer.fileBytes + stream.length, lo: crc.lo, hi: crc.hi };
    return { baseChecksum, prefix, cuts: [...this.#cuts] };
  }

  verify(mark: LogMark, done: (isIntact: boolean) => void): void {
    verifyMark(this.#host, { directory: this.directory.path, manifest: this.manifest, mark }, done);
  }

  /** True if the AOF is being written, and does not end with a resume point of history `id`. */
  lacksResumePoint(id: string): boolean {
    return this.#isFed && !this.#resumePoints.endsWith(id);
  }

  /** Records that the data in the AOF is exactly at this replication position. */
  writeResumePoint(point: ResumePoint): void {
    // After a failed fsync, the file may lack earlier changes.
    if (!this.#isFed || this.writer.isDoubtful) return;
    this.#resumePoints.write(point, this.writer.fileBytes);
  }

  /** Must be called when the AOF has a new base. Resume points wait for its checksum. */
  identifyBase(): void {
    const { base } = this.manifest;
    const generation = ++this.#generation;
    this.#resumePoints.base = base === undefined ? 0 : undefined;
    if (base === undefined) return;
    checksumBase(this.#host, { path: this.directory.pathOf(base.name) }, (checksum) => {
      if (generation === this.#generation) this.#resumePoints.base = checksum;
    });
  }

  revokeResumePoint(): void {
    if (this.#isFed) this.#resumePoints.revoke();
  }

  /** Unsubscribes from the change feed and drops unwritten changes. */
  unsubscribe(): void {
    this.stream.taken(this.stream.length);
    if (!this.#isFed) return;
    this.#isFed = false;
    this.#host.feed.remove(this.stream);
    this.#host.feedChanged();
  }

  // Files.

  /** Writes a manifest to disk, then adopts it. */
  persist(manifest: Manifest): PublishFailure | undefined {
    if (manifest === this.manifest && !this.directory.lacksManifest) return undefined;
    let outcome: PublishFailure | undefined;
    this.update(manifest, (failed) => {
      outcome = failed;
    });
    this.settle();
    return outcome;
  }

  /** Like `persist`, but see (4). `done` may be called before this method returns. */
  update(manifest: Manifest, done: Updated): void {
    assert(!this.isUpdating, 'AOF: one update of the manifest runs at a time');
    const { clock, config, event } = this.#host;
    const ended: Updated = (outcome) => {
      this.#update = undefined;
      const failed = this.directory.ended(outcome);
      if (failed === undefined) {
        this.manifest = manifest;
        this.#host.manifestWritten();
      }
      done(failed);
    };
    const home = config.directory();
    const publication = this.directory.begin(manifest, () => {
      if (config.directory() !== home) return new Failure('ENOENT', 'dir has changed');
      return this.state !== 'on' || this.isOurs()
        ? undefined
        : new Failure('EBUSY', `${this.loss}`);
    });
    if (publication instanceof Failure) ended(publication);
    else if (this.state !== 'on') ended(publication.finishNow());
    else {
      this.#update = { publication, ended };
      // The delay saves an fsync if the caller settles at once.
      clock.soon(() => publication.finish(event, ended));
    }
  }

  get isUpdating(): boolean {
    return this.#update !== undefined;
  }

  /** Blocks until the running update has ended, and any that follows from it. */
  settle(): void {
    while (this.#update !== undefined) this.#update.ended(this.#update.publication.finishNow());
  }

  /** Must be called when the manifest or the file being written has changed. */
  watchFiles(): void {
    this.#watch = new FileWatch(this.directory, this.manifest, this.#host.config.directory());
  }

  /** Returns true unless the lock or a file has been taken from the server; see (3). */
  isOurs(): boolean {
    if (this.loss !== undefined) return false;
    const directory = this.#host.config.directory();
    return this.#survives(
      this.lock.loss() ?? this.#watch?.change(directory, this.writer.fileBytes),
    );
  }

  #survives(loss: string | undefined): boolean {
    if (loss === undefined) return true;
    this.loss = loss;
    this.writer.abandon();
    this.#host.log('warning', `The AOF is no longer written, because ${loss}.`);
    this.#host.lost();
    this.unsubscribe();
    return false;
  }

  /** Gives up the directory after the AOF has been turned off. */
  release(): void {
    assert(this.state === 'off', 'AOF: the lock is held while the AOF is on');
    this.lock.release();
    this.loss = undefined;
  }

  /**
   * Directs later changes to a new incremental file. They are buffered until the manifest lists it.
   * After a failure, they go to the previous file. `done` may be called before this method returns.
   */
  beginIncrement(done: Done<undefined>): void {
    const { directory, manifest, state, writer } = this;
    assert(this.loss === undefined, 'AOF: a directory that was taken is not written to');
    assert(this.stream.length === 0, 'AOF: earlier changes are in the previous file');
    const isStarting = state === 'starting';
    const next = isStarting ? manifest : withNewIncrement(manifest, directory.logName);
    const name = isStarting
      ? temporaryIncrementName(directory.logName)
      : (lastIncrement(next)?.name ?? '');
    const file = this.#host.disk.openNow(directory.pathOf(name), 'write');
    if (file instanceof Failure) {
      done(explained(`Can't open the append-only file ${name}`, file));
      return;
    }
    const listed = (unlisted: Failure | undefined): void => {
      const failed = unlisted ?? (this.loss === undefined ? undefined : alreadyLogged);
      if (failed === undefined) {
        this.#host.log('notice', `Creating AOF incr file ${name} on background rewrite`);
        assert(this.manifest === next, 'AOF: a file is listed before it is written to');
        // The cuts that were buffered meanwhile go to the new file.
        const oldBytes = writer.fileBytes;
        this.#cuts = this.#cuts
          .filter(({ from }) => from >= oldBytes)
          .map((cut) => ({ ...cut, from: cut.from - oldBytes, to: cut.to - oldBytes }));
        writer.resume(file);
        if (!isStarting) this.watchFiles();
        this.#resumePoints.useFile(new Crc64());
      } else {
        file.closeNow();
        writer.resume();
        this.identifyBase();
      }
      done(failed);
    };
    if (isStarting) this.#cuts = [];
    writer.pause();
    this.#generation++;
    this.#resumePoints.base = undefined;
    if (isStarting) listed(this.persist(next));
    else this.update(next, listed);
  }

  #openIncrement(name: string): Failure | undefined {
    const { disk } = this.#host;
    const path = this.directory.pathOf(name);
    const file = disk.openNow(path, 'append');
    if (file instanceof Failure) return explained(`Can't open the append-only file ${name}`, file);
    const stat = disk.statNow(path);
    if (stat instanceof Failure) {
      // Do not guess the file's length. After a short write, the file is truncated back to its
      // known length, so a wrong guess could lose data.
      file.closeNow();
      return new Failure(stat.code, lengthUnknown(name, stat));
    }
    this.writer.open(file, stat.sizeBytes);
    return undefined;
  }

  /**
   * Deletes the files that a rewrite made obsolete. A failure only wastes disk space. `done` may be
   * called before this method returns.
   */
  deleteHistory(done: () => void): void {
    const { config, disk, log } = this.#host;
    const isDue = this.manifest.history.length > 0 && !config.bool('aof-disable-auto-gc');
    if (!isDue || this.loss !== undefined || this.lock.takeNow() !== undefined) {
      done();
      return;
    }
    for (const { name } of this.manifest.history) {
      log('notice', `Removing the history file ${name} in the background`);
      disk.unlink(this.directory.pathOf(name), () => {});
    }
    this.update(withoutHistory(this.manifest), (failed) => {
      if (failed !== undefined) log('warning', failed.message);
      done();
    });
  }

  deleteHistoryNow(): void {
    this.settle();
    this.deleteHistory(() => {});
    this.settle();
  }

  /** Returns the end of the current incremental file, up to `tailBytesMax` bytes. */
  tail(): { readonly bytes: Uint8Array; readonly isWhole: boolean } {
    this.writer.flush(true);
    const { fileBytes } = this.writer;
    const bytes = new Uint8Array(Math.min(fileBytes, tailBytesMax));
    const name = lastIncrement(this.manifest)?.name ?? '';
    const file = this.#host.disk.openNow(this.directory.pathOf(name), 'read');
    if (file instanceof Failure) return { bytes: new Uint8Array(0), isWhole: false };
    const count = file.readAtNow(fileBytes - bytes.length, bytes, 0, bytes.length);
    file.closeNow();
    const isWhole = bytes.length === fileBytes;
    return { bytes: bytes.subarray(0, count instanceof Failure ? 0 : count), isWhole };
  }

  // While the server runs.

  /** Syncs written data on schedule, even if there are no new writes. */
  tick(): void {
    if (this.state === 'off' || !this.isOurs()) return;
    assert(this.state !== 'on' || this.writer.isOpen, 'AOF: while it is on, changes have a file');
    this.writer.flush(false);
    if (this.writer.isSyncBroken) this.#probe();
  }

  /**
   * Tests whether the disk has recovered from a failed fsync. A separate test is needed because
   * write commands are refused in the meantime, so no regular fsync runs.
   */
  #probe(): void {
    const { disk, fileMark, monotonicUs } = this.#host;
    const nowUs = monotonicUs();
    if (this.#isProbing || nowUs - this.#probedUs < probeEveryUs) return;
    this.#isProbing = true;
    probeDisk(disk, this.directory.pathOf(`temp-probe-${fileMark}`), (failed) => {
      this.#isProbing = false;
      this.#probedUs = monotonicUs();
      if (failed === undefined) this.#host.event(() => this.writer.recovered());
    });
  }

  /** Writes and syncs everything at shutdown. */
  flushNow(): void {
    this.settle();
    this.#host.log('notice', 'Calling fsync() on the AOF file.');
    this.writer.flush(true);
    this.writer.syncNow();
    const { length } = this.stream;
    if (length === 0) return;
    this.#host.log(
      'warning',
      `The AOF lacks the last ${length} bytes, which could not be written.`,
    );
  }

  /** Reloads all files into a data set that the caller has emptied. An incomplete AOF fails. */
  reload(done: Done<undefined>): void {
    const wasFed = this.#isFed;
    this.settle();
    this.writer.flush(true);
    this.unsubscribe();
    // The files may have been replaced on purpose.
    this.#watch = undefined;
    const unread = this.readManifest();
    if (unread !== undefined) {
      this.#host.clock.soon(() => done(unread));
      return;
    }
    this.deleteHistoryNow();
    this.load((loaded) => {
      if (wasFed) this.subscribe();
      if (loaded instanceof Failure) done(loaded);
      else done(loaded.outcome === 'ok' || loaded.outcome === 'empty' ? undefined : alreadyLogged);
    });
  }

  /** Writes and syncs everything, then turns the AOF off. */
  stop(): void {
    this.settle();
    this.writer.close();
    this.#watch = undefined;
    this.unsubscribe();
    this.state = 'off';
  }
}
