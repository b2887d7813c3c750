/**
 * A machine's simulated disk: a map from absolute paths to files and directories.
 *
 * (1) After a power failure, each file keeps its synced contents and a random part of its later
 *     changes (`inode.ts`). The unsynced directory changes survive in order, up to a random point.
 * (2) A process accesses the disk through a `SimDrive`, which resolves paths against the process's
 *     working directory. Asynchronous calls complete after a delay in virtual time, or never if the
 *     process exits first.
 */
import { assert } from '../../../common/base/assert.ts';
import { latin1 } from '../../../common/base/bytes.ts';
import type { Prng } from '../../../common/base/prng.ts';
import type { Disk, FileStat, OpenHow } from '../../../common/platform/disk.ts';
import { type Failure, type FailureCode, failure } from '../../../common/platform/failure.ts';
import type { SimHost } from '../host.ts';
import type { Machine, SimProcess } from '../machine.ts';
import { SimDrive } from './drive.ts';
import { type CrashResidue, Inode } from './inode.ts';

type Entry = Inode | 'directory';

/** A directory change that a power failure can undo until the directory is synced. */
interface NameChange {
  readonly directory: string;
  apply(names: Map<string, Entry>): void;
}

const resolvedMax = 1000;

export class SimDisk {
  /**
   * A power failure keeps a file's unsynced changes up to a random point. These are the options for
   * what happens to the remaining changes. One option is chosen at random for each file.
   */
  remains: readonly CrashResidue[] = ['nothing'];
  /** Limit on the total size of all files. Writes beyond it fail. */
  quotaBytes = Number.POSITIVE_INFINITY;
  /** An fsync does not return before this virtual time. */
  stalledUntilUs = 0;
  readonly #machine: Machine;
  readonly #random: Prng;
  #names = new Map<string, Entry>([['/', 'directory']]);
  readonly #durableNames = new Map<string, Entry>([['/', 'directory']]);
  #changes: NameChange[] = [];
  /** Results of `resolve` for one directory. A server looks at the same files on every tick. */
  readonly #resolved = new Map<string, string>();
  #resolvedIn = '';

  constructor(machine: Machine, random: Prng) {
    this.#machine = machine;
    this.#random = random;
  }

