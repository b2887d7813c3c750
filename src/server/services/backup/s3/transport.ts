/**
 * Sends HTTP requests to S3 and the credential services. If a request fails, the error message
 * includes the address to which the request was sent.
 */

import { type Done, Failure } from '../../../../common/platform/failure.ts';
import type { Platform } from '../../../../common/platform/platform.ts';
import type { WebAnswer, WebRequest } from '../../../../common/platform/web.ts';
import { type Address, proxyFor } from './addresses.ts';
import { environmentOf } from './profiles.ts';

export interface HttpRequest extends Pick<WebRequest, 'method' | 'headers' | 'body'> {
  readonly address: Address;
  /** The query string, without the question mark. */
  readonly query?: string;
  /**
   * Bypasses any proxy. This is needed for a metadata service, which a proxy on another machine
   * cannot reach.
   */
  readonly isDirect?: boolean;
}

/** The code of a Failure that retrying cannot cure. */
export const misconfigured = 'ECONFIG';

export const noBody = new Uint8Array(0);

export class Transport {
  readonly #platform: Platform;
  readonly #caBundle: string;
  #certificates: string | undefined;

  constructor(platform: Platform, caBundle: string) {
    this.#platform = platform;
    this.#caBundle = caBundle;
  }

  send({ address, isDirect, query = '', ...request }: HttpRequest, done: Done<WebAnswer>): void {
    const { clock, web } = this.#platform;
    const ca = address.scheme === 'https' ? this.#trusted() : undefined;
    if (web === undefined || ca instanceof Failure) {
      const none = new Failure(misconfigured, 'This platform has no HTTP client');
      clock.soon(() => done(ca instanceof Failure ? ca : none));
      return;
    }
    const origin = `${address.scheme}://${address.host}`;
    const url = `${origin}${address.path || '/'}${query === '' ? '' : `?${query}`}`;
    const proxy = isDirect === true ? undefined : proxyFor(address, environmentOf(this.#platform));
    web.request({ ...request, url, proxy, ca }, (response) => {
      if (!(response instanceof Failure)) {
        done(response);
        return;
      }
      // Remove the user information from the proxy's URL, because it may contain a password.
      const via = proxy === undefined ? '' : ` through proxy ${proxy.replace(/\/\/.*@/, '//')}`;
      done(new Failure(response.code, `Request to ${origin}${via} failed: ${response.message}`));
    });
  }

  #trusted(): string | Failure | undefined {
    const path = this.#caBundle;
    if (path === '' || this.#certificates !== undefined) return this.#certificates;
    const text = this.#platform.disk.loadTextNow(path);
    if (text instanceof Failure || !text.includes('CERTIFICATE-----')) {
      const why = text instanceof Failure ? text.message : 'it contains no PEM certificate';
      return new Failure(misconfigured, `Can't load the CA bundle ${path}: ${why}`);
    }
    this.#certificates = text;
    return text;
  }
}
