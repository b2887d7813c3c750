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
const movesPerReport = 16;
/** POSIX allows either of the last two for a directory with entries. */
const unremovedCodes = ['ENOENT', 'ENOTEMPTY', 'EEXIST'];

/** Visits the names in a directory, in any order, until `visit` returns false. */
export type NameReader = (
  path: string,
  visit: (name: string) => boolean,
  done: Done<undefined>,
) => void;

interface DiskMountOptions {
  readonly readNames?: NameReader | undefined;
  readonly statsAtOnce?: number;
  readonly movesPerCall?: number;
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
  readonly #movesPerCall: number;
  readonly #written = new Map<string, File>();

  constructor(
    disk: Disk,
    {
      movesPerCall = 10_000,
      readNames = wholeReader(disk),
      statsAtOnce = 8,
    }: DiskMountOptions = {},
  ) {
    this.#disk = disk;
    this.#readNames = readNames;
    this.#statsAtOnce = statsAtOnce;
    this.#movesPerCall = movesPerCall;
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
    create: ({ mode, path }, { done }) => {
      const opened: Done<File> = (file) => {
        if (!(file instanceof Failure)) this.#written.set(path, file);
        done(file instanceof Failure ? file : undefined);
      };
      this.#close(path, () => this.#disk.open(path, 'write', opened, mode));
    },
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
    mkdir: ({ mode, path }, { done }) =>
      this.#disk.mkdir(path, this.#syncingParent(path, done), mode),
    remove: ({ path }, { done }) => this.#close(path, () => this.#disk.unlink(path, done)),
    removeIfEmpty: ({ path }, { done }) =>
      this.#disk.rmdir(path, (failed) =>
        done(unremovedCodes.includes(failed?.code ?? '') ? undefined : failed),
      ),
    distribute: (request, listener) => this.#distribute(request, listener),
  };

  #distribute(
    { before, directory, mode, path, pattern }: MountRequest<'distribute'>,
    { done, progressed }: MountListener<boolean>,
  ): void {
    const expression = new RegExp(pattern);
    const groups = new Map<string, string[]>();
    let [visited, found, moved] = [0, 0, 0];
    const visit = (name: string): boolean => {
      if (++visited % (16 * pageFiles) === 0) progressed();
      if (name >= before || !expression.test(name)) return true;
      const to = name.replace(expression, directory);
      if (groups.get(to)?.push(name) === undefined) groups.set(to, [name]);
      return ++found < this.#movesPerCall;
    };
    const moveGroup = ([to, names]: [string, string[]], next: Done<undefined>): void => {
      const run = (name: string, renamed: Done<undefined>): void =>
        this.#disk.rename(`${path}/${name}`, `${path}/${to}/${name}`, (failed) => {
          if (failed === undefined && ++moved % movesPerReport === 0) progressed();
          // Another process may have moved or removed the file.
          renamed(failed?.code === 'ENOENT' ? undefined : failed);
        });
      this.#makeBelow({ path, mode }, to, (unmade) => {
        if (unmade !== undefined) next(unmade);
        else
          forEachParallel(names, { atOnce: 1, run }, this.#syncingParent(`${path}/${to}/`, next));
      });
    };
    const end: Done<undefined> = (failed) =>
      done(failed ?? (found === this.#movesPerCall && moved > 0));
    this.#readNames(path, visit, (failed) => {
      if (failed !== undefined) done(failed);
      else forEachParallel([...groups], { atOnce: 1, run: moveGroup }, end);
    });
  }

  #makeBelow(
    { mode, path: root }: MountRequest<'mkdir'>,
    relative: string,
    done: Done<undefined>,
  ): void {
    const paths = relative.split('/').map((_, i, all) => [root, ...all.slice(0, i + 1)].join('/'));
    const run = (path: string, next: Done<undefined>): void =>
      this.#disk.mkdir(
        path,
        (failed) =>
          failed?.code === 'EEXIST' ? next(undefined) : this.#syncingParent(path, next)(failed),
        mode,
      );
    forEachParallel(paths, { atOnce: 1, run }, done);
  }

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
    const visit = (name: string): boolean => {
      if (++visited % (16 * pageFiles) === 0) progressed();
      if (!isInRange(name, range) || (last !== undefined && name > last)) return true;
      if (names.push(name) === 2 * countMax) trim();
      return true;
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
      for (const name of names) if (!visit(name)) break;
      done(undefined);
    });
}
