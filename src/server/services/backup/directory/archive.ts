/**
 * A directory can only be read whole, so old change files are moved to one subdirectory per hour:
 *
 *   SERVER/changes/2026-12-21/14/2026-12-21T14-00-05.130Z-5f0c9a1e-17.aof
 *
 * (1) Files move only into the archive. A reader that looks in the server's directory first
 *     therefore finds each file, even while another process moves it.
 * (2) A file may be in both places, for example in a copy that rsync has updated.
 */
import type { Clock } from '../../../../common/platform/clock.ts';
import { type Done, Failure } from '../../../../common/platform/failure.ts';
import type { MountRequest, NameRange } from '../../../../common/platform/mount.ts';
import { forEachParallel } from '../../../../common/platform/parallel.ts';
import { nameFrom } from '../listing.ts';
import { type Archiving, archivedAgeMsMin } from '../store.ts';
import type { TimedMount } from '../transfer/timed-mount.ts';
import { chained, merged, type Pages } from './pages.ts';

const archiveName = 'changes';
const changeFile = /^(\d{4}-\d\d-\d\d)T(\d\d)-.*\.aof(?:\.age)?$/;
const hourDirectory = `${archiveName}/$1/$2`;
/** The names of a day's and an hour's directory, and what follows them in the name of a file. */
const levels = [
  { pattern: /^\d{4}-\d\d-\d\d$/, separator: 'T' },
  { pattern: /^\d\d$/, separator: '-' },
];

type Listing = MountRequest<'list'>;

/** The archive, a day or an hour. The names of all files below it start with `prefix`. */
interface Branch {
  readonly path: string;
  readonly prefix: string;
  readonly depth: number;
}

export class Archive {
  /** The number of names in the server's directory that was last listed. */
  unarchivedNames = 0;
  readonly #mount: TimedMount;
  readonly #clock: Clock;

  constructor(mount: TimedMount, clock: Clock) {
    this.#mount = mount;
    this.#clock = clock;
  }

  /** Lists a server's directory together with its archive; see (1). */
  list(listing: Listing): Pages {
    return this.#batches(listing, (files, range, visited) => {
      this.unarchivedNames = visited;
      const [, after] = [range.after, range.except?.until ?? ''].sort();
      // The other half of the age allows for the clock of the server that has moved the files.
      if (after > nameFrom(this.#clock.nowMs() - archivedAgeMsMin / 2)) return files;
      const old = { ...listing, range: { ...range, after } };
      return merged([files, this.#listBranch(rootOf(listing.path), old)]);
    });
  }

  /** Lists a directory that has no archive. */
  listAside(listing: Listing): Pages {
    return this.#batches(listing, (files) => files);
  }

  #listBranch(branch: Branch, listing: Listing): Pages {
    if (branch.depth === levels.length) return this.listAside({ ...listing, path: branch.path });
    return chained((done) =>
      this.#children(branch, listing.range, (found) =>
        done(found instanceof Failure ? found : found.map((one) => this.#listBranch(one, listing))),
      ),
    );
  }

  /** Lists one directory. `extend` gets each batch, with the range that the batch covers. */
  #batches(
    listing: Listing,
    extend: (files: Pages, range: NameRange, visited: number) => Pages,
  ): Pages {
    const { range } = listing;
    return chained((done) =>
      this.#mount.call('list', listing, (batch) => {
        if (batch instanceof Failure) {
          done(batch.code === 'ENOENT' ? [] : batch);
          return;
        }
        const { last, visited } = batch;
        const pages = [...batch.pages];
        const files: Pages = (read) =>
          this.#clock.soon(() => read(JSON.parse(pages.shift() ?? '[]')));
        if (last === undefined) done([extend(files, range, visited)]);
        else {
          const rest = this.#batches({ ...listing, range: { ...range, after: last } }, extend);
          // The range includes `last`, which may have been moved since its name was read.
          done([extend(files, { ...range, before: `${last}\0` }, visited), rest]);
        }
      }),
    );
  }

  /** Returns the subdirectories that can have files of the range, in order. */
  #children({ depth, path, prefix }: Branch, range: NameRange, done: Done<Branch[]>): void {
    const { pattern, separator } = levels[depth];
    const { after, before = '~' } = range;
    this.#mount.call('directories', { path }, (names) => {
      if (names instanceof Failure) {
        done(isMissing(names) ? [] : names);
        return;
      }
      const children = names
        .filter((name) => pattern.test(name))
        .sort()
        .map((name) => ({
          path: `${path}/${name}`,
          prefix: prefix + name + separator,
          depth: depth + 1,
        }));
      done(children.filter((child) => `${child.prefix}~` > after && child.prefix < before));
    });
  }

  /** Moves old change files out of the server's directory. */
  update(where: MountRequest<'mkdir'>, archiving: Archiving, done: Done<undefined>): void {
    const before = nameFrom(archiving.beforeMs);
    const request = { ...where, before, pattern: changeFile.source, directory: hourDirectory };
    this.#mount.call('distribute', request, (hasMore) => {
      if (hasMore instanceof Failure) done(hasMore);
      else if (hasMore) this.update(where, archiving, done);
      else this.#removeEmpty(rootOf(where.path), nameFrom(archiving.expiredMs), done);
    });
  }

  #removeEmpty(branch: Branch, before: string, done: Done<undefined>): void {
    const { depth, path, prefix } = branch;
    const remove: Done<undefined> = (failed) => {
      if (failed !== undefined || `${prefix}~` > before) done(failed);
      else this.#mount.call('removeIfEmpty', { path }, done);
    };
    if (depth === levels.length) {
      remove(undefined);
      return;
    }
    const run = (child: Branch, next: Done<undefined>): void =>
      this.#removeEmpty(child, before, next);
    this.#children(branch, { after: '', before }, (children) => {
      if (children instanceof Failure) done(children);
      else forEachParallel(children, { atOnce: 1, run }, remove);
    });
  }
}

/** Returns the path in the server's directory that a change file has once it is archived. */
export function archivedName(name: string): string | undefined {
  return changeFile.test(name) ? `${name.replace(changeFile, hourDirectory)}/${name}` : undefined;
}

export function isMissing(result: unknown): boolean {
  return result instanceof Failure && (result.code === 'ENOENT' || result.code === 'ENOTDIR');
}

function rootOf(path: string): Branch {
  return { path: `${path}/${archiveName}`, prefix: '', depth: 0 };
}
