/**
 * Optional files live in the space that necessary files do not need, and give it back in this
 * order:
 *
 *   the restart image ──▶ other holders (the spill, a copy in progress)
 *     ──▶ the stream's tail ──▶ kept files ──▶ a new ledger
 *
 * A kept file is deleted only after a write to its volume has failed, never because of an estimate.
 * None is deleted for a snapshot that would still not fit.
 *
 * Data that is given up is always logged and counted.
 *
 * A new copy of the data set displaces only older copies, and only if it then fits.
 */
import { assert } from '../../../common/base/assert.ts';
import { type Done, Failure } from '../../../common/platform/failure.ts';
import type { Platform } from '../../../common/platform/platform.ts';
import type { Engine } from '../../engine/engine.ts';
import type { RoomAnswer } from './file-sink.ts';
import { evictionOrder, type KeptFile } from './kept-copies.ts';
import { damagedSuffix, type KeptCause, streamTailName } from './names.ts';
import { directoryOf } from './publish.ts';

/** The writer of optional files that are still open. */
export interface Holder {
  readonly sizeBytes: number;
  /** True if the data may exist nowhere else, so that no estimate releases it. */
  readonly isUnique?: boolean;
  /** True if it only saves time, so that any other file may have its space. */
  readonly isCache?: boolean;
  /** Frees the space, if possible before it returns. */
  release(): void;
}

interface BudgetHost {
  readonly platform: Platform;
  readonly engine: Pick<Engine, 'keyspace' | 'log' | 'monotonicUs'>;
  event(work: () => void): void;
}

interface KeptFiles {
  readonly path: string;
  pathOf(name: string): string;
  kept(): KeptFile[];
  remove(file: KeptFile): Failure | undefined;
}

/** Holders leave as much free as they hold, up to this size. */
const marginBytesMax = 16 * 1024 * 1024;
const checkPeriodUs = 1_000_000;
const copyCauses: readonly KeptCause[] = ['raft-divergence', 'replaced-data'];

export class Budget {
  /** The number of kept files that were deleted for lack of space, or could not be written. */
  dropped = 0;
  /** Moves the ledger of the running full sync into memory. Returns false if that is impossible. */
  releaseLedger = (): boolean => false;
  readonly #host: BudgetHost;
  readonly #directory: KeptFiles;
  readonly #holders = new Set<Holder>();
  #checkAtUs = 0;
  /** A full disk fails writes in every turn, so a fruitless search is not repeated at once. */
  #searchAtUs = 0;

  constructor(host: BudgetHost, directory: KeptFiles) {
    this.#host = host;
    this.#directory = directory;
  }

