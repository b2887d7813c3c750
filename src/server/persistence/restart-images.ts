/**
 * Writes and removes the restart image, a copy of the arena that makes the next start fast
 * (docs/internals/restart-image.md). image-loading.ts reads it.
 *
 * (1) An image holds exactly what loading its anchor would give. None is written while memory has a
 *     change that the AOF lacks, or blocks that belong to no key.
 * (2) An image is optional. It gives way to other snapshots, to writers and to other files, and a
 *     failure is only logged.
 */

import { assert } from '../../common/base/assert.ts';
import { copyShared } from '../../common/base/shared-copy.ts';
import { systemMemory } from '../../common/base/system-memory.ts';
import { Failure } from '../../common/platform/failure.ts';
import { freeMemory } from '../../common/platform/free-memory.ts';
import type { Holder } from '../../database/persistence/directory/budget.ts';
import { FileSink } from '../../database/persistence/directory/file-sink.ts';
import {
  type Anchor,
  encodeHead,
  type ImageState,
  partBytesMax,
  type RaftMark,
} from '../../database/persistence/image/format.ts';
import type { ImageFile } from '../../database/persistence/image/image-reader.ts';
import {
  type ImagePlan,
  type ImageSource,
  writeImage,
} from '../../database/persistence/image/image-writer.ts';
import {
  type ImageNeed,
  ImageSchedule,
  isDueAtShutdown,
} from '../../database/persistence/image/schedule.ts';
import { imageJob } from '../../database/persistence/image-job.ts';
import type { RdbWriterOptions } from '../../database/persistence/rdb/rdb-writer.ts';
import { registeredTypes } from '../../database/types/registry.ts';
import { encodeState } from '../../storage/memory/saved-state.ts';
import type { Server } from '../server.ts';
import { baseOf, imagePath, probeBase, shapingSettings } from './image-facts.ts';
import { type ImageOrder, loadImage } from './image-loading.ts';
import { rdbFormat } from './rdb-format.ts';

const periodUs = 1_000_000;
/** The disk must have room for the image, and then for two snapshots. */
const roomFactor = 3;
/** A shutdown gives the image up as soon as it is on course to take longer. */
const finalUsMax = 5_000_000;
const finalSampleUs = 200_000;
/** Derived state is copied in one step, so clients wait for it unless the server is stopping. */
const backgroundDerivedBytesMax = 16 * 1024 * 1024;
const finalDerivedBytesMax = partBytesMax / 2;

interface Written {
  readonly path: string;
  readonly anchor: Anchor;
  readonly sizeBytes: number;
  readonly derivedBytes: number;
}

export class RestartImages implements Holder {
  readonly isCache = true;
  readonly #server: Server;
  readonly #schedule = new ImageSchedule();
  #current: Written | undefined;
  /** The estimated size of the file that a job is writing, or 0. */
  #writingBytes = 0;
  /** Infinite until the server has loaded its own files. */
  #nextUs = Number.POSITIVE_INFINITY;
  /** Without a measurement, nothing is written. */
  #roomBytes = 0;
  /** The calls of `#watchFiles` that the disk has yet to answer. */
  #pendingCalls = 0;
  /** The settings with which the data was loaded. */
  #shapedBy = '';
  /** The changes that were kept from the AOF before the base with this number began. */
  #rewritten = { sequence: 0, omissions: 0 };

  constructor(server: Server) {
    this.#server = server;
    server.directory.budget.addHolder(this);
  }

  get isEnabled(): boolean {
    const { config, platform } = this.#server;
    return config.bool('restart-image') && platform.buildId !== undefined;
  }

