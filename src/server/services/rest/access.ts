/**
 * Decides who may use the REST API.
 *
 * (1) Every request needs a configured token, even if the token's ACL user has no password. A
 *     malicious web page cannot know the token, so it gains no access through a forged request or
 *     DNS rebinding.
 * (2) A request from a web page also needs an origin that `http-rest-origins` lists.
 * (3) Tokens are looked up by digest, so the duration of a lookup reveals nothing about them.
 */
import { asciiLower } from '../../../common/base/ascii.ts';
import { latin1Bytes } from '../../../common/base/bytes.ts';
import { sha256Hex } from '../../../common/base/sha256.ts';
import type { HttpHead } from '../../../common/platform/http.ts';
import type { User } from '../../../database/engine/acl/user.ts';
import type { RestHost } from './host.ts';
import { queryPairs } from './request.ts';
import { RestError } from './rest-error.ts';

export interface Grant {
  readonly user: User;
  readonly isReadOnly: boolean;
}

export class Access {
  readonly #host: RestHost;
  readonly #tokens = new Map<string, { readonly name: string; readonly isReadOnly: boolean }>();
  /** The values of the token directives at the time when `#tokens` was built. */
  #source = '';

  constructor(host: RestHost) {
    this.#host = host;
  }

  /** Returns the request's permissions, or the error with which to refuse it. */
  check(head: HttpHead): Grant | RestError {
    if (this.isForeign(head)) {
      return new RestError(403, 'ERR The origin of this page is not listed in http-rest-origins');
    }
    const token = tokenOf(head);
    if (token === undefined) {
      return new RestError(401, 'NOAUTH Send a token as "Authorization: Bearer TOKEN"');
    }
    this.#readTokens();
    const entry = this.#tokens.get(digestOf(token));
    if (entry === undefined) return new RestError(401, 'WRONGPASS invalid token');
    const user = this.#host.engine.acl.users.get(entry.name);
    if (user?.isEnabled === true) return { user, isReadOnly: entry.isReadOnly };
    return new RestError(401, 'WRONGPASS the user of this token is disabled or does not exist');
  }

  /** Returns true if the request comes from a web page whose origin is not allowed. */
  isForeign({ headers }: HttpHead): boolean {
    const origin = headers.get('origin');
    // Browsers send no Origin for images, scripts and links, so check Sec-Fetch-Site as well.
    const site = headers.get('sec-fetch-site');
    if (origin === undefined && site !== 'cross-site' && site !== 'same-site') return false;
    const allowed = wordsOf(asciiLower(this.#host.config.text('http-rest-origins')));
    return !allowed.includes('*') && !allowed.includes(asciiLower(origin ?? ''));
  }

  /** Returns the CORS headers that let a page with an allowed origin read the response. */
  corsHeaders(head: HttpHead): Readonly<Record<string, string>> {
    const origin = head.headers.get('origin');
    if (origin === undefined || this.isForeign(head)) return {};
    return { 'Access-Control-Allow-Origin': origin, Vary: 'Origin' };
  }

  #readTokens(): void {
    const { config } = this.#host;
    const lists = [config.text('http-rest-tokens'), config.text('http-rest-readonly-tokens')];
    const source = lists.join('\n');
    if (source === this.#source) return;
    this.#source = source;
    this.#tokens.clear();
    // A token that is in both lists is read-only.
    for (const [i, list] of lists.entries()) {
      for (const word of wordsOf(list)) {
        const colonAt = word.lastIndexOf(':');
        const name = colonAt < 0 ? 'default' : word.slice(0, colonAt);
        this.#tokens.set(digestOf(word.slice(colonAt + 1)), { name, isReadOnly: i === 1 });
      }
    }
  }
}

function tokenOf({ headers, query }: HttpHead): string | undefined {
  const bearer = /^Bearer +([!-~]+)$/i.exec(headers.get('authorization') ?? '');
  return bearer?.[1] ?? queryPairs(query).find(([name]) => name === '_token')?.[1];
}

function digestOf(token: string): string {
  return sha256Hex(latin1Bytes(token));
}

function wordsOf(list: string): string[] {
  return list.split(' ').filter((word) => word !== '');
}
