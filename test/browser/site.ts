/** Serves files to a browser test on the loopback interface, without cross-origin isolation. */
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer, type RequestListener } from 'node:http';
import type { AddressInfo } from 'node:net';
import type { TestContext } from 'node:test';

export const packageDirectory = new URL('../../dist/package/', import.meta.url);

export type Files = Readonly<Record<string, string>>;

/** Returns the URL of the site's root. */
export async function listen(t: TestContext, listener: RequestListener): Promise<string> {
  const server = createServer(listener).listen(0, '127.0.0.1');
  t.after(() => server.close().closeAllConnections());
  await once(server, 'listening');
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}/`;
}

/** Serves `files` by name, and the library's two scripts. The root is `index.html`. */
export function withLibrary(files: Files): RequestListener {
  return ({ url = '' }, response) => {
    const name = url.slice(1) || 'index.html';
    const isLibrary = /^browser(?:-script)?\.js$/.test(name);
    const body = isLibrary ? readFileSync(new URL(name, packageDirectory)) : files[name];
    const type = name.endsWith('.js') ? 'text/javascript' : 'text/html';
    response.writeHead(body === undefined ? 404 : 200, { 'Content-Type': type }).end(body);
  };
}

export const scriptPage = '<!doctype html><script src="browser-script.js"></script>';

declare global {
  /** What `browser-script.js` defines, for the functions that a test runs in the page. */
  var Starling: typeof import('../../src/api/browser/index.ts');
}
