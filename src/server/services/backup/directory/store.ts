/**
 * Stores backups in a directory, either local or on a mounted file system.
 *
 *   DIRECTORY/SERVER/2026-12-21T14-00-00.125Z-….rdb
 *
 * A file has the suffix `.part` until it is complete and fsynced. Old change files are in
 * subdirectories; see `archive.ts`.
 */

import type { Clock } from '../../../../common/platform/clock.ts';
import { type Done, Failure } from '../../../../common/platform/failure.ts';
import type { FilePart, Mount } from '../../../../common/platform/mount.ts';
import { forEachParallel } from '../../../../common/platform/parallel.ts';
import { changesUpTo } from '../listing.ts';
import type { Archiving, BackupStore, Scan, StoredFile, Upload } from '../store.ts';
import { isUnanswered } from '../transfer/silence.ts';
import { TimedMount } from '../transfer/timed-mount.ts';
import { Archive, archivedName, isMissing } from './archive.ts';

const partial = '.part';
const executeBits = 0o111;
/** These small files may be written during the first listing. */
const partialRecord = /^\.history_|\.(slots|shard|settings)(\.age)?\.part$/;
/** Each batch of a listing costs a pass over the whole directory. */
const batchFiles = 10_000;
const readerBatchFiles = 500_000;
/** Files are copied and synced in steps of this size. */
const stepBytes = 4 * 1024 * 1024;

export interface DirectoryOptions {
  readonly mount: Mount;
  readonly clock: Clock;
  /** An absolute path. */
  readonly root: string;
  readonly syncsOften: () => boolean;
  /** The permissions of new directories. New files get them without the execute bits. */
  readonly mode: () => number;
}

/** A file that is being written. */
interface Output {
  readonly path: string;
  isOpen: boolean;
  unsyncedBytes: number;
}

export class DirectoryStore implements BackupStore {
  readonly #archive: Archive;
  readonly #options: DirectoryOptions;
  readonly #mount: TimedMount;
  readonly #root: string;

  constructor(options: DirectoryOptions) {
    this.#options = options;
    this.#mount = new TimedMount(options.mount, options.clock);
    this.#archive = new Archive(this.#mount, options.clock);
    this.#root = options.root.replace(/\/+$/, '');
  }

  get silentMs(): number {
    return this.#mount.silence.ms;
  }

  get namesPerScan(): number {
    return this.#archive.unarchivedNames;
  }

  directories(done: Done<readonly string[]>): void {
    this.#mount.call('directories', { path: this.#root || '/' }, done);
  }

  scan(directory: string, scan: Scan, done: Done<undefined>): void {
    const { after, before, except, isForReading, visit } = scan;
    const countMax = isForReading ? readerBatchFiles : batchFiles;
    const path = `${this.#root}/${directory}`;
    const listing = { path, range: { after, before, except }, countMax };
    const pages = scan.isAside ? this.#archive.listAside(listing) : this.#archive.list(listing);
    const read: Done<readonly StoredFile[]> = (files) => {
      if (files instanceof Failure) done(files);
      else if (files.length === 0) done(undefined);
      else visit(files, (failed) => (failed === undefined ? pages(read) : done(failed)));
    };
    pages(read);
  }

  archive(directory: string, archiving: Archiving, done: Done<undefined>): void {
    const mode = this.#options.mode();
    this.#archive.update({ path: `${this.#root}/${directory}`, mode }, archiving, done);
  }

  tidy(directory: string, isOwn: (name: string) => boolean, done: Done<undefined>): void {
    const run = (file: StoredFile, next: Done<undefined>): void =>
      this.remove(directory, file, () => next(undefined));
    const visit: Scan['visit'] = (files, next) => {
      const left = files.filter(
        ({ name }) => name.endsWith(partial) && !partialRecord.test(name) && isOwn(name),
      );
      forEachParallel(left, { atOnce: 1, run }, next);
    };
    this.scan(directory, { after: '', except: changesUpTo(), visit }, done);
  }

  put(directory: string, name: string, bytes: Uint8Array, done: Done<undefined>): void {
    const upload = this.upload(directory, name);
    upload.write(bytes, (failed) => upload.end(failed, done));
  }

