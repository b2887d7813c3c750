/**
 * The owner of the files in `dir`: it names, publishes, keeps and removes them.
 *
 *   temporary   incomplete; removed after a failure, or at the next start (`leftovers.ts`)
 *   necessary   the RDB file, the AOF and Raft's files; written through `disk`
 *   kept        data that the server would otherwise have destroyed (`kept-copies.ts`)
 *
 * Older files are removed for their number only after the new one is durable.
 *
 * (1) A file gets its final name only when it is complete and synced.
 * (2) Every kept file has a name by which `kept` finds it. The directory is the only record, so an
 *     operator may move or delete such a file at any time.
 * (3) A kept file is no more accessible than the RDB file, the AOF or Raft's directory.
 */
import { assert } from '../../../common/base/assert.ts';
import type { Disk } from '../../../common/platform/disk.ts';
import { Failure } from '../../../common/platform/failure.ts';
import type { Platform } from '../../../common/platform/platform.ts';
import type { Config } from '../../engine/config/config.ts';
import type { Engine } from '../../engine/engine.ts';
import {
  formatManifest,
  loadedFiles,
  type Manifest,
  manifestName,
  withoutHistory,
} from '../aof/manifest.ts';
import { pathIn } from '../rdb-file.ts';
import { Budget } from './budget.ts';
import { findKept, type KeptFile, surplusCopies } from './kept-copies.ts';
import {
  aofCopyName,
  type DataNames,
  parseKeptName,
  raftDirectoryName,
  rdbCopyName,
  type TemporaryKind,
  temporaryName,
} from './names.ts';
import { withPriority } from './priority-disk.ts';
import { directoryOf, publishCopyNow, publishNow } from './publish.ts';

export interface DirectoryHost {
  readonly platform: Platform;
  readonly config: Config;
  readonly engine: Pick<Engine, 'keyspace' | 'log' | 'monotonicUs'>;
  event(work: () => void): void;
}

const [groupBits, otherBits] = [0o070, 0o007];
const lostWritesFilesMax = 32;

export class DataDirectory {
  readonly budget: Budget;
  /** For necessary files: when it is full, optional files give way. */
  readonly disk: Disk;
  readonly #host: DirectoryHost;

  constructor(host: DirectoryHost) {
    this.#host = host;
    this.budget = new Budget(host, this);
    this.disk = withPriority(host.platform.disk, (path) => this.budget.makeRoom(path));
  }

  // Names.

  get path(): string {
    return this.#host.platform.host.currentDirectory();
  }

