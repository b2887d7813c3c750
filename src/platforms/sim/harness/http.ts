/** Sends requests to the console or the REST API of a simulated server. */
import { latin1, latin1Bytes } from '../../../common/base/bytes.ts';
import type { HttpResponse } from '../../../common/platform/http.ts';
import type { HttpRoutes } from '../../../server/services/http/http-service.ts';

/** Without a value, the method is GET. */
export type Post = (path: string, value?: unknown) => Record<string, unknown>;

interface Waiter {
  until(what: string, isTrue: () => boolean): void;
}

const local = { kind: 'tcp', host: '127.0.0.1', port: 9121 } as const;

/** Returns a function that posts JSON to the routes, keeping their cookie. */
export function poster(
  waiter: Waiter,
  routes: HttpRoutes,
  more: Readonly<Record<string, string>> = {},
): Post {
  const headers = new Map(
    Object.entries({ host: 'localhost', 'content-type': 'application/json', ...more }),
  );
  return (path, value) => {
    const responses: HttpResponse[] = [];
    const body = latin1Bytes(JSON.stringify(value) ?? '');
    const method = value === undefined ? 'GET' : 'POST';
    routes.handle(
      { method, path, query: '', local, remote: local, headers, body },
      {
        send: (response) => void responses.push(response),
        stream() {
          throw new Error('nothing is streamed');
        },
        onAbort() {},
      },
    );
    waiter.until('the response arrives', () => responses.length > 0);
    const [{ body: content, headers: sent }] = responses;
    if (sent?.['Set-Cookie'] !== undefined) headers.set('cookie', sent['Set-Cookie'].split(';')[0]);
    return JSON.parse(typeof content === 'string' ? content : latin1(content, 0, content.length));
  };
}