  putFile(directory: string, name: string, path: string, done: Done<undefined>): void {
    const output = outputAt(this.#path(directory, name + partial));
    this.#copy(path, output, (failed) => this.#publish(output, failed, done));
  }

  upload(directory: string, name: string): Upload {
    const output = outputAt(this.#path(directory, name + partial));
    return {
      write: (bytes, done) =>
        this.#append(output, bytes, (count) => done(count instanceof Failure ? count : undefined)),
      end: (failed, done) => this.#publish(output, failed, done),
    };
  }

  getFile(directory: string, name: string, path: string, done: Done<undefined>): void {
    const output = outputAt(path);
    this.#copy(this.#path(directory, name), output, (failed) => this.#close(output, failed, done));
  }

  #copy(path: string, output: Output, done: Done<undefined>): void {
    const step = (at: number): void =>
      this.#append(output, { path, at, bytesMax: stepBytes }, (count) => {
        if (count instanceof Failure) done(count);
        else if (count < stepBytes) done(undefined);
        else step(at + count);
      });
    step(0);
  }

  #append(output: Output, data: Uint8Array | FilePart, done: Done<number>): void {
    const { path } = output;
    if (!output.isOpen) {
      this.#create(path, (failed) => {
        if (failed !== undefined) {
          done(failed);
          return;
        }
        output.isOpen = true;
        this.#append(output, data, done);
      });
      return;
    }
    const transitBytes = 'path' in data ? data.bytesMax : data.length;
    const syncs = output.unsyncedBytes >= stepBytes && this.#options.syncsOften();
    this.#mount.call('append', { path, data, syncs, transitBytes }, (count) => {
      if (!(count instanceof Failure))
        output.unsyncedBytes = syncs ? 0 : output.unsyncedBytes + count;
      done(count);
    });
  }

  /**
   * Creates the server's directory but never the root directory, so that nothing is written if the
   * backup disk is not mounted.
   */
  #create(path: string, done: Done<undefined>): void {
    const mode = this.#options.mode();
    const file = { path, mode: mode & ~executeBits };
    this.#mount.call('create', file, (failed) => {
      if (!isMissing(failed) || !path.startsWith(`${this.#root}/`)) {
        done(failed);
        return;
      }
      this.#makeParent(path, mode, (unmade) =>
        unmade === undefined ? this.#mount.call('create', file, done) : done(unmade),
      );
    });
  }

  #makeParent(child: string, mode: number, done: Done<undefined>): void {
    const path = child.slice(0, child.lastIndexOf('/'));
    const make = (next: Done<undefined>): void =>
      this.#mount.call('mkdir', { path, mode }, (failed) =>
        next(failed?.code === 'EEXIST' ? undefined : failed),
      );
    make((failed) => {
      if (failed === undefined || !isMissing(failed)) done(failed);
      else if (path.lastIndexOf('/') > this.#root.length)
        this.#makeParent(path, mode, (unmade) => (unmade ? done(unmade) : make(done)));
      else done(new Failure('ENOENT', `${failed.message}: ${this.#root} does not exist`));
    });
  }

  #close(output: Output, failed: Failure | undefined, done: Done<undefined>): void {
    const { path, unsyncedBytes: transitBytes } = output;
    const end = this.#discardingOnFailure(output, done);
    if (failed === undefined) this.#mount.call('close', { path, transitBytes }, end);
    else end(failed);
  }

  #publish(output: Output, failed: Failure | undefined, done: Done<undefined>): void {
    const { path } = output;
    this.#close(output, failed, (unclosed) => {
      if (unclosed !== undefined) {
        done(unclosed);
        return;
      }
      const to = path.slice(0, -partial.length);
      this.#mount.call('rename', { path, to }, this.#discardingOnFailure(output, done));
    });
  }

  /** If the mount has been reset, the file is left to a retry or to pruning. */
  #discardingOnFailure({ isOpen, path }: Output, done: Done<undefined>): Done<undefined> {
    return (failed) => {
      if (failed === undefined || !isOpen || isUnanswered(failed)) done(failed);
      else this.#mount.call('remove', { path }, () => done(failed));
    };
  }

  readAt(
    directory: string,
    name: string,
    { at, bytesMax }: { readonly at: number; readonly bytesMax: number },
    done: Done<Uint8Array>,
  ): void {
    const read = (place: string, then: Done<Uint8Array>): void => {
      const path = this.#path(directory, place);
      this.#mount.call('read', { path, at, bytesMax, transitBytes: bytesMax }, then);
    };
    read(name, (bytes) => {
      const archived = isMissing(bytes) ? archivedName(name) : undefined;
      if (archived === undefined) done(bytes);
      else read(archived, done);
    });
  }

  remove(directory: string, { name }: StoredFile, done: Done<undefined>): void {
    const run = (place: string, next: Done<undefined>): void =>
      this.#mount.call('remove', { path: this.#path(directory, place) }, (failed) =>
        next(isMissing(failed) ? undefined : failed),
      );
    forEachParallel([name, archivedName(name) ?? []].flat(), { atOnce: 1, run }, done);
  }

  #path(directory: string, name: string): string {
    return `${this.#root}/${directory}/${name}`;
  }
}

function outputAt(path: string): Output {
  return { path, isOpen: false, unsyncedBytes: 0 };
}