  driveOf(simProcess: SimProcess, host: SimHost): Disk {
    return new SimDrive(this, simProcess, host, this.#random.fork());
  }

  /** Returns the absolute path, with `.` and `..` resolved. */
  resolve(directory: string, path: string): string {
    if (directory !== this.#resolvedIn || this.#resolved.size === resolvedMax) {
      this.#resolvedIn = directory;
      this.#resolved.clear();
    }
    let full = this.#resolved.get(path);
    if (full === undefined) {
      full = normalized(path.startsWith('/') ? path : `${directory}/${path}`);
      this.#resolved.set(path, full);
    }
    return full;
  }

  kindOf(path: string): 'file' | 'directory' | undefined {
    const entry = this.#names.get(path);
    if (entry === undefined) return undefined;
    return entry === 'directory' ? 'directory' : 'file';
  }

  /** Bytes left under the quota. */
  get freeBytes(): number {
    if (this.quotaBytes === Number.POSITIVE_INFINITY) return this.quotaBytes;
    return Math.max(0, this.quotaBytes - this.usedBytes);
  }

  get usedBytes(): number {
    let bytes = 0;
    for (const entry of this.#names.values()) if (entry instanceof Inode) bytes += entry.size;
    return bytes;
  }

  /** Returns the contents of a file, for tests. */
  contentOf(path: string): Uint8Array | undefined {
    const entry = this.#names.get(path);
    return entry instanceof Inode ? entry.content() : undefined;
  }

  /** Returns true if the synced contents of some file contain `text`. */
  keeps(text: string): boolean {
    for (const entry of this.#durableNames.values()) {
      if (entry === 'directory') continue;
      const content = entry.durableContent();
      if (latin1(content, 0, content.length).includes(text)) return true;
    }
    return false;
  }

  open(path: string, how: OpenHow): Inode | Failure {
    const found = this.#find(path);
    if (found === 'directory') return failure('EISDIR');
    if (found instanceof Inode) {
      if (how === 'write') found.truncate(0);
      return found;
    }
    if (how === 'read' || !this.#hasDirectory(path)) return found;
    const inode = new Inode(this.#machine.world.wallMs);
    this.#change({ directory: directoryOf(path), apply: (names) => names.set(path, inode) });
    return inode;
  }

  readAll(path: string): Uint8Array | Failure {
    const found = this.#find(path);
    if (found === 'directory') return failure('EISDIR');
    return found instanceof Inode ? found.content() : found;
  }

  rename(from: string, to: string): Failure | undefined {
    const found = this.#find(from);
    if (found !== 'directory' && !(found instanceof Inode)) return found;
    if (!this.#hasDirectory(to)) return this.#missing(to);
    if ((this.#names.get(to) === 'directory') !== (found === 'directory')) {
      if (this.#names.has(to)) return failure(found === 'directory' ? 'ENOTDIR' : 'EISDIR');
    }
    if (found === 'directory' && this.#below(to).length > 0) return failure('ENOTEMPTY');
    // Syncing the destination directory makes the renamed entry durable, even if the source
    // directory was never synced.
    const moved = [from, ...(found === 'directory' ? this.#below(from) : [])].map((path) => ({
      path,
      entry: this.#names.get(path),
    }));
    this.#change({
      directory: directoryOf(to),
      apply(names) {
        for (const { entry, path } of moved) {
          names.delete(path);
          if (entry !== undefined) names.set(to + path.slice(from.length), entry);
        }
      },
    });
    return undefined;
  }

  link(from: string, to: string): Failure | undefined {
    const found = this.#find(from);
    if (!(found instanceof Inode)) return found === 'directory' ? failure('EPERM') : found;
    if (this.#names.has(to)) return failure('EEXIST');
    this.#change({ directory: directoryOf(to), apply: (names) => names.set(to, found) });
    return undefined;
  }

  unlink(path: string): Failure | undefined {
    const found = this.#find(path);
    if (found === 'directory') return failure('EISDIR');
    if (!(found instanceof Inode)) return found;
    this.#change({ directory: directoryOf(path), apply: (names) => names.delete(path) });
    return undefined;
  }

  mkdir(path: string): Failure | undefined {
    if (this.#names.has(path)) return failure('EEXIST');
    if (!this.#hasDirectory(path)) return this.#missing(path);
    this.#change({ directory: directoryOf(path), apply: (names) => names.set(path, 'directory') });
    return undefined;
  }

  rmdir(path: string): Failure | undefined {
    if (this.#below(path).length > 0) return failure('ENOTEMPTY');
    // A power failure cannot bring the files back without their directory.
    const failed = this.syncDirectory(path);
    if (failed !== undefined) return failed;
    this.#change({ directory: directoryOf(path), apply: (names) => names.delete(path) });
    return undefined;
  }

  syncDirectory(path: string): Failure | undefined {
    const found = this.#find(path);
    if (found !== 'directory') return found instanceof Inode ? failure('ENOTDIR') : found;
    for (const change of this.#changes) {
      if (change.directory === path) change.apply(this.#durableNames);
    }
    this.#changes = this.#changes.filter((change) => change.directory !== path);
    return undefined;
  }

  stat(path: string): FileStat | Failure {
    const found = this.#find(path);
    if (found === 'directory') {
      return { kind: 'directory', sizeBytes: 4096, mode: 0o755, modifiedMs: 0 };
    }
    if (!(found instanceof Inode)) return found;
    const { createdMs, size, modifiedMs } = found;
    return { kind: 'file', sizeBytes: size, mode: 0o644, modifiedMs, createdMs };
  }

  setModified(path: string, ms: number): Failure | undefined {
    const found = this.#find(path);
    if (found instanceof Inode) found.modifiedMs = ms;
    else if (found !== 'directory') return found;
    return undefined;
  }

  readDirectory(path: string): readonly string[] | Failure {
    const found = this.#find(path);
    if (found !== 'directory') return found instanceof Inode ? failure('ENOTDIR') : found;
    const prefix = path === '/' ? path : `${path}/`;
    const names: string[] = [];
    for (const name of this.#names.keys()) {
      if (name !== '/' && name.startsWith(prefix) && !name.includes('/', prefix.length))
        names.push(name.slice(prefix.length));
    }
    return names.sort();
  }

  /** Simulates a power failure. See (1). */
  crash(): void {
    const kept = this.#changes.slice(0, this.#random.below(this.#changes.length + 1));
    for (const change of kept) change.apply(this.#durableNames);
    this.#changes = [];
    this.#names = new Map(this.#durableNames);
    for (const inode of new Set(this.#names.values())) {
      if (inode instanceof Inode) {
        inode.crash(this.#random, this.remains[this.#random.below(this.remains.length)]);
      }
    }
  }

  /** Truncates each file whose path has this ending at the hole that a power failure has left. */
  truncateAtHoles(ending: string): void {
    for (const [path, entry] of this.#names) {
      if (entry instanceof Inode && path.endsWith(ending)) entry.truncateAtHole();
    }
  }

  #change(change: NameChange): void {
    change.apply(this.#names);
    this.#changes.push(change);
  }

  #find(path: string): Entry | Failure {
    return this.#names.get(path) ?? this.#missing(path);
  }

  /** Returns the error for a path that does not exist. */
  #missing(path: string): Failure {
    let directory = directoryOf(path);
    while (!this.#names.has(directory)) directory = directoryOf(directory);
    const code: FailureCode = this.#names.get(directory) === 'directory' ? 'ENOENT' : 'ENOTDIR';
    return failure(code);
  }

  #hasDirectory(path: string): boolean {
    return this.#names.get(directoryOf(path)) === 'directory';
  }

  #below(path: string): string[] {
    return [...this.#names.keys()].filter((name) => name.startsWith(`${path}/`));
  }
}

function normalized(path: string): string {
  const parts: string[] = [];
  for (const part of path.split('/')) {
    if (part === '..') parts.pop();
    else if (part !== '' && part !== '.') parts.push(part);
  }
  return `/${parts.join('/')}`;
}

function directoryOf(path: string): string {
  assert(path.startsWith('/'), 'disk: a full path');
  return path.slice(0, path.lastIndexOf('/')) || '/';
}
