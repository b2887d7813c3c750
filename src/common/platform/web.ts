/**
 * An HTTP client with fully buffered responses, for services such as object storage.
 *
 * (1) `done` is called once, after `request` has returned. It gets a response regardless of the
 *     HTTP status. A Failure means that no response arrived, so it is unknown whether the request
 *     was executed.
 * (2) Requests are not retried, and redirects are not followed.
 */
import type { Done } from './failure.ts';

export interface WebRequest {
  readonly method: 'GET' | 'PUT' | 'POST' | 'DELETE';
  /** An `http` or `https` URL. */
  readonly url: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: Uint8Array;
  /** The URL of an HTTP or HTTPS proxy, which may contain a user and a password. */
  readonly proxy?: string | undefined;
  /** PEM certificates to trust instead of the runtime's own. */
  readonly ca?: string | undefined;
}

export interface WebAnswer {
  readonly status: number;
  /** Keyed by lower-case name. */
  readonly headers: Readonly<Record<string, string | undefined>>;
  readonly body: Uint8Array;
}

export interface Web {
  request(request: WebRequest, done: Done<WebAnswer>): void;
  /**
   * Returns the SHA-256 digest as 64 hexadecimal digits, using the platform's fast implementation.
   */
  digest(bytes: Uint8Array): string;
  /** The MD5 digest in base64; undefined if the runtime forbids MD5, as in FIPS mode. */
  md5(bytes: Uint8Array): string | undefined;
}
