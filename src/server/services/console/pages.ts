/** Serves the console's static files. */

import { Failure } from '../../../common/platform/failure.ts';
import type { HttpReply, HttpRequest, HttpResponse } from '../../../common/platform/http.ts';
import type { PackageFiles } from '../../../common/platform/package-files.ts';

const types: ReadonlyMap<string, string> = new Map([
  ['css', 'text/css'],
  ['html', 'text/html'],
  ['ico', 'image/x-icon'],
  ['js', 'text/javascript'],
  ['json', 'application/json'],
  ['png', 'image/png'],
  ['svg', 'image/svg+xml'],
  ['woff2', 'font/woff2'],
]);

const policy = [
  "default-src 'none'",
  "script-src 'self'",
  "style-src 'self'",
  "connect-src 'self'",
  "img-src 'self' data:",
  "frame-ancestors 'none'",
  "base-uri 'none'",
  "form-action 'none'",
].join('; ');

/** Asset names change with their contents, so assets can be cached indefinitely. */
const keptForAYear = 'public, max-age=31536000, immutable';

export class Pages {
  readonly #files: PackageFiles | undefined;
  /**
   * File contents, cached by name. The cache needs no size limit, because it can hold only the
   * console's own static files.
   */
  readonly #known = new Map<string, Uint8Array>();

  constructor(files: PackageFiles | undefined) {
    this.#files = files;
  }

  static isPage(path: string): boolean {
    return path === '/' || /^\/assets\/[\w.-]+$/.test(path);
  }

  handle({ headers, path }: HttpRequest, reply: HttpReply): void {
    const name = path === '/' ? 'index.html' : path.slice(1);
    const isPacked = (headers.get('accept-encoding') ?? '').includes('gzip');
    this.#read(isPacked ? `${name}.gz` : name, (content) => {
      if (content !== undefined) reply.send(pageOf(name, content, isPacked));
      else reply.send({ status: 404, body: `Not found: ${path}\n` });
    });
  }

  #read(name: string, done: (content: Uint8Array | undefined) => void): void {
    if (this.#known.has(name) || this.#files === undefined) {
      done(this.#known.get(name));
      return;
    }
    this.#files.read(`console/${name}`, (content) => {
      const found = content instanceof Failure ? undefined : content;
      if (found !== undefined) this.#known.set(name, found);
      done(found);
    });
  }
}

function pageOf(name: string, content: Uint8Array, isPacked: boolean): HttpResponse {
  return {
    status: 200,
    type: types.get(name.slice(name.lastIndexOf('.') + 1)) ?? 'application/octet-stream',
    body: content,
    headers: {
      'Cache-Control': name === 'index.html' ? 'no-cache' : keptForAYear,
      'Content-Security-Policy': policy,
      'Cross-Origin-Opener-Policy': 'same-origin',
      'Referrer-Policy': 'no-referrer',
      Vary: 'Accept-Encoding',
      ...(isPacked ? { 'Content-Encoding': 'gzip' } : {}),
    },
  };
}
