/**
 * A `Disk` wrapper that fails the calls chosen by a callback. A failed call has no effect, except
 * that a write may be partial.
 */
import type { Disk, File, FileStat, OpenHow } from '../../../common/platform/disk.ts';
import { type Done, Failure } from '../../../common/platform/failure.ts';

/** The kinds of calls that can fail. `sync` covers both fsync and fdatasync. */
export type DiskCall =
  | 'open'
  | 'read'
  | 'write'
  | 'sync'
  | 'truncate'
  | 'close'
  | 'rename'
  | 'link'
  | 'unlink'
  | 'mkdir'
  | 'syncDirectory'
  | 'stat'
  | 'readDirectory'
  | 'replace';

/** An injected failure. For a write, `doneBytes` bytes are written before the call fails. */
export interface Fault {
  readonly failure: Failure;
  readonly doneBytes: number;
}

export type FaultOf = (call: DiskCall, path: string) => Fault | undefined;

export class FaultyDisk implements Disk {
  readonly #disk: Disk;
  readonly #faultOf: FaultOf;

  constructor(disk: Disk, faultOf: FaultOf) {
    this.#disk = disk;
    this.#faultOf = faultOf;
  }

  open(path: string, how: OpenHow, done: Done<File>): void {
    this.#disk.open(path, how, (file) => done(this.#opened(file, path)));
  }

  openNow(path: string, how: OpenHow): File | Failure {
    const fault = this.#faultOf('open', path);
    if (fault !== undefined) return fault.failure;
    const file = this.#disk.openNow(path, how);
    return file instanceof Failure ? file : new FaultyFile(file, path, this.#faultOf);
  }

  #opened(file: File | Failure, path: string): File | Failure {
    if (file instanceof Failure) return file;
    return this.#faultOf('open', path)?.failure ?? new FaultyFile(file, path, this.#faultOf);
  }

  readAll(path: string, done: Done<Uint8Array>): void {
    this.#disk.readAll(path, (bytes) => done(this.#faultOf('read', path)?.failure ?? bytes));
  }

  readAllNow(path: string): Uint8Array | Failure {
    return this.#faultOf('read', path)?.failure ?? this.#disk.readAllNow(path);
  }

  rename(from: string, to: string, done: Done<undefined>): void {
    this.#void('rename', from, done, (then) => this.#disk.rename(from, to, then));
  }

  renameNow(from: string, to: string): Failure | undefined {
    return this.#faultOf('rename', from)?.failure ?? this.#disk.renameNow(from, to);
  }

  linkNow(from: string, to: string): Failure | undefined {
    return this.#faultOf('link', from)?.failure ?? this.#disk.linkNow(from, to);
  }

  unlink(path: string, done: Done<undefined>): void {
    this.#void('unlink', path, done, (then) => this.#disk.unlink(path, then));
  }

  unlinkNow(path: string): Failure | undefined {
    return this.#faultOf('unlink', path)?.failure ?? this.#disk.unlinkNow(path);
  }

  setModifiedNow(path: string, ms: number): Failure | undefined {
    return this.#disk.setModifiedNow?.(path, ms);
  }

  mkdir(path: string, done: Done<undefined>): void {
    this.#void('mkdir', path, done, (then) => this.#disk.mkdir(path, then));
  }

  mkdirNow(path: string, mode?: number): Failure | undefined {
    return this.#faultOf('mkdir', path)?.failure ?? this.#disk.mkdirNow(path, mode);
  }

  rmdir(path: string, done: Done<undefined>): void {
    this.#void('unlink', path, done, (then) => this.#disk.rmdir(path, then));
  }

  syncDirectory(path: string, done: Done<undefined>): void {
    this.#void('syncDirectory', path, done, (then) => this.#disk.syncDirectory(path, then));
  }

  syncDirectoryNow(path: string): Failure | undefined {
    return this.#faultOf('syncDirectory', path)?.failure ?? this.#disk.syncDirectoryNow(path);
  }

  stat(path: string, done: Done<FileStat>): void {
    this.#disk.stat(path, (stat) => done(this.#faultOf('stat', path)?.failure ?? stat));
  }

  statNow(path: string): FileStat | Failure {
    return this.#faultOf('stat', path)?.failure ?? this.#disk.statNow(path);
  }

