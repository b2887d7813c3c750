/**
 * Corrupted requests to the console's API. Each one gets a JSON response, and logins still work
 * afterwards. An input has one request per line: the method, the target and the body.
 */
import assert from 'node:assert/strict';
import { latin1, latin1Bytes } from '../../src/common/base/bytes.ts';
import type { Prng } from '../../src/common/base/prng.ts';
import type { HttpResponse } from '../../src/common/platform/http.ts';
import { consoleHost } from '../../src/server/http.ts';
import { Console } from '../../src/server/services/console/console.ts';
import { serverSubject } from '../../src/server/services/console/server-subject.ts';
import { TestServer } from '../../src/server/testing.ts';
import type { Target } from './target.ts';

const requestsMax = 4;
const visitsEach = 500;
const paths = ['session', 'topology', 'events?from=0', 'watch?after=0', 'history?since=5', 'none'];
const commands = [
  ['SET', 'k\u00ff\0', 'v"\\\u00e9'],
  ['GET', 'k'],
  ['SELECT', '1'],
  ['MULTI'],
  ['EXEC'],
  ['RPUSH', 'l', 'a', 'b'],
  ['LRANGE', 'l', '0', '-1'],
  ['BLPOP', 'l', '0'],
];

const login = 'POST /api/login {"user":"default","password":""}';
const address = { kind: 'tcp', host: '127.0.0.1', port: 9121 } as const;
const headers = new Map([
  ['host', 'localhost:9121'],
  ['content-type', 'application/json'],
  // The secret of every session, because the test server's random bytes are all zero.
  ['cookie', `starling-0=${'0'.repeat(48)}`],
]);

class Site {
  readonly #test = new TestServer({ save: '' });
  readonly #console = new Console(
    consoleHost(this.#test.server),
    serverSubject(this.#test.server, () => []),
  );
  #visits = 0;

  /** Returns the status of the response. */
  ask(line: string): number {
    this.#visits++;
    const [, method = '', path = '', query = '', body = ''] =
      /^([^ ]*) ?([^ ?]*)\??([^ ]*) ?(.*)$/s.exec(line) ?? [];
    const head = { method, path, query, headers, local: address, remote: address };
    const responses: HttpResponse[] = [];
    this.#test.inOneTurn(() => {
      this.#console.handle(
        { ...head, body: latin1Bytes(body) },
        {
          send: (response) => responses.push(response),
          stream: () => assert.fail('the console does not stream'),
          onAbort: () => {},
        },
      );
    });
    assert.equal(responses.length, 1);
    const [response] = responses;
    if (response.type === 'application/json') JSON.parse(Buffer.from(response.body).toString());
    return response.status;
  }

  /**
   * Asserts that a login works. Returns false once this server has handled `visitsEach` requests
   * and should be replaced.
   */
  isGood(): boolean {
    // Advance the clock past the delay that follows failed logins.
    this.#test.advance(60_000);
    assert.equal(this.ask(login), 200);
    return this.#visits < visitsEach;
  }
}

let site: Site | undefined;

export const httpRequests: Target = {
  name: 'http',
  make(random: Prng) {
    const lines = random.chance(0.3) ? [login] : [];
    for (let i = random.below(requestsMax); i >= 0; i--) {
      const some = Array.from({ length: random.below(5) }, () => {
        return commands[random.below(commands.length)];
      });
      lines.push(
        random.chance(0.5)
          ? `GET /api/${paths[random.below(paths.length)]}`
          : `POST /api/commands ${utf8({ commands: some })}`,
      );
    }
    return latin1Bytes(lines.join('\n'));
  },
  read(bytes) {
    const visited = site ?? new Site();
    // Unset while in use, so that a server that throws is not used again.
    site = undefined;
    const lines = latin1(bytes, 0, bytes.length).split('\n');
    const statuses = lines.map((line) => visited.ask(line));
    if (visited.isGood()) site = visited;
    return statuses.every((status) => status < 400);
  },
};

function utf8(value: unknown): string {
  const bytes = Buffer.from(JSON.stringify(value));
  return latin1(bytes, 0, bytes.length);
}
