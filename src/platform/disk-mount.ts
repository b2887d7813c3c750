/**
 * Performs the calls of `Mount` on a `Disk`. It does not isolate them: for a server, the real
 * platform runs this class in a helper process.
 */
import type { Disk, File, FileStat } from './disk.ts';
import { type Done, Failure, failure } from './failure.ts';
import {
  type FilePart,
  isInRange,
  type Mount,
  type MountCall,
  type MountListener,
  type MountRequest,
  type MountResult,
} from './mount.ts';
import { forEachParallel } from './parallel.ts';

const pageFiles = 250;

/** Visits the names in a directory, in any order. */
export type NameReader = (
  path: string,
  visit: (name: string) => void,
  done: Done<undefined>,
) => void;

interface DiskMountOptions {
  readonly readNames?: NameReader | undefined;
  readonly statsAtOnce?: number;
}

type Handlers = {
  readonly [Name in MountCall]: (
    request: MountRequest<Name>,
    listener: MountListener<MountResult<Name>>,
  ) => void;
};

export class DiskMount implements Mount {
  readonly #disk: Disk;
  readonly #readNames: NameReader;
  readonly #statsAtOnce: number;
  readonly #written = new Map<string, File>();

  constructor(
    disk: Disk,
    { readNames = wholeReader(disk), statsAtOnce = 8 }: DiskMountOptions = {},
  ) {
    this.#disk = disk;
    this.#readNames = readNames;
    this.#statsAtOnce = statsAtOnce;
  }

  readonly call: Mount['call'] = (name, request, listener) =>
    this.#handlers[name](request, listener);

  readonly #handlers: Handlers = {
    directories: ({ path }, { done, progressed }) =>
      this.#disk.readDirectory(path, (names) => {
        if (names instanceof Failure) {
          done(names);
          return;
        }
        const stated: Done<ReadonlyMap<string, FileStat>> = (stats) => {
          if (stats instanceof Failure) done(stats);
          else done(names.filter((name) => stats.get(name)?.kind === 'directory'));
        };
        this.#statAll(path, names, { done: stated, progressed });
      }),
    list: (request, listener) => this.#list(request, listener),
    read: (part, { done }) => this.#read(part, done),
    create: ({ path }, { done }) =>
      this.#close(path, () =>
        this.#disk.open(path, 'write', (file) => {
          if (file instanceof Failure) {
            done(file);
            return;
          }
          this.#written.set(path, file);
          done(undefined);
        }),
      ),
    append: ({ data, path, syncs }, { done }) => {
      const write: Done<Uint8Array> = (bytes) => {
        if (bytes instanceof Failure) {
          done(bytes);
          return;
        }
        this.#fileAt(path, done)?.write(bytes, 0, bytes.length, (failed) => {
          if (failed !== undefined || !syncs) done(failed ?? bytes.length);
          else this.#fileAt(path, done)?.datasync((unsynced) => done(unsynced ?? bytes.length));
        });
      };
      if ('path' in data) this.#read(data, write);
      else write(data);
    },
    close: ({ path }, { done }) =>
      this.#fileAt(path, done)?.sync((unsynced) =>
        this.#close(path, (unclosed) => done(unsynced ?? unclosed)),
      ),
    rename: ({ path, to }, { done }) => this.#disk.rename(path, to, this.#syncingParent(to, done)),
    mkdir: ({ path }, { done }) => this.#disk.mkdir(path, this.#syncingParent(path, done)),
    remove: ({ path }, { done }) => this.#close(path, () => this.#disk.unlink(path, done)),
  };

  #fileAt(path: string, failed: (failure: Failure) => void): File | undefined {
    const file = this.#written.get(path);
    // The `stat` only makes the callback asynchronous.
    if (file === undefined) this.#disk.stat(path, () => failed(failure('EBADF')));
    return file;
  }

  #close(path: string, done: Done<undefined>): void {
    const file = this.#written.get(path);
    this.#written.delete(path);
    if (file === undefined) done(undefined);
    else file.close(done);
  }

  #syncingParent(path: string, done: Done<undefined>): Done<undefined> {
    return (failed) => {
      if (failed !== undefined) done(failed);
      else this.#disk.syncDirectory(path.slice(0, path.lastIndexOf('/')) || '/', done);
    };
  }

  #read({ at, bytesMax, path }: FilePart, done: Done<Uint8Array>): void {
    this.#disk.open(path, 'read', (file) => {
      if (file instanceof Failure) {
        done(file);
        return;
      }
      const bytes = new Uint8Array(bytesMax);
      file.readAt(at, bytes, 0, bytesMax, (count) =>
        file.close(() => done(count instanceof Failure ? count : bytes.subarray(0, count))),
      );
    });
  }

  #list(
    { countMax, path, range }: MountRequest<'list'>,
    { done, progressed }: MountListener<MountResult<'list'>>,
  ): void {
    const names: string[] = [];
    let last: string | undefined;
    let visited = 0;
    const trim = (): void => {
      if (names.sort().length <= countMax) return;
      names.length = countMax;
      last = names.at(-1);
    };
    const visit = (name: string): void => {
      if (++visited % (16 * pageFiles) === 0) progressed();
      if (!isInRange(name, range) || (last !== undefined && name > last)) return;
      if (names.push(name) === 2 * countMax) trim();
    };
    const stated: Done<ReadonlyMap<string, FileStat>> = (stats) => {
      if (stats instanceof Failure) {
        done(stats);
        return;
      }
      const files = names.flatMap((name) => {
        const stat = stats.get(name);
        return stat?.kind === 'file' ? { name, sizeBytes: stat.sizeBytes } : [];
      });
      const pages = Array.from({ length: Math.ceil(files.length / pageFiles) }, (_, i) =>
        JSON.stringify(files.slice(i * pageFiles, (i + 1) * pageFiles)),
      );
      done({ pages, last, visited });
    };
    this.#readNames(path, visit, (failed) => {
      if (failed !== undefined) {
        done(failed);
        return;
      }
      trim();
      this.#statAll(path, names, { done: stated, progressed });
    });
  }

  /** Leaves out a name that has vanished, or that this user may not examine. */
  #statAll(
    path: string,
    names: readonly string[],
    { done, progressed }: MountListener<ReadonlyMap<string, FileStat>>,
  ): void {
    const stats = new Map<string, FileStat>();
    const run = (name: string, next: Done<undefined>): void =>
      this.#disk.stat(`${path}/${name}`, (stat) => {
        if (stat instanceof Failure) {
          next(stat.code === 'EIO' ? stat : undefined);
          return;
        }
        if (stats.set(name, stat).size % pageFiles === 0) progressed();
        next(undefined);
      });
    forEachParallel(names, { atOnce: this.#statsAtOnce, run }, (failed) => done(failed ?? stats));
  }
}

function wholeReader(disk: Disk): NameReader {
  return (path, visit, done) =>
    disk.readDirectory(path, (names) => {
      if (names instanceof Failure) {
        done(names);
        return;
      }
      for (const name of names) visit(name);
      done(undefined);
    });
}
