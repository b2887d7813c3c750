/**
 * Signs requests to a bucket and retries them.
 *
 * (1) Transient failures are retried with exponential backoff and jitter. A response with a success
 *     status but without the expected result counts as a transient failure, because S3 sends the
 *     status before it completes an upload.
 * (2) Three errors can be corrected: clock skew, expired credentials and a wrong region. For each
 *     of them, a request is repeated once after the correction. The `Location` of a redirect is
 *     never followed.
 */

import { httpMomentOf } from '../../../../common/base/calendar.ts';
import { type Done, Failure } from '../../../../common/platform/failure.ts';
import type { Platform } from '../../../../common/platform/platform.ts';
import type { WebAnswer, WebRequest } from '../../../../common/platform/web.ts';
import { Silence } from '../transfer/silence.ts';
import { type Access, AccessCache } from './access.ts';
import {
  backoffBeforeRetry,
  documentOf,
  element,
  Refusal,
  type Verdict,
  verdictOf,
  type Xml,
} from './responses.ts';
import type { S3Directive } from './settings.ts';
import { escaped, queryText, signedHeaders } from './signature.ts';

export interface S3Answer extends WebAnswer {
  /** Present if the request names a `result`. */
  readonly xml: Xml | undefined;
}

export interface S3Request {
  readonly method: WebRequest['method'];
  /** The object key, or empty for a request to the bucket itself. */
  readonly key: string;
  readonly query?: Readonly<Record<string, string>>;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: Uint8Array;
  /** The root element of a successful response, which must be a complete XML document. */
  readonly result?: string;
}

/** A request with the state of its retries. */
interface Call extends S3Request {
  readonly bodyDigest: string;
  readonly done: Done<S3Answer>;
  readonly corrected: Set<Verdict>;
  retries: number;
}

/**
 * For a body larger than this, the event loop runs between computing the MD5 and computing the
 * SHA-256, so that clients are blocked only briefly.
 */
const hashedAtOnceBytesMax = 1024 * 1024;
const noBody = new Uint8Array(0);

export class S3Client {
  readonly silence: Silence;
  readonly #platform: Platform;
  readonly #access: AccessCache | undefined;
  /** The S3 server's clock minus the local clock. */
  #skewMs = 0;

  constructor(platform: Platform, directive: S3Directive, bucket: string) {
    const { clock, web } = platform;
    this.#platform = platform;
    this.silence = new Silence(clock);
    this.#access = web && new AccessCache({ bucket, clock, directive, web });
  }

  /** Calls `done` with a successful response, or with the last failure. */
  send(request: S3Request, done: Done<S3Answer>): void {
    const { clock, web } = this.#platform;
    const { body = noBody, method } = request;
    // Buckets with Object Lock refuse uploads without Content-MD5.
    const md5 = method === 'PUT' ? web?.md5(body) : undefined;
    const headers = { ...request.headers, ...(md5 === undefined ? {} : { 'content-md5': md5 }) };
    const start = (): void => {
      const bodyDigest = web?.digest(body) ?? '';
      this.#attempt({ ...request, headers, bodyDigest, done, corrected: new Set(), retries: 0 });
    };
    if (body.length > hashedAtOnceBytesMax) clock.after(1, start);
    else start();
  }

  #attempt(call: Call): void {
    if (this.#access === undefined) {
      const none = new Failure('ENOSYS', 'This platform has no HTTP client');
      this.#platform.clock.soon(() => call.done(none));
      return;
    }
    this.#access.get((access) => {
      if (access instanceof Failure) call.done(access);
      else this.#sendSigned(call, access);
    });
  }

  #sendSigned(call: Call, access: Access): void {
    const { clock, web } = this.#platform;
    const { body = noBody, bodyDigest, key, method, query = {} } = call;
    const { ca, credentials, origin, region } = access;
    const object = key === '' ? '' : `/${key.split('/').map(escaped).join('/')}`;
    const path = access.path + object || '/';
    const host = origin.slice(origin.indexOf('//') + 2);
    const headers = signedHeaders(
      { method, host, path, query, headers: call.headers ?? {}, bodyDigest },
      { credentials, region, nowMs: clock.nowMs() + this.#skewMs },
    );
    const parameters = queryText(query);
    const url = `${origin}${path}${parameters && `?${parameters}`}`;
    const received = this.silence.awaiting<WebAnswer>((response) => {
      if (response instanceof Failure) this.#retry(call, response);
      else this.#received(call, response, region);
    });
    web?.request({ method, url, headers, body, ca }, received);
  }

  #received(call: Call, response: WebAnswer, signedRegion: string): void {
    const { headers, status } = response;
    const { result } = call;
    const xml = status >= 300 || result !== undefined ? documentOf(response) : undefined;
    // Completing a multipart upload can fail with status 200.
    const error = status >= 300 || xml?.name === 'Error' ? xml : undefined;
    const region = headers['x-amz-bucket-region'] || element(error, 'Region');
    const isElsewhere = status >= 300 && region !== signedRegion && /^[\w-]{1,40}$/.test(region);
    const verdict = isElsewhere ? 'region' : verdictOf(status, element(error, 'Code'));
    if (verdict === 'good') {
      if (result === undefined || xml?.name === result) call.done({ ...response, xml });
      else
        this.#retry(call, new Failure('EPROTO', `S3 returned status ${status} without ${result}`));
      return;
    }
    const failure = new Refusal(status, error);
    if (status === 401 || status === 403) this.#access?.doubt();
    if (verdict === 'again') this.#retry(call, failure);
    else if (verdict === 'bad' || call.corrected.has(verdict)) call.done(failure);
    else {
      call.corrected.add(verdict);
      if (verdict === 'keys') this.#access?.forget();
      if (verdict === 'clock') this.#adoptClock(response);
      if (verdict === 'region') this.#access?.forget(region);
      this.#attempt(call);
    }
  }

  #retry(call: Call, failure: Failure): void {
    const { clock, random } = this.#platform;
    const delayMs = backoffBeforeRetry(call.retries++, random.float());
    if (delayMs === undefined) call.done(failure);
    else clock.after(delayMs, () => this.#attempt(call));
  }

  #adoptClock({ headers }: WebAnswer): void {
    const serverMs = httpMomentOf(headers.date ?? '');
    if (serverMs !== undefined) this.#skewMs = serverMs - this.#platform.clock.nowMs();
  }
}