  get sizeBytes(): number {
    return (this.#current?.sizeBytes ?? 0) + this.#writingBytes;
  }

  release(): void {
    this.cancel();
    if (this.#current !== undefined) this.#server.platform.disk.unlinkNow(this.#current.path);
    this.#current = undefined;
  }

  /** Stops the job, if one is running. */
  cancel(): void {
    const { directory, platform, snapshots } = this.#server;
    if (snapshots.running !== 'image' || this.#writingBytes === 0) return;
    snapshots.cancel();
    // The job keeps the file open until its thread has stopped.
    const file = platform.disk.openNow(directory.temporaryPath('image'), 'write');
    if (!(file instanceof Failure)) file.closeNow();
    this.#writingBytes = 0;
  }

  /** For a Raft member, which cannot import the loader. */
  loadForRaft(order: Omit<ImageOrder<'raft'>, 'kind'>, done: (mark?: RaftMark) => void): void {
    loadImage(this.#server, { ...order, kind: 'raft' }, (anchor) => done(anchor?.mark));
  }

  loaded({ label: { anchor, derivedBytes }, path, sizeBytes }: ImageFile): void {
    this.#current = { anchor, derivedBytes, path, sizeBytes };
    this.#server.directory.restrict(path);
  }

  /** Called when the server has loaded its own files. Removes an image that it has not used. */
  start(): void {
    const { disk } = this.#server.platform;
    const path = imagePath(this.#server);
    if (this.#current === undefined && !(disk.statNow(path) instanceof Failure)) {
      disk.unlink(path, () => {});
    }
    this.#nextUs = this.#server.engine.monotonicUs() + periodUs;
    this.#shapedBy = shapingSettings(this.#server);
    this.#watchFiles();
  }

  /** Called when a rewrite takes its snapshot, which includes what the AOF lacks. */
  baseBegins(): void {
    const { aof, engine } = this.#server;
    const sequence = (aof.log.manifest.base?.sequence ?? 0) + 1;
    this.#rewritten = { sequence, omissions: engine.propagation.omissions };
  }

  /** A Raft member calls this itself, when its log has all changes. */
  tick(raftMark?: () => RaftMark): void {
    const { aof, engine, platform, raft, replication, shutdown, snapshots } = this.#server;
    if (raft !== undefined && raftMark === undefined) return;
    const nowUs = engine.monotonicUs();
    if (nowUs < this.#nextUs || shutdown.isInProgress) return;
    this.#nextUs = nowUs + periodUs;
    if (!this.isEnabled) {
      this.cancel();
      this.#removeIfStale();
    }
    this.#watchFiles();
    if (!this.#isWorthwhile) return;
    if (raft === undefined && aof.log.state !== 'on') return;
    const appendedBytes = raft === undefined ? aof.log.stream.takenBytes : replication.offset;
    if (!this.#schedule.isDue(this.#need, nowUs, appendedBytes)) return;
    // The snapshot's copies must never make writers wait.
    const hasMemory = freeMemory(platform.host).bytes >= this.#dataBytes / 2;
    if (snapshots.running !== undefined || !hasMemory || !this.#mayWrite) return;
    if (raftMark === undefined) {
      const anchor = this.#markLog();
      if (anchor !== undefined) this.#writeInBackground(anchor, aof.bases.rdbFormat());
      return;
    }
    const base = baseOf(this.#server, 'raft');
    if (base === undefined) return;
    this.#writeInBackground(
      { kind: 'raft', base, mark: raftMark() },
      this.#server.snapshotFormat(),
    );
  }

  /**
   * Called at shutdown when the data is frozen, before the AOF gets its last lines and the RDB file
   * is saved. The result must be called when the files are complete.
   */
  prepareLast(isWanted: boolean): (hasSavedRdb: boolean) => void {
    const { aof, engine, raft } = this.#server;
    const isStarted = this.#nextUs !== Number.POSITIVE_INFINITY && raft === undefined;
    const mayWrite = isWanted && isStarted && this.#isWorthwhile && this.#mayWrite;
    if (!mayWrite) return () => this.#removeIfStale();
    this.#removeIfStale();
    const usesLog = aof.log.state !== 'off';
    const derivedBytes = sizeOf(derivedOf(this.#server, finalDerivedBytesMax));
    const lacksDerived = derivedBytes > 2 * (this.#current?.derivedBytes ?? 0);
    const isDue = lacksDerived || isDueAtShutdown(this.#need);
    const marked = usesLog && isDue ? this.#markLog() : undefined;
    if (usesLog && marked === undefined) return () => this.#removeIfStale();
    const format = usesLog ? aof.bases.rdbFormat() : rdbFormat(this.#server, 'file');
    return (hasSavedRdb) => {
      this.#removeIfStale();
      const base = hasSavedRdb && !usesLog ? baseOf(this.#server, 'rdb') : undefined;
      const anchor = base === undefined ? marked : ({ kind: 'rdb', base } as const);
      assert(engine.pause.isFrozen, 'image: the data has not changed since it was saved');
      if (anchor !== undefined && aof.log.isOurs() && this.#mayWrite)
        this.#writeNow(anchor, format);
    };
  }

  get #dataBytes(): number {
    const { arena, auxiliary } = this.#server.engine.keyspace;
    return arena.activeBytes + auxiliary.heapBytes;
  }

  get #isWorthwhile(): boolean {
    const { config } = this.#server;
    return this.#dataBytes >= config.integer('restart-image-min-size') && this.isEnabled;
  }

  get #need(): ImageNeed {
    const { aof, replication } = this.#server;
    const anchor = this.#current?.anchor;
    let tailBytes = Number.POSITIVE_INFINITY;
    if (anchor?.kind === 'aof') tailBytes = aof.log.writer.fileBytes - anchor.mark.prefix.end;
    if (anchor?.kind === 'raft') tailBytes = replication.offset - anchor.mark.offset;
    return { dataBytes: this.#dataBytes, tailBytes };
  }

  /** See (1). */
  get #mayWrite(): boolean {
    const { engine, platform, raft, replication } = this.#server;
    const { readers, reclaimer } = engine.keyspace;
    if (engine.isLoading || engine.gates.busy !== undefined) return false;
    if (readers !== undefined || !reclaimer.isIdle || replication.link?.isSyncing) return false;
    // A load applies new settings to old values, except that a Raft log changes them in its order.
    if (raft === undefined && this.#shapedBy !== shapingSettings(this.#server)) return false;
    return this.#roomBytes >= roomFactor * this.#dataBytes && platform.buildId?.() !== undefined;
  }

  /** On a disk that does not answer, this neither blocks the server nor piles up calls. */
  #watchFiles(): void {
    if (this.#pendingCalls > 0) return;
    const server = this.#server;
    const { directory, platform } = server;
    const { disk, host } = platform;
    if (this.#current !== undefined) {
      const removeIfChanged = (hasChanged: boolean): void => {
        if (hasChanged) platform.clock.soon(() => server.event(() => this.#removeIfStale()));
      };
      probeBase(server, this.#current.anchor, this.#counted(removeIfChanged));
    }
    if (!this.#isWorthwhile) return;
    const measure = (isInMemory: boolean | Failure): void => {
      const memoryBytes = isInMemory === true ? freeMemory(host).bytes : Number.POSITIVE_INFINITY;
      if (this.sizeBytes > Math.max(0, memoryBytes)) server.event(() => this.release());
      const take = (bytes: number | Failure): void => {
        this.#roomBytes = bytes instanceof Failure ? 0 : Math.min(bytes, memoryBytes);
      };
      disk.freeBytes?.(directory.path, this.#counted(take));
    };
    if (disk.isInMemory === undefined) measure(false);
    else disk.isInMemory(directory.path, this.#counted(measure));
  }

  #counted<Result>(done: (result: Result) => void): (result: Result) => void {
    this.#pendingCalls++;
    return (result) => {
      this.#pendingCalls--;
      done(result);
    };
  }

  /** An outdated image may hold data that has been deleted from all other files. */
  #removeIfStale(): void {
    const current = this.#current;
    if (current === undefined) return;
    const { base, kind } = current.anchor;
    if (this.isEnabled && base === baseOf(this.#server, kind)) return;
    this.#current = undefined;
    this.#remove(current.path);
  }

  /** Clients would wait while a large file is freed. */
  #remove(path: string): void {
    const { platform, shutdown } = this.#server;
    if (shutdown.isInProgress) platform.disk.unlinkNow(path);
    else platform.disk.unlink(path, () => {});
  }

  /** Returns the end of the AOF as an anchor, if the AOF has exactly the data in memory. */
  #markLog(): Anchor | undefined {
    const { aof, engine, replication } = this.#server;
    const { omissions, sequence } = this.#rewritten;
    const loggedOmissions = aof.log.manifest.base?.sequence === sequence ? omissions : 0;
    if (engine.propagation.omissions !== loggedOmissions) return undefined;
    const base = aof.rewrite.isScheduled ? undefined : baseOf(this.#server, 'aof');
    const mark = base === undefined ? undefined : aof.log.mark();
    if (base === undefined || mark === undefined) return undefined;
    replication.savedPosition.updateResumePoint();
    return { kind: 'aof', base, mark };
  }

  #plan(anchor: Anchor, format: RdbWriterOptions, derivedBytesMax: number) {
    const { engine, platform } = this.#server;
    const { keyspace } = engine;
    const derived = derivedOf(this.#server, derivedBytesMax);
    const derivedBytes = sizeOf(derived);
    const { buffer } = encodeState({
      arena: keyspace.arena.save(),
      keyspace: keyspace.save(),
      derived: Object.fromEntries(derived.map(({ name, state }) => [name, state.save(engine)])),
    } satisfies ImageState);
    const head = encodeHead({
      build: platform.buildId!()!,
      settings: shapingSettings(this.#server),
      anchor,
      stateBytes: buffer.byteLength,
      derivedBytes,
    });
    const plan: ImagePlan = { head, state: buffer, format: { ...format } };
    return { plan, image: { anchor, derivedBytes, path: imagePath(this.#server) } };
  }

  #writeInBackground(anchor: Anchor, format: RdbWriterOptions): void {
    const { directory, platform, snapshots } = this.#server;
    const path = directory.temporaryPath('image');
    this.#schedule.begun();
    const file = this.#create(path);
    if (file instanceof Failure) return;
    file.closeNow();
    const { image, plan } = this.#plan(anchor, format, backgroundDerivedBytesMax);
    const ended = (problem: string | undefined): void => {
      const isCancelled = this.#writingBytes === 0 || problem === 'cancelled';
      this.#writingBytes = 0;
      this.#server.engine.keyspace.arena.droppedBytes += plan.state.byteLength;
      if (isCancelled) this.#remove(path);
      else this.#publish(path, image, problem);
      if (problem === undefined) platform.disk.syncDirectory(directory.path, () => {});
    };
    this.#writingBytes = this.#dataBytes;
    const unstarted = snapshots.run('image', {
      kind: imageJob,
      data: ({ freezeAuxiliary, memory, progress }) => {
        return { auxiliary: freezeAuxiliary(), memory, path, plan, progress, replaced: image.path };
      },
      yieldsTo: () => true,
      done(outcome) {
        if (outcome.is === 'done') ended(outcome.reports[0] as string | undefined);
        else ended(outcome.is === 'failed' ? outcome.why : outcome.is);
      },
    });
    if (unstarted !== undefined) ended(unstarted.message);
  }

  #writeNow(anchor: Anchor, format: RdbWriterOptions): void {
    const { directory, engine, platform } = this.#server;
    const { arena, auxiliary } = engine.keyspace;
    const path = directory.temporaryPath('image');
    const file = this.#create(path);
    if (file instanceof Failure) return;
    const startUs = engine.monotonicUs();
    const { image, plan } = this.#plan(anchor, format, finalDerivedBytesMax);
    const sink = new FileSink(file, { syncsOften: false });
    const copy: ImageSource['copy'] = ({ chunk, end, start }, target) =>
      copyShared(arena.bytesOf(chunk), start, end, target.bytes, 0);
    let problem: string | undefined;
    let firstUs: number | undefined;
    for (const share of writeImage(plan, { bulk: auxiliary.bulk(), copy, view: arena }, sink)) {
      const nowUs = engine.monotonicUs();
      firstUs ??= nowUs;
      const isSlow = nowUs - firstUs > Math.max(finalSampleUs, share * finalUsMax);
      if (isSlow || nowUs - startUs > finalUsMax) problem = 'it would delay the shutdown';
      if (problem !== undefined || sink.failure !== undefined) break;
    }
    const unclosed = file.closeNow();
    problem ??= (sink.failure ?? unclosed)?.message;
    // ext4 starts to flush a file that replaces another.
    if (problem === undefined) platform.disk.unlinkNow(image.path);
    this.#publish(path, image, problem);
  }

  /** Creates the temporary file, with the permissions of the data files. */
  #create(path: string) {
    const { directory, log, platform } = this.#server;
    const file = platform.disk.openNow(path, 'write');
    if (file instanceof Failure) log.write('notice', `No restart image was saved: ${file.message}`);
    else directory.restrict(path);
    return file;
  }

  #publish(from: string, image: Omit<Written, 'sizeBytes'>, unwritten: string | undefined): void {
    const { log, platform } = this.#server;
    const stat = platform.disk.statNow(from);
    const rename = (): Failure | undefined => platform.disk.renameNow(from, image.path);
    const problem = unwritten ?? (stat instanceof Failure ? stat : rename())?.message;
    if (problem !== undefined || stat instanceof Failure) {
      platform.disk.unlinkNow(from);
      log.write('notice', `No restart image was saved: ${problem}`);
      return;
    }
    const old = this.#current?.path;
    if (old !== undefined && old !== image.path) platform.disk.unlink(old, () => {});
    this.#current = { ...image, sizeBytes: stat.sizeBytes };
    log.write('notice', `Restart image saved on disk (${stat.sizeBytes} bytes)`);
  }
}

/** Returns the types that have derived state to save, as far as its copy fits. */
function derivedOf({ engine, platform }: Server, bytesMax: number) {
  const { auxiliary } = engine.keyspace;
  return registeredTypes.flatMap(({ auxiliary: kinds, implementation, name }) => {
    const state = kinds?.some((kind) => auxiliary.has(kind)) ? implementation().derived : undefined;
    const bytes = state?.bytes(engine) ?? 0;
    if (state === undefined || bytes === 0 || bytes > bytesMax) return [];
    const fits = 2 * bytes < freeMemory(platform.host).bytes && systemMemory.allows(2 * bytes);
    return fits ? [{ bytes, name, state }] : [];
  });
}

function sizeOf(derived: ReturnType<typeof derivedOf>): number {
  return derived.reduce((sum, { bytes }) => sum + bytes, 0);
}