  addHolder(holder: Holder): void {
    assert(!this.#holders.has(holder), 'budget: a holder is added once');
    this.#holders.add(holder);
  }

  /** Asks whether `bytes` more of optional files leave room for a snapshot. Reserves nothing. */
  request(bytes: number, done: Done<undefined>): void {
    this.requestFree(bytes + this.#host.engine.keyspace.arena.usedBytes, done);
  }

  /** Like `request`, but `bytes` includes the room for a snapshot. */
  requestFree(bytes: number, done: Done<undefined>): void {
    this.#measure((freeBytes) => {
      const neededBytes = bytes + this.#marginBytes;
      const caches = [...this.#holders].filter(({ isCache }) => isCache === true);
      const cachedBytes = caches.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
      if (freeBytes < neededBytes && cachedBytes > 0) {
        this.#host.event(() => releaseOne(caches));
        this.requestFree(bytes, done);
        return;
      }
      const why = `the disk has ${freeBytes} bytes free, of ${neededBytes} required`;
      done(freeBytes < neededBytes ? new Failure('ENOSPC', why) : undefined);
    });
  }

  /** Releases a holder shortly before the disk is full, in case it needs time to free its space. */
  tick(): void {
    const { monotonicUs } = this.#host.engine;
    if (this.#marginBytes === 0 || monotonicUs() < this.#checkAtUs) return;
    this.#checkAtUs = Number.POSITIVE_INFINITY;
    this.#measure((freeBytes) => {
      this.#checkAtUs = monotonicUs() + checkPeriodUs;
      if (freeBytes < this.#marginBytes) this.#host.event(() => releaseOne(this.#expendable));
    });
  }

  /** Frees some space after a write to `path` has failed. Returns false if nothing can give way. */
  makeRoom(path: string, writer?: Holder): boolean {
    const { monotonicUs } = this.#host.engine;
    // The copy of one damaged file must not displace the others.
    if (path.endsWith(damagedSuffix)) return false;
    if (this.#releaseTransient(path, writer)) return true;
    if (writer !== undefined || monotonicUs() < this.#searchAtUs) return false;
    if (this.#candidates(path).some((file) => this.#delete(file, path))) return true;
    if (this.#isInVolume(path) && this.releaseLedger()) return true;
    this.#searchAtUs = monotonicUs() + checkPeriodUs;
    return false;
  }

  /** Like `makeRoom`, for a file whose writer can find out how much room it lacks. */
  makeRoomFor(
    path: string,
    lack?: { readonly bytes: number; readonly isExact: boolean },
  ): RoomAnswer {
    if (this.#releaseTransient(path)) return 'retry';
    const files = this.#candidates(path);
    if (files.length > 0 && lack === undefined) return 'measure';
    if (lack !== undefined && sizeOf(files) >= lack.bytes) {
      // An estimate may be too high, so it costs one file at a time.
      if (this.#free(files, path, lack.isExact ? lack.bytes : 1)) return 'retry';
    }
    if (this.#isInVolume(path) && this.releaseLedger()) return 'retry';
    return lack?.isExact === false ? 'measure' : 'fail';
  }

  /** Releases a holder or the stream's tail. */
  #releaseTransient(path: string, writer?: Holder): boolean {
    const { engine, platform } = this.#host;
    const holders = [...new Set([...this.#expendable, ...this.#holders])].filter(
      (holder) => holder !== writer && holder.sizeBytes > 0,
    );
    if (holders.length > 0 && this.#isInVolume(path) && releaseOne(holders)) return true;
    if (engine.monotonicUs() < this.#searchAtUs) return false;
    // Once the server has started, that file only serves a second restart without writes.
    const tail = this.#directory.pathOf(streamTailName);
    return this.#isInVolume(path) && platform.disk.unlinkNow(tail) === undefined;
  }

  #isInVolume(path: string): boolean {
    return this.#isSameVolume(this.#directory.path, directoryOf(path));
  }

  /** Returns the files that a new copy at `path` may displace. */
  olderCopies(path: string): KeptFile[] {
    return this.#candidates(path).filter(({ cause }) => copyCauses.includes(cause));
  }

  /** Frees `bytes` for a new copy. Deletes nothing and returns false if that is impossible. */
  displaceCopies(path: string, bytes: number): boolean {
    const copies = this.olderCopies(path);
    if (sizeOf(copies) < bytes) return false;
    this.#free(copies, path, bytes);
    return true;
  }

  /** Returns true if a file was deleted. */
  #free(files: readonly KeptFile[], path: string, bytes: number): boolean {
    let freedBytes = 0;
    for (const file of files) {
      if (freedBytes < bytes && this.#delete(file, path)) freedBytes += file.sizeBytes;
    }
    return freedBytes > 0;
  }

  #candidates(path: string): KeptFile[] {
    return evictionOrder(this.#directory.kept()).filter((file) =>
      this.#isSameVolume(directoryOf(file.path), directoryOf(path)),
    );
  }

  #delete(file: KeptFile, forPath: string): boolean {
    if (this.#directory.remove(file) !== undefined) return false;
    const what = `${file.path} (${file.cause}, ${file.sizeBytes} bytes)`;
    this.reportLoss(`The disk is full. Deleted ${what} to make room for ${forPath}`);
    return true;
  }

  keptFileAdded(): void {
    this.#searchAtUs = 0;
  }

  reportLoss(text: string): void {
    this.dropped++;
    this.#host.engine.log('warning', `WARNING: ${text}. That data may exist nowhere else.`);
  }

  get #expendable(): Holder[] {
    return [...this.#holders].filter(({ isUnique }) => isUnique !== true);
  }

  get #marginBytes(): number {
    let heldBytes = 0;
    for (const { isUnique, sizeBytes } of this.#holders)
      if (isUnique !== true) heldBytes += sizeBytes;
    return Math.min(heldBytes, marginBytesMax);
  }

  /** The directories of the AOF and of Raft may be mount points. */
  #isSameVolume(one: string, other: string): boolean {
    const [first, second] = [one, other].map((path) => this.#host.platform.disk.statNow(path));
    if (first instanceof Failure || second instanceof Failure) return false;
    return first.device === second.device;
  }

  /** Unknown space counts as enough, because a failed write corrects the mistake. */
  #measure(done: (freeBytes: number) => void): void {
    const { clock, disk } = this.#host.platform;
    const unknown = Number.POSITIVE_INFINITY;
    if (disk.freeBytes === undefined) clock.soon(() => done(unknown));
    else
      disk.freeBytes(this.#directory.path, (free) =>
        done(free instanceof Failure ? unknown : free),
      );
  }
}

function sizeOf(files: readonly KeptFile[]): number {
  return files.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
}

function releaseOne(holders: readonly Holder[]): boolean {
  return holders.some((holder) => {
    const { sizeBytes } = holder;
    if (sizeBytes > 0) holder.release();
    return holder.sizeBytes < sizeBytes;
  });
}
