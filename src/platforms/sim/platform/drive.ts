/**
 * The `Disk` of one simulated process. An asynchronous call takes effect only when it completes,
 * after a delay in virtual time. If the process crashes during that delay, the call has no effect.
 */
import { latin1, latin1Bytes } from '../../../common/base/bytes.ts';
import type { Prng } from '../../../common/base/prng.ts';
import type { Disk, File, FileStat, OpenHow } from '../../../common/platform/disk.ts';
import { type Done, Failure, failure } from '../../../common/platform/failure.ts';
import type { SimHost } from '../host.ts';
import type { SimProcess } from '../machine.ts';
import type { SimDisk } from './disk.ts';
import type { Inode } from './inode.ts';

const callUsMax = 100;
const syncUsMax = 20_000;

export class SimDrive implements Disk {
  readonly #disk: SimDisk;
  readonly #simProcess: SimProcess;
  readonly #host: SimHost;
  readonly #random: Prng;

  constructor(disk: SimDisk, simProcess: SimProcess, host: SimHost, random: Prng) {
    this.#disk = disk;
    this.#simProcess = simProcess;
    this.#host = host;
    this.#random = random;
  }

  #path(path: string): string {
    return this.#disk.resolve(this.#host.currentDirectory(), path);
  }

  #later<Result>(work: () => Result | Failure, done: Done<Result>): void {
    this.#simProcess.after(1 + this.#random.below(callUsMax), () => done(work()));
  }

  #note(what: string, path: string, amount: number): void {
    const { machine } = this.#simProcess;
    machine.world.note(machine.name, `${what} ${path}`, amount);
  }

  open(path: string, how: OpenHow, done: Done<File>): void {
    this.#later<File>(() => this.openNow(path, how), done);
  }

  openNow(path: string, how: OpenHow): File | Failure {
    const full = this.#path(path);
    const inode = this.#disk.open(full, how);
    this.#note(`open ${how}`, full, inode instanceof Failure ? 0 : 1);
    if (inode instanceof Failure) return inode;
    return new SimFile(this.#disk, inode, full, this.#simProcess, this.#random.fork());
  }

  readAll(path: string, done: Done<Uint8Array>): void {
    this.#later<Uint8Array>(() => this.readAllNow(path), done);
  }

  readAllNow(path: string): Uint8Array | Failure {
    return this.#disk.readAll(this.#path(path));
  }

  rename(from: string, to: string, done: Done<undefined>): void {
    this.#later<undefined>(() => this.renameNow(from, to), done);
  }

  renameNow(from: string, to: string): Failure | undefined {
    this.#note(`rename ${from}`, to, 0);
    return this.#disk.rename(this.#path(from), this.#path(to));
  }

  linkNow(from: string, to: string): Failure | undefined {
    return this.#disk.link(this.#path(from), this.#path(to));
  }

  unlink(path: string, done: Done<undefined>): void {
    this.#later<undefined>(() => this.unlinkNow(path), done);
  }

  unlinkNow(path: string): Failure | undefined {
    this.#note('unlink', path, 0);
    return this.#disk.unlink(this.#path(path));
  }

  setModifiedNow(path: string, ms: number): Failure | undefined {
    return this.#disk.setModified(this.#path(path), ms);
  }

  mkdir(path: string, done: Done<undefined>): void {
    this.#later<undefined>(() => this.mkdirNow(path), done);
  }

  mkdirNow(path: string): Failure | undefined {
    this.#note('mkdir', path, 0);
    return this.#disk.mkdir(this.#path(path));
  }

  rmdir(path: string, done: Done<undefined>): void {
    this.#later<undefined>(() => this.#disk.rmdir(this.#path(path)), done);
  }

  syncDirectory(path: string, done: Done<undefined>): void {
    const us = slowSyncUs(this.#simProcess, this.#random) || 1 + this.#random.below(callUsMax);
    this.#simProcess.after(us, () => done(this.#syncDirectory(path)));
  }

  syncDirectoryNow(path: string): Failure | undefined {
    this.#simProcess.block(slowSyncUs(this.#simProcess, this.#random));
    return this.#syncDirectory(path);
  }

  #syncDirectory(path: string): Failure | undefined {
    this.#note('sync folder', path, 0);
    return this.#disk.syncDirectory(this.#path(path));
  }

  stat(path: string, done: Done<FileStat>): void {
    this.#later<FileStat>(() => this.statNow(path), done);
  }

  freeBytes(_directory: string, done: Done<number>): void {
    this.#later(() => this.#disk.freeBytes, done);
  }

  statNow(path: string): FileStat | Failure {
    return this.#disk.stat(this.#path(path));
  }

  readDirectory(path: string, done: Done<readonly string[]>): void {
    this.#later<readonly string[]>(() => this.readDirectoryNow(path), done);
  }

  readDirectoryNow(path: string): readonly string[] | Failure {
    return this.#disk.readDirectory(this.#path(path));
  }

  loadTextNow(path: string): string | Failure {
    const bytes = this.readAllNow(path);
    return bytes instanceof Failure ? bytes : latin1(bytes, 0, bytes.length);
  }

  replaceTextNow(path: string, text: string): Failure | undefined {
    const full = this.#path(path);
    const temporary = `${full}.tmp`;
    const file = this.openNow(temporary, 'write');
    if (file instanceof Failure) return file;
    const bytes = latin1Bytes(text);
    const written = file.writeNow(bytes, 0, bytes.length);
    file.syncNow();
    file.closeNow();
    if (written !== bytes.length) {
      this.unlinkNow(temporary);
      return written instanceof Failure ? written : failure('ENOSPC');
    }
    return (
      this.renameNow(temporary, full) ??
      this.syncDirectoryNow(full.slice(0, full.lastIndexOf('/')) || '/')
    );
  }
}

