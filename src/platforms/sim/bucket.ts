/**
 * A simulated S3 bucket in virtual time, which takes the place of a platform's HTTP client (`web`).
 * It responds as S3 does, with random latency and random failures.
 */

import { latin1, latin1Bytes } from '../../common/base/bytes.ts';
import { dayMs, daysOf, isoText } from '../../common/base/calendar.ts';
import { Prng } from '../../common/base/prng.ts';
import { sha256Hex } from '../../common/base/sha256.ts';
import type { Clock } from '../../common/platform/clock.ts';
import { type Done, failure } from '../../common/platform/failure.ts';
import type { Web, WebAnswer, WebRequest } from '../../common/platform/web.ts';

const noBody = new Uint8Array(0);
const skewMsMax = 900_000;
const months = 'JanFebMarAprMayJunJulAugSepOctNovDec';

export class SimBucket {
  readonly files = new Map<string, Uint8Array>();
  /** Multipart uploads that have been neither completed nor aborted. */
  readonly uploads = new Map<string, { readonly key: string; readonly parts: Uint8Array[] }>();
  /** Probability of each kind of request failure. */
  faults = 0;
  /** Number of upcoming uploads to corrupt when they are stored. */
  damages = 0;
  /** Page size of listings. S3 uses 1000. */
  keysOnPage = 3;
  /** Listings are sorted by this function of the key. */
  sortKeyOf = (key: string): string => key;
  /** If true, uploads fail because the storage is full. */
  isFull = false;
  /** As in a bucket with a lock, or without the permission to delete. */
  refusesOverwrites = false;
  refusesDeletes = false;
  /** How far the bucket's clock is ahead of the server's clock. */
  skewMs = 0;
  /** The valid session token, or empty to accept any. */
  token = '';
  /** How long the credentials last that a lookup returns. */
  credentialsMs = Number.POSITIVE_INFINITY;
  /** The number of lookups so far. */
  lookups = 0;
  /** If true, objects can be listed but not read, as in an archive storage class. */
  isArchive = false;
  /** If true, every request fails with ECONNREFUSED. */
  isUnreachable = false;
  /** Added to the latency of each request. If it is infinite, requests are never answered. */
  delayMs = 0;
  /** The number of names in all listings so far. */
  listedKeys = 0;
  readonly #random: Prng;
  #uploadCount = 0;

  constructor(seed: number) {
    this.#random = new Prng(seed);
  }

  /**
   * Returns an HTTP client that sends its requests to this bucket. Each server process needs its
   * own client.
   */
  web(clock: Clock): Web {
    return {
      digest: sha256Hex,
      md5: () => undefined,
      findBucket: ({ bucket, needsCredentials, region }, done) => {
        this.lookups++;
        const credentials = { accessKey: 'role', secretKey: 's', sessionToken: this.token };
        const access = {
          origin: 'http://127.0.0.1:1',
          path: `/${bucket}`,
          region: region || 'us-east-1',
          ca: undefined,
          credentials: needsCredentials ? credentials : undefined,
          expiresMs: needsCredentials
            ? clock.nowMs() + this.credentialsMs
            : Number.POSITIVE_INFINITY,
        };
        clock.soon(() => done(access));
      },
      request: (request, done) => {
        if (this.isUnreachable) {
          clock.after(1, () => done(failure('ECONNREFUSED')));
          return;
        }
        if (this.delayMs === Number.POSITIVE_INFINITY) return;
        const random = this.#random;
        const isLost = random.chance(this.faults);
        const isRefused = random.chance(this.faults);
        clock.after(this.delayMs + random.below(200), () => {
          const answer = isRefused ? busy(random) : this.#answer(request, clock.nowMs());
          clock.after(random.below(200), () => respond(isLost ? undefined : answer, done));
        });
      },
    };
  }