  freeBytes(directory: string, done: Done<number>): void {
    if (this.#disk.freeBytes !== undefined) this.#disk.freeBytes(directory, done);
    else this.#disk.stat(directory, () => done(Number.POSITIVE_INFINITY));
  }

  readDirectory(path: string, done: Done<readonly string[]>): void {
    this.#disk.readDirectory(path, (names) =>
      done(this.#faultOf('readDirectory', path)?.failure ?? names),
    );
  }

  readDirectoryNow(path: string): readonly string[] | Failure {
    return this.#faultOf('readDirectory', path)?.failure ?? this.#disk.readDirectoryNow(path);
  }

  loadTextNow(path: string): string | Failure {
    return this.#faultOf('read', path)?.failure ?? this.#disk.loadTextNow(path);
  }

  replaceTextNow(path: string, text: string): Failure | undefined {
    return this.#faultOf('replace', path)?.failure ?? this.#disk.replaceTextNow(path, text);
  }

  /**
   * Runs an asynchronous call that returns no value. A call that is chosen to fail is replaced by a
   * `stat`, so that the error arrives after the usual delay.
   */
  #void(
    call: DiskCall,
    path: string,
    done: Done<undefined>,
    begin: (then: Done<undefined>) => void,
  ): void {
    const fault = this.#faultOf(call, path);
    if (fault === undefined) begin(done);
    else this.#disk.stat('/', () => done(fault.failure));
  }
}

class FaultyFile implements File {
  readonly #file: File;
  readonly #path: string;
  readonly #faultOf: FaultOf;

  constructor(file: File, path: string, faultOf: FaultOf) {
    this.#file = file;
    this.#path = path;
    this.#faultOf = faultOf;
  }

  #fault(call: DiskCall): Fault | undefined {
    return this.#faultOf(call, this.#path);
  }

  write(bytes: Uint8Array, start: number, end: number, done: Done<undefined>): void {
    const fault = this.#fault('write');
    const to = fault === undefined ? end : Math.min(end, start + fault.doneBytes);
    this.#file.write(bytes, start, to, (result) => done(fault?.failure ?? result));
  }

  writeNow(bytes: Uint8Array, start: number, end: number): number | Failure {
    const fault = this.#fault('write');
    if (fault === undefined) return this.#file.writeNow(bytes, start, end);
    if (fault.doneBytes === 0) return fault.failure;
    return this.#file.writeNow(bytes, start, Math.min(end, start + fault.doneBytes));
  }

  readAt(
    position: number,
    bytes: Uint8Array,
    start: number,
    end: number,
    done: Done<number>,
  ): void {
    this.#file.readAt(position, bytes, start, end, (count) =>
      done(this.#fault('read')?.failure ?? count),
    );
  }

  readAtNow(position: number, bytes: Uint8Array, start: number, end: number): number | Failure {
    return this.#fault('read')?.failure ?? this.#file.readAtNow(position, bytes, start, end);
  }

  sync(done: Done<undefined>): void {
    const failed = this.#fault('sync')?.failure;
    if (failed === undefined) this.#file.sync(done);
    else this.#file.readAt(0, new Uint8Array(0), 0, 0, () => done(failed));
  }

  syncNow(): Failure | undefined {
    return this.#fault('sync')?.failure ?? this.#file.syncNow();
  }

  datasync(done: Done<undefined>): void {
    this.sync(done);
  }

  datasyncNow(): Failure | undefined {
    return this.#fault('sync')?.failure ?? this.#file.datasyncNow();
  }

  truncate(sizeBytes: number, done: Done<undefined>): void {
    const failed = this.#fault('truncate')?.failure;
    if (failed === undefined) this.#file.truncate(sizeBytes, done);
    else this.#file.readAt(0, new Uint8Array(0), 0, 0, () => done(failed));
  }

  truncateNow(sizeBytes: number): Failure | undefined {
    return this.#fault('truncate')?.failure ?? this.#file.truncateNow(sizeBytes);
  }

  close(done: Done<undefined>): void {
    const failed = this.#fault('close')?.failure;
    this.#file.close((result) => done(failed ?? result));
  }

  closeNow(): Failure | undefined {
    const failed = this.#fault('close')?.failure;
    return this.#file.closeNow() ?? failed;
  }
}