/** Draws the duration of an fsync under the world's conditions. Returns 0 if it has none. */
function slowSyncUs({ machine }: SimProcess, random: Prng): number {
  const stalledUs = machine.disk.stalledUntilUs - machine.world.nowUs;
  if (stalledUs > 0) return stalledUs;
  const syncMs = machine.world.environment.conditions?.syncMs;
  return syncMs === undefined ? 0 : 750 * syncMs + random.below(250 * syncMs);
}

class SimFile implements File {
  readonly #disk: SimDisk;
  readonly #inode: Inode;
  readonly #path: string;
  readonly #simProcess: SimProcess;
  readonly #random: Prng;
  #lastUs = 0;

  constructor(disk: SimDisk, inode: Inode, path: string, simProcess: SimProcess, random: Prng) {
    this.#disk = disk;
    this.#inode = inode;
    this.#path = path;
    this.#simProcess = simProcess;
    this.#random = random;
  }

  /** Schedules `work` after all pending calls on this file. */
  #later<Result>(usMax: number, work: () => Result | Failure, done: Done<Result>): void {
    const { nowUs } = this.#simProcess.machine.world;
    this.#lastUs = Math.max(this.#lastUs, nowUs + 1 + this.#random.below(usMax));
    this.#simProcess.after(this.#lastUs - nowUs, () => done(work()));
  }

  write(bytes: Uint8Array, start: number, end: number, done: Done<undefined>): void {
    const write = (): Failure | undefined => {
      const written = this.writeNow(bytes, start, end);
      if (written instanceof Failure) return written;
      return written < end - start ? failure('ENOSPC') : undefined;
    };
    this.#later<undefined>(callUsMax, write, done);
  }

  writeNow(bytes: Uint8Array, start: number, end: number): number | Failure {
    const { machine } = this.#simProcess;
    const count = Math.min(end - start, this.#disk.freeBytes);
    if (count === 0 && end > start) return failure('ENOSPC');
    machine.world.noteBytes(machine.name, `write ${this.#path}`, bytes, start, start + count);
    this.#inode.write(this.#inode.size, bytes, start, start + count);
    this.#inode.modifiedMs = machine.world.wallMs;
    return count;
  }

  readAt(
    position: number,
    bytes: Uint8Array,
    start: number,
    end: number,
    done: Done<number>,
  ): void {
    this.#later(callUsMax, () => this.readAtNow(position, bytes, start, end), done);
  }

  readAtNow(position: number, bytes: Uint8Array, start: number, end: number): number {
    return this.#inode.read(position, bytes, start, end);
  }

  sync(done: Done<undefined>): void {
    // The sync covers earlier writes, but not writes made while the sync is in progress.
    let mark = 0;
    this.#later(
      1,
      () => {
        mark = this.#inode.changesMade;
        return undefined;
      },
      () => {},
    );
    const slowUs = slowSyncUs(this.#simProcess, this.#random);
    this.#lastUs += slowUs;
    this.#later(
      slowUs === 0 ? syncUsMax : 1,
      () => {
        this.#noteSync();
        this.#inode.synced(mark);
        return undefined;
      },
      done,
    );
  }

  syncNow(): undefined {
    this.#simProcess.block(slowSyncUs(this.#simProcess, this.#random));
    this.#noteSync();
    this.#inode.synced(this.#inode.changesMade);
  }

  #noteSync(): void {
    const { machine } = this.#simProcess;
    machine.world.note(machine.name, `sync ${this.#path}`, this.#inode.size);
  }

  datasync(done: Done<undefined>): void {
    this.sync(done);
  }

  datasyncNow(): undefined {
    this.syncNow();
  }

  truncate(sizeBytes: number, done: Done<undefined>): void {
    this.#later(callUsMax, () => this.truncateNow(sizeBytes), done);
  }

  truncateNow(sizeBytes: number): undefined {
    const { machine } = this.#simProcess;
    machine.world.note(machine.name, `truncate ${this.#path}`, sizeBytes);
    this.#inode.truncate(sizeBytes);
  }

  close(done: Done<undefined>): void {
    this.#later(1, () => undefined, done);
  }

  closeNow(): undefined {}
}