  #answer(request: WebRequest, nowMs: number): WebAnswer {
    const { body, headers, method, url } = request;
    const ownMs = nowMs + this.skewMs;
    if (Math.abs(ownMs - sentMs(headers['x-amz-date'])) > skewMsMax) {
      return { ...refusal(403, 'RequestTimeTooSkewed'), headers: { date: httpDate(ownMs) } };
    }
    if (this.token !== '' && headers['x-amz-security-token'] !== this.token) {
      return refusal(400, 'ExpiredToken');
    }
    if (sha256Hex(body) !== headers['x-amz-content-sha256']) {
      return refusal(400, 'XAmzContentSHA256Mismatch');
    }
    const [path, text = ''] = url.slice(url.indexOf('/bucket') + '/bucket'.length).split('?');
    const query = new Map(text.split('&').map((pair) => pair.split('=') as [string, string]));
    const key = path.slice(1);
    if (key === '') return query.has('uploads') ? this.#listUploads() : this.#list(query);
    // MinIO's error for a full disk.
    if (this.isFull && method === 'PUT') return refusal(507, 'XMinioStorageFull');
    if (query.has('uploads') || query.has('uploadId')) return this.#part(request, key, query);
    const isLocked = method === 'PUT' ? this.refusesOverwrites : this.refusesDeletes;
    if (isLocked && (method === 'PUT' || method === 'DELETE') && this.files.has(key))
      return refusal(403, 'ObjectLockedByBucketPolicy');
    if (method === 'PUT') {
      const stored = body.slice();
      if (this.damages > 0 && stored.length > 0) {
        stored[stored.length >> 1] ^= 1;
        this.damages--;
      }
      this.files.set(key, stored);
    }
    if (method === 'DELETE') this.files.delete(key);
    if (method === 'GET') return this.#read(key, headers.range);
    return { ...good(''), headers: { etag: '"1"' } };
  }

  #read(key: string, range = ''): WebAnswer {
    const bytes = this.files.get(key);
    const [, from, to] = /^bytes=(\d+)-(\d+)$/.exec(range) ?? ['', '0', 'Infinity'];
    if (bytes === undefined) return refusal(404, 'NoSuchKey');
    if (this.isArchive) return refusal(403, 'InvalidObjectState');
    if (Number(from) >= bytes.length) return refusal(416, 'InvalidRange');
    return { status: 206, headers: {}, body: bytes.slice(Number(from), Number(to) + 1) };
  }

  #list(query: ReadonlyMap<string, string>): WebAnswer {
    const after = query.get('continuation-token') ?? query.get('start-after') ?? '';
    const prefix = query.get('prefix') ?? '';
    const [from, start] = [after, prefix].map(decodeURIComponent);
    const { sortKeyOf } = this;
    const keys = [...this.files.keys()]
      .filter((key) => key.startsWith(start) && (from === '' || sortKeyOf(key) > sortKeyOf(from)))
      .sort((one, other) => (sortKeyOf(one) < sortKeyOf(other) ? -1 : 1));
    const page = keys.slice(
      0,
      Math.min(this.keysOnPage, Number(query.get('max-keys') ?? this.keysOnPage)),
    );
    if (query.has('delimiter')) {
      const names = new Set(keys.map((key) => key.slice(0, key.indexOf('/', prefix.length) + 1)));
      const common = [...names].map(
        (one) => `<CommonPrefixes><Prefix>${one}</Prefix></CommonPrefixes>`,
      );
      return listing(common.join(''));
    }
    this.listedKeys += page.length;
    const contents = page.map((key) => {
      const size = this.files.get(key)?.length;
      return `<Contents><Key>${key}</Key><Size>${size}</Size></Contents>`;
    });
    const next = `<NextContinuationToken>${page.at(-1)}</NextContinuationToken>`;
    const isMore = keys.length > page.length;
    return listing(`<IsTruncated>${isMore}</IsTruncated>${isMore ? next : ''}${contents.join('')}`);
  }

  #listUploads(): WebAnswer {
    const all = [...this.uploads].map(([id, { key }]) => {
      return `<Upload><Key>${key}</Key><UploadId>${id}</UploadId></Upload>`;
    });
    return result('ListMultipartUploadsResult', all.join(''));
  }

  #part({ body, method }: WebRequest, key: string, query: ReadonlyMap<string, string>): WebAnswer {
    const id = query.get('uploadId');
    if (id === undefined) {
      const begun = `upload${++this.#uploadCount}`;
      this.uploads.set(begun, { key, parts: [] });
      return result('InitiateMultipartUploadResult', `<UploadId>${begun}</UploadId>`);
    }
    const upload = this.uploads.get(id);
    if (upload === undefined) return refusal(404, 'NoSuchUpload');
    const number = Number(query.get('partNumber'));
    if (method === 'PUT') {
      upload.parts[number - 1] = body.slice();
      return { ...good(''), headers: { etag: `"${number}"` } };
    }
    this.uploads.delete(id);
    if (method === 'POST') {
      const text = upload.parts.map((part) => latin1(part, 0, part.length)).join('');
      this.files.set(key, latin1Bytes(text));
      return result('CompleteMultipartUploadResult', `<Key>${key}</Key>`);
    }
    return good('');
  }
}

function respond(answer: WebAnswer | undefined, done: Done<WebAnswer>): void {
  done(answer ?? failure('ECONNRESET'));
}

function busy(random: Prng): WebAnswer {
  if (random.chance(0.5)) return refusal(503, 'SlowDown');
  return random.chance(0.5) ? refusal(500, 'InternalError') : { ...good(''), status: 502 };
}

function good(xml: string): WebAnswer {
  return { status: 200, headers: {}, body: xml === '' ? noBody : latin1Bytes(xml) };
}

function result(name: string, xml: string): WebAnswer {
  return good(`<${name}>${xml}</${name}>`);
}

function listing(xml: string): WebAnswer {
  return result('ListBucketResult', xml);
}

function refusal(status: number, code: string): WebAnswer {
  const xml = `<Error><Code>${code}</Code><Message>as it is</Message></Error>`;
  return { status, headers: {}, body: latin1Bytes(xml) };
}

/** Parses a timestamp such as `20261221T140259Z`. */
function sentMs(text = ''): number {
  const [, ...parts] = /^(\d{4})(\d\d)(\d\d)T(\d\d)(\d\d)(\d\d)Z$/.exec(text) ?? [];
  const [year, month, day, hours, minutes, seconds] = parts.map(Number);
  const days = daysOf({ year, month: month - 1, day });
  return days * dayMs + ((hours * 60 + minutes) * 60 + seconds) * 1000;
}

function httpDate(ms: number): string {
  const text = isoText(ms);
  const month = 3 * (Number(text.slice(5, 7)) - 1);
  const date = `${text.slice(8, 10)} ${months.slice(month, month + 3)} ${text.slice(0, 4)}`;
  return `Mon, ${date} ${text.slice(11, 19)} GMT`;
}
