/**
 * Lists a range of a bucket one page at a time. Each page costs a round trip, so a long range is
 * divided by the times in its names if the caller accepts any order.
 *
 * (1) That needs a store that lists in alphabetical order, which Storj, for example, does not.
 *     Until a store has shown that it does, a scan reads the whole directory and sorts the range.
 * (2) Every page is checked, and one name out of order counts for good.
 */
import { latin1, latin1Bytes } from '../../../../common/base/bytes.ts';
import { type Done, Failure } from '../../../../common/platform/failure.ts';
import { isInRange, type NameRange } from '../../../../common/platform/mount.ts';
import { recordRange } from '../history/records.ts';
import { byName } from '../listing.ts';
import { stamp, timeOfName } from '../names.ts';
import { type Scan, type StoredFile, unsorted } from '../store.ts';
import type { S3Client } from './client.ts';
import { element, elements, type Xml } from './responses.ts';

type Query = Readonly<Record<string, string>>;

interface Page {
  readonly xml: Xml | undefined;
  /** The query for the next page, unless this is the last. */
  readonly following: Query | undefined;
}

/** What the listings of a store have shown. */
export interface ListingOrder {
  is: 'unknown' | 'sorted' | 'unsorted';
  /** The number of names in the latest listing of a whole directory. */
  names: number;
}

interface Bucket {
  readonly order: ListingOrder;
  readonly client: S3Client;
  readonly prefix: string;
  readonly nowMs: number;
}

/** S3's limit. A restore allocates memory in proportion to a listed size. */
const objectBytesMax = 5 * 2 ** 40;
/** A range is divided only if it appears to have this many more pages. */
const dividedPagesMin = 6;
const pageKeysMin = 8;
const pageKeysMax = 1000;
const usualRecordsMax = 200;
/** So many ascending names are no accident. They span two pages, in case only pages are sorted. */
const proofKeys = 24;

export function listPage(client: S3Client, query: Query, done: Done<Page>): void {
  const all = { 'list-type': '2', ...query };
  client.send({ method: 'GET', key: '', query: all, result: 'ListBucketResult' }, (answer) => {
    if (answer instanceof Failure) {
      done(answer);
      return;
    }
    const { xml } = answer;
    const token = element(xml, 'NextContinuationToken');
    if (element(xml, 'IsTruncated') !== 'true') done({ xml, following: undefined });
    else if (token === '' || token === query['continuation-token']) {
      done(new Failure('EPROTO', 'S3 truncated a listing without a new continuation token'));
    } else {
      const { 'max-keys': _, ...unlimited } = query;
      done({ xml, following: { ...unlimited, 'continuation-token': token } });
    }
  });
}

export function scanBucket(bucket: Bucket, scan: Scan, done: Done<undefined>): void {
  const { client, order, prefix } = bucket;
  const found: StoredFile[] = [];
  let names = 0;
  const visit: Done<undefined> = (failed) => {
    if (failed !== undefined || found.length === 0) done(failed);
    else scan.visit(found.splice(0, pageKeysMax), visit);
  };
  const list = (query: Query, previous: string): void => {
    if (order.is === 'sorted') {
      scanSorted(bucket, scan, done);
      return;
    }
    const limit = order.is === 'unknown' ? { 'max-keys': String(proofKeys / 2) } : {};
    listPage(client, { ...query, ...limit }, (page) => {
      if (page instanceof Failure) {
        done(page);
        return;
      }
      const { count, files, last } = readPage(page.xml, bucket, { range: scan, previous });
      for (const file of files) found.push(file);
      names += count;
      if (order.is === 'unknown' && previous !== '' && names >= proofKeys) order.is = 'sorted';
      if (page.following !== undefined) list(page.following, last);
      else {
        order.names = names;
        found.sort(byName);
        visit(undefined);
      }
    });
  };
  list({ prefix }, '');
}

function scanSorted(bucket: Bucket, scan: Scan, done: Done<undefined>): void {
  const { client, nowMs, order, prefix } = bucket;
  let running = 0;
  let failure: Failure | undefined;
  const end: Done<undefined> = (failed) => {
    failure ??= failed;
    if (--running === 0) done(failure);
  };
  const begin = (range: NameRange): void => {
    running++;
    const start = range.after === '' ? {} : { 'start-after': prefix + range.after };
    list(range, { prefix, ...start, ...firstPageLimit(range) }, range.after);
  };
  const list = (range: NameRange, query: Query, previous: string): void =>
    listPage(client, query, (page) => {
      if (page instanceof Failure) {
        end(page);
        return;
      }
      const { files, first, last } = readPage(page.xml, bucket, { range, previous });
      if (order.is === 'unsorted') {
        end(unsorted);
        return;
      }
      const { following } = page;
      scan.visit(files, (failed) => {
        const isPast = range.before !== undefined && last >= range.before;
        if (failed || failure || isPast || following === undefined) {
          end(failed);
          return;
        }
        const lastMs = timeOfName(last) ?? Number.NaN;
        const pageMs = Math.max(1000, lastMs - (timeOfName(first) ?? Number.NaN));
        const restMs = (timeOfName(range.before ?? '') ?? nowMs) - lastMs;
        if (running < (scan.atOnce ?? 1) && restMs > dividedPagesMin * pageMs) {
          const middle = stamp(lastMs + Math.floor(restMs / 2));
          begin({ ...range, after: middle });
          list({ ...range, before: middle }, following, last);
        } else list(range, following, last);
      });
    });
  begin(scan);
}

/** A request cannot name the end of its range, so this expects one file per second. */
function firstPageLimit({ after, before = '' }: NameRange): Query {
  if (after === recordRange.after) return { 'max-keys': String(usualRecordsMax) };
  const spanMs = (timeOfName(before) ?? Number.NaN) - (timeOfName(after) ?? Number.NaN);
  const keys = pageKeysMin + Math.max(0, Math.floor(spanMs / 1000));
  return keys < pageKeysMax ? { 'max-keys': String(keys) } : {};
}

/** Returns the page's files that are in the range, and its first and last name. Applies (2). */
function readPage(
  xml: Xml | undefined,
  { order, prefix }: Bucket,
  { previous, range }: { readonly previous: string; readonly range: NameRange },
): { files: StoredFile[]; count: number; first: string; last: string } {
  const files: StoredFile[] = [];
  const objects = elements(xml, 'Contents');
  let first = '';
  let last = previous;
  for (const object of objects) {
    const key = element(object, 'Key').slice(prefix.length);
    if (key < last) order.is = 'unsorted';
    last = key;
    first ||= last;
    if (!isInRange(last, range)) continue;
    // A substring would keep the whole page in memory.
    const name = latin1(latin1Bytes(last), 0, last.length);
    files.push({ name, sizeBytes: Math.min(objectBytesMax, Number(element(object, 'Size')) || 0) });
  }
  return { files, count: objects.length, first, last };
}
