/**
 * An HTTP client with fully buffered responses, for services such as object storage.
 *
 * (1) `done` is called once, after `request` has returned. It gets a response regardless of the
 *     HTTP status. A Failure means that no response arrived, so it is unknown whether the request
 *     was executed.
 * (2) Requests are not retried, and redirects are not followed.
 * (3) A request goes through the proxy that the environment selects, and its Failure names both.
 */
import type { Done } from './failure.ts';

export interface WebRequest {
  readonly method: 'GET' | 'PUT' | 'POST' | 'DELETE';
  /** An `http` or `https` URL. */
  readonly url: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: Uint8Array;
  /** PEM certificates to trust instead of the runtime's own. */
  readonly ca?: string | undefined;
}

export interface WebAnswer {
  readonly status: number;
  /** Keyed by lower-case name. */
  readonly headers: Readonly<Record<string, string | undefined>>;
  readonly body: Uint8Array;
}

/** The settings that take precedence over AWS's variables and files. Empty ones do not apply. */
export interface BucketQuery {
  readonly bucket: string;
  readonly endpoint: string;
  readonly region: string;
  /** `path` or `virtual`. */
  readonly addressingStyle: string;
  /** The metadata service that has a role's credentials: a URL, `ec2` or `container`. */
  readonly roleFrom: string;
  /** False if the caller has access keys of its own. */
  readonly needsCredentials: boolean;
}

export interface S3Credentials {
  readonly accessKey: string;
  readonly secretKey: string;
  /** Empty for keys that do not expire. */
  readonly sessionToken: string;
}

export interface BucketAccess {
  /** The scheme, the host and the port. */
  readonly origin: string;
  /** The path to which object keys are appended. It does not end with a slash. */
  readonly path: string;
  /** The region for which requests are signed. */
  readonly region: string;
  /** PEM certificates to trust instead of the runtime's own. */
  readonly ca: string | undefined;
  readonly credentials: S3Credentials | undefined;
  /** When the credentials expire; infinite if they do not. */
  readonly expiresMs: number;
}

export interface Web {
  request(request: WebRequest, done: Done<WebAnswer>): void;
  /**
   * Finds a bucket's address and credentials as AWS's tools do, with their retries. It contacts a
   * metadata service only if the query or the AWS profile names one.
   */
  findBucket(query: BucketQuery, done: Done<BucketAccess>): void;
  /**
   * Returns the SHA-256 digest as 64 hexadecimal digits, using the platform's fast implementation.
   */
  digest(bytes: Uint8Array): string;
  /** The MD5 digest in base64; undefined if the runtime forbids MD5, as in FIPS mode. */
  md5(bytes: Uint8Array): string | undefined;
}
