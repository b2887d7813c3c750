/**
 * Keeps a bucket's address and credentials, which the platform looks up.
 *
 * (1) Temporary credentials are renewed shortly before they expire, and one lookup serves all
 *     waiting requests. If the renewal fails, the previous credentials are used until they expire.
 * (2) The access key directives are read for each request, so that CONFIG SET takes effect at once.
 */
import { assert } from '../../../../common/base/assert.ts';
import type { Clock } from '../../../../common/platform/clock.ts';
import { type Done, Failure } from '../../../../common/platform/failure.ts';
import type { BucketAccess, S3Credentials, Web } from '../../../../common/platform/web.ts';
import type { S3Directive } from './settings.ts';

export type Access = BucketAccess & { readonly credentials: S3Credentials };

interface Source {
  readonly bucket: string;
  readonly clock: Clock;
  readonly directive: S3Directive;
  readonly web: Web;
}

/** Allows for slow requests and clock skew. */
const renewAheadMs = 300_000;
/** A lookup is costly, and a service may return the same credentials until they expire. */
const renewalPeriodUs = 30_000_000;

export class AccessCache {
  readonly #source: Source;
  readonly #waiting: Done<Access>[] = [];
  #found: BucketAccess | undefined;
  #lookupUs = 0;
  #isDoubted = false;
  /** The region that S3 has reported for the bucket, if any. */
  #region = '';

  constructor(source: Source) {
    this.#source = source;
  }

  /** Calls `done` synchronously unless a lookup is needed. */
  get(done: Done<Access>): void {
    const { bucket, clock, directive, web } = this.#source;
    const access = this.#valid();
    const isDue = this.#isDoubted || clock.nowMs() >= (access?.expiresMs ?? 0) - renewAheadMs;
    const isRecent = clock.monotonicUs() - this.#lookupUs < renewalPeriodUs;
    if (access !== undefined && (!isDue || isRecent)) {
      done(access);
      return;
    }
    if (this.#waiting.push(done) > 1) return;
    const style = directive('path-style') === 'yes' ? 'path' : directive('addressing-style');
    const query = {
      bucket,
      endpoint: directive('endpoint'),
      region: this.#region || directive('region'),
      addressingStyle: style === 'auto' ? '' : style,
      roleFrom: directive('role-from'),
      needsCredentials: this.#ownKeys() === undefined,
    };
    web.findBucket(query, (found) => {
      assert(this.#waiting.length > 0, 's3: a lookup ends once');
      this.#lookupUs = clock.monotonicUs();
      this.#isDoubted = false;
      if (!(found instanceof Failure)) this.#found = found;
      // Whether new credentials have expired is for S3 to say, because our clock may be wrong.
      const result = found instanceof Failure ? (this.#valid() ?? found) : this.#withKeys();
      for (const waiter of this.#waiting.splice(0)) {
        if (result === undefined) this.get(waiter);
        else waiter(result);
      }
    });
  }

  /**
   * Makes the next request look again. Called when S3 has rejected the credentials or the region.
   */
  forget(region = this.#region): void {
    this.#region = region;
    this.#found = undefined;
  }

  /** Schedules a lookup, because a refusal may mean that the keys in a file have been replaced. */
  doubt(): void {
    this.#isDoubted = true;
  }

  #valid(): Access | undefined {
    const access = this.#withKeys();
    return access && this.#source.clock.nowMs() < access.expiresMs ? access : undefined;
  }

  #withKeys(): Access | undefined {
    const credentials = this.#ownKeys() ?? this.#found?.credentials;
    return this.#found && credentials && { ...this.#found, credentials };
  }

  #ownKeys(): S3Credentials | undefined {
    const { directive } = this.#source;
    const [accessKey, secretKey] = [directive('access-key'), directive('secret-key')];
    if (accessKey === '' || secretKey === '' || directive('role-from') !== '') return undefined;
    return { accessKey, secretKey, sessionToken: directive('session-token') };
  }
}
