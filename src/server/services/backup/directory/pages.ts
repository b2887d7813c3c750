/** Sorted listings that are read one page at a time, and ways to combine them. */
import { type Done, Failure } from '../../../../common/platform/failure.ts';
import { byName } from '../listing.ts';
import type { StoredFile } from '../store.ts';

/** Each call returns the next page. After the last, all pages are empty. */
export type Pages = (done: Done<readonly StoredFile[]>) => void;

/** Reads several listings one after another. `open` is called at the first read. */
export function chained(open: (done: Done<Pages[]>) => void): Pages {
  let parts: Pages[] | undefined;
  const read: Pages = (done) => {
    if (parts === undefined) {
      open((opened) => {
        if (opened instanceof Failure) {
          done(opened);
          return;
        }
        parts = opened;
        read(done);
      });
    } else if (parts.length === 0) done([]);
    else {
      parts[0]((page) => {
        if (page instanceof Failure || page.length > 0) {
          done(page);
          return;
        }
        parts?.shift();
        read(done);
      });
    }
  };
  return read;
}

/** A name that is in several listings is returned once. */
export function merged(listings: readonly Pages[]): Pages {
  let heads = listings.map((next) => ({ next, files: [] as readonly StoredFile[] }));
  const read: Pages = (done) => {
    const empty = heads.find(({ files }) => files.length === 0);
    if (empty !== undefined) {
      empty.next((page) => {
        if (page instanceof Failure) {
          done(page);
          return;
        }
        empty.files = page;
        if (page.length === 0) heads = heads.filter((head) => head !== empty);
        read(done);
      });
      return;
    }
    const [last] = heads.map(({ files }) => files[files.length - 1].name).sort();
    const page = heads.flatMap(({ files }) => files.filter(({ name }) => name <= last));
    for (const head of heads) head.files = head.files.filter(({ name }) => name > last);
    done(page.sort(byName).filter(({ name }, i) => name !== page[i - 1]?.name));
  };
  return read;
}
