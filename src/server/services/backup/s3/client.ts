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
import { bucketAddress } from './addresses.ts';
import { CredentialChain } from './credentials.ts';
import {
  backoffBeforeRetry,
  element,
  refusal,
  textOf,
  type Verdict,
  verdictOf,
} from './responses.ts';
import type { S3Settings } from './settings.ts';
import { escaped, queryText, type S3Credentials, signedHeaders } from './signature.ts';
import { misconfigured, noBody, Transport } from './transport.ts';

export interface S3Request {
  readonly method: WebRequest['method'];
  /** The object key, or empty for a request to the bucket itself. */
  readonly key: string;
  readonly query?: Readonly<Record<string, string>>;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: Uint8Array;
  /** The XML element that a successful response must contain in full. */
  readonly result?: string;
}

/** A request with the state of its retries. */
interface Call extends S3Request {
  readonly bodyDigest: string;
  readonly done: Done<WebAnswer>;
  readonly corrected: Set<Verdict>;
  retries: number;
}

/**
 * For a body larger than this, the event loop runs between computing the MD5 and computing the
 * SHA-256, so that clients are blocked only briefly.
 */
const hashedAtOnceBytesMax = 1024 * 1024;
const errorBytesMax = 65_536;

export class S3Client {
  readonly silence: Silence;
  readonly #platform: Platform;
  readonly #settings: S3Settings;
  readonly #bucket: string;
  readonly #transport: Transport;
  readonly #credentials: CredentialChain;
  #region: string;
  /** The S3 server's clock minus the local clock. */
  #skewMs = 0;

  constructor(platform: Platform, settings: S3Settings, bucket: string) {
    const transport = new Transport(platform, settings.caBundle);
    this.#platform = platform;
    this.#settings = settings;
    this.#bucket = bucket;
    this.silence = new Silence(platform.clock);
    this.#transport = transport;
    this.#credentials = new CredentialChain({ platform, settings, transport });
    this.#region = settings.region;
  }

  /** Calls `done` with a successful response, or with the last failure. */
  send(request: S3Request, done: Done<WebAnswer>): void {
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
    this.#credentials.get((credentials) => {
      if (credentials instanceof Failure) call.done(credentials);
      else this.#sendSigned(call, credentials);
    });
  }

  #sendSigned(call: Call, credentials: S3Credentials): void {
    const { clock } = this.#platform;
    const { body = noBody, bodyDigest, key, method, query = {} } = call;
    const region = this.#region;
    const bucket = bucketAddress(this.#settings, this.#bucket, region);
    if (bucket instanceof Failure) {
      clock.soon(() => call.done(bucket));
      return;
    }
    const object = key === '' ? '' : `/${key.split('/').map(escaped).join('/')}`;
    const path = bucket.path + object || '/';
    const headers = signedHeaders(
      { method, host: bucket.host, path, query, headers: call.headers ?? {}, bodyDigest },
      { credentials, region, nowMs: clock.nowMs() + this.#skewMs },
    );
    const request = {
      method,
      address: { ...bucket, path },
      query: queryText(query),
      headers,
      body,
    };
    const received = this.silence.awaiting<WebAnswer>((response) => {
      if (!(response instanceof Failure)) this.#received(call, response, region);
      else if (response.code === misconfigured) call.done(response);
      else this.#retry(call, response);
    });
    this.#transport.send(request, received);
  }

  #received(call: Call, response: WebAnswer, signedRegion: string): void {
    const { headers, status } = response;
    // Completing a multipart upload can fail with status 200.
    const text = status >= 300 || call.method === 'POST' ? textOf(response, errorBytesMax) : '';
    const error = text.includes('<Error>') ? text : '';
    const region = headers['x-amz-bucket-region'] || element(error, 'Region');
    const isElsewhere = status >= 300 && region !== signedRegion && /^[\w-]{1,40}$/.test(region);
    const verdict = isElsewhere ? 'region' : verdictOf(status, element(error, 'Code'));
    if (verdict === 'good') {
      const { result } = call;
      if (result === undefined || textOf(response).includes(`</${result}>`)) call.done(response);
      else
        this.#retry(call, new Failure('EPROTO', `S3 returned status ${status} without ${result}`));
      return;
    }
    const failure = refusal('S3', status, error);
    if (verdict === 'again') this.#retry(call, failure);
    else if (verdict === 'bad' || call.corrected.has(verdict)) call.done(failure);
    else {
      call.corrected.add(verdict);
      if (verdict === 'keys') this.#credentials.forget();
      if (verdict === 'clock') this.#adoptClock(response);
      if (verdict === 'region') this.#region = region;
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
