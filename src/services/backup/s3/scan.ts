/**
 * Lists a range of a bucket one page at a time. Each page costs a round trip, so a long range is
 * divided by the times in its names if the caller accepts any order.
 */
import { latin1, latin1Bytes } from '../../../base/bytes.ts';
import { type Done, Failure } from '../../../platform/failure.ts';
import { isInRange, type NameRange } from '../../../platform/mount.ts';
import { stamp, timeOfName } from '../names.ts';
import type { Scan, StoredFile } from '../store.ts';
import type { S3Client } from './client.ts';
import { element, elements, textOf } from './responses.ts';

type Query = Readonly<Record<string, string>>;

interface Page {
  readonly xml: string;
  /** The query for the next page, unless this is the last. */
  readonly following: Query | undefined;
}

interface Bucket {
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

export function listPage(client: S3Client, query: Query, done: Done<Page>): void {
  const all = { 'list-type': '2', ...query };
  client.send({ method: 'GET', key: '', query: all, result: 'ListBucketResult' }, (answer) => {
    if (answer instanceof Failure) {
      done(answer);
      return;
    }
    const xml = textOf(answer);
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

export function scanBucket(
  { client, nowMs, prefix }: Bucket,
  scan: Scan,
  done: Done<undefined>,
): void {
  let running = 0;
  let failure: Failure | undefined;
  const end: Done<undefined> = (failed) => {
    failure ??= failed;
    if (--running === 0) done(failure);
  };
  const begin = (range: NameRange): void => {
    running++;
    const start = range.after === '' ? {} : { 'start-after': prefix + range.after };
    list(range, { prefix, ...start, ...firstPageLimit(range) });
  };
  const list = (range: NameRange, query: Query): void =>
    listPage(client, query, (page) => {
      if (page instanceof Failure) {
        end(page);
        return;
      }
      const { files, first, last } = readPage(page.xml, prefix, range);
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
          list({ ...range, before: middle }, following);
        } else list(range, following);
      });
    });
  begin(scan);
}

/** A request cannot name the end of its range, so this expects one file per second. */
function firstPageLimit({ after, before = '' }: NameRange): Query {
  const spanMs = (timeOfName(before) ?? Number.NaN) - (timeOfName(after) ?? Number.NaN);
  const keys = pageKeysMin + Math.max(0, Math.floor(spanMs / 1000));
  return keys < pageKeysMax ? { 'max-keys': String(keys) } : {};
}

/** Returns the page's files that are in the range, and its first and last name. */
function readPage(
  xml: string,
  prefix: string,
  range: NameRange,
): { files: StoredFile[]; first: string; last: string } {
  const files: StoredFile[] = [];
  let first = '';
  let last = '';
  for (const object of elements(xml, 'Contents')) {
    last = element(object, 'Key').slice(prefix.length);
    first ||= last;
    if (!isInRange(last, range)) continue;
    // A substring would keep the whole page in memory.
    const name = latin1(latin1Bytes(last), 0, last.length);
    files.push({ name, sizeBytes: Math.min(objectBytesMax, Number(element(object, 'Size')) || 0) });
  }
  return { files, first, last };
}