  get rdbPath(): string {
    return this.pathOf(this.#names.rdb);
  }

  pathOf(name: string): string {
    return pathIn(this.path, name);
  }

  temporaryName(kind: TemporaryKind, number?: number): string {
    return temporaryName(kind, this.#host.platform.host.fileMark, number);
  }

  temporaryPath(kind: TemporaryKind, number?: number): string {
    return this.pathOf(this.temporaryName(kind, number));
  }

  /** Returns an unused path for a copy of the RDB file. */
  newCopyPath(original: string = this.rdbPath): string {
    for (let ms = this.#host.engine.keyspace.nowMs; ; ms++) {
      const copy = rdbCopyName(original, ms);
      if (this.disk.statNow(copy) instanceof Failure) return copy;
    }
  }

  get #names(): DataNames {
    const { config } = this.#host;
    return {
      rdb: config.text('dbfilename'),
      aofDirectory: config.text('appenddirname'),
      aof: config.text('appendfilename'),
    };
  }

  // Kept files.

  /** Returns the kept files, oldest first. */
  kept(): KeptFile[] {
    return findKept(this.disk, this.path, this.#names);
  }

  /** Publishes the synced file `from` as the kept file `path`. */
  keep(from: string, path: string): Failure | undefined {
    const failed = publishNow(this.disk, { from, to: path });
    if (failed === undefined) this.#admit(path);
    return failed;
  }

  /** Keeps a copy of `original` as `name`. */
  keepCopy(original: string, name: string): Failure | undefined {
    const move = { from: this.temporaryPath('copy'), to: this.pathOf(name) };
    const failed = publishCopyNow(this.#host.platform.disk, original, move);
    if (failed === undefined) this.#admit(move.to);
    return failed;
  }

  /** Publishes `text` as the kept file `name`. */
  keepText(name: string, text: string): Failure | undefined {
    assert(parseKeptName(name, this.#names) !== undefined, 'directory: a kept file can be found');
    const failed = this.disk.replaceTextNow(this.pathOf(name), text);
    if (failed === undefined) this.#admit(this.pathOf(name));
    return failed;
  }

  /**
   * Renames `from` to `path`, and keeps the RDB file that is there. Returns the path of the copy,
   * or undefined if there was no file. The caller syncs the directory.
   */
  replaceAndKeep(from: string, path: string): string | Failure | undefined {
    const { disk } = this.#host.platform;
    const copy = this.newCopyPath(path);
    // With a link, a crash cannot leave the directory without an RDB file.
    const isLinked = disk.linkNow(path, copy) === undefined;
    const unmoved = isLinked ? undefined : disk.renameNow(path, copy);
    // Another server in the directory may have just moved the file.
    if (unmoved !== undefined)
      return unmoved.code === 'ENOENT' ? disk.renameNow(from, path) : unmoved;
    const failed = disk.renameNow(from, path);
    if (failed !== undefined && isLinked) disk.unlinkNow(copy);
    else if (failed !== undefined) disk.renameNow(copy, path);
    else if (disk.syncDirectoryNow(directoryOf(path)) === undefined) this.#admit(copy);
    return failed ?? copy;
  }

  /** Moves the files of an AOF that no manifest lists any more. Returns their new directory. */
  keepAof(manifest: Manifest): string | Failure {
    const { disk } = this.#host.platform;
    const { aof, aofDirectory } = this.#names;
    const original = this.pathOf(aofDirectory);
    let number = 1;
    while (this.#isInUse(aofCopyName(original, number))) number++;
    const path = aofCopyName(original, number);
    disk.mkdirNow(path);
    const text = formatManifest(withoutHistory(manifest));
    let failed = disk.syncDirectoryNow(this.path);
    failed ??= disk.replaceTextNow(pathIn(path, manifestName(aof)), text);
    for (const { name } of loadedFiles(manifest)) {
      failed ??= disk.renameNow(pathIn(original, name), pathIn(path, name));
    }
    failed ??= disk.syncDirectoryNow(path);
    if (failed === undefined) this.#admit(path);
    return failed ?? path;
  }

  /** A removed copy leaves its empty directory, which is used again. */
  #isInUse(directory: string): boolean {
    if (this.disk.statNow(directory) instanceof Failure) return false;
    const names = this.disk.readDirectoryNow(directory);
    return names instanceof Failure || names.length > 0;
  }

  remove({ files }: KeptFile): Failure | undefined {
    return files.map((file) => this.disk.unlinkNow(file)).find((failed) => failed !== undefined);
  }

  /** Takes from a file the permissions that the data files lack; see (3). */
  restrict(path: string): void {
    const { aofDirectory, rdb } = this.#names;
    const own = this.disk.statNow(path);
    if (own instanceof Failure) return;
    let { mode } = own;
    for (const name of [rdb, aofDirectory, raftDirectoryName]) {
      const stat = this.disk.statNow(this.pathOf(name));
      if (stat instanceof Failure) continue;
      for (const bits of [groupBits, otherBits]) if ((stat.mode & bits) === 0) mode &= ~bits;
    }
    assert((mode & ~own.mode) === 0, 'directory: a kept file gains no permission');
    if (mode !== own.mode) this.#host.platform.disk.chmodNow?.(path, mode);
  }

  /** Removes the files that the new kept file at `path` displaces. */
  #admit(path: string): void {
    const { config, engine } = this.#host;
    this.restrict(path);
    this.budget.keptFileAdded();
    const all = this.kept();
    const added = all.find((file) => file.path === path);
    if (added === undefined) return;
    // The clock may have been set back.
    const files = [...all.filter((file) => file.cause === added.cause && file !== added), added];
    if (added.cause === 'lost-writes') {
      for (const old of files.slice(0, -lostWritesFilesMax)) this.remove(old);
    } else if (added.cause === 'replaced-data' || added.cause === 'replaced-aof') {
      for (const old of surplusCopies(files, config.integer('previous-data-copies'))) {
        assert(old !== added, 'directory: the newest copy stays');
        engine.log('notice', `Removing ${old.path} because of previous-data-copies`);
        this.remove(old);
      }
    }
  }
}
