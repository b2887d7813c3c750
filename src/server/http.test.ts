/** Tests the console without a network, in virtual time. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { byteText, unicodeText } from '../common/base/byte-text.ts';
import { latin1, latin1Bytes } from '../common/base/bytes.ts';
import { slowTest } from '../common/base/slow-test.conformance.ts';
import type { HttpResponse } from '../common/platform/http.ts';
import { consoleHost } from './http.ts';
import { Console } from './services/console/console.ts';
import { serverSubject } from './services/console/server-subject.ts';
import { TestServer } from './testing.ts';

const minuteMs = 60_000;
const local = { kind: 'tcp', host: '127.0.0.1', port: 9121 } as const;

interface Heard {
  readonly status: number;
  // The parsed JSON.
  readonly body: Readonly<Record<string, unknown>>;
}

class BrowserSession {
  readonly test = new TestServer();
  readonly console = new Console(
    consoleHost(this.test.server),
    serverSubject(this.test.server, () => []),
  );
  readonly client = this.test.connect();
  #cookie = '';

  ask(path: string, value?: unknown, headers: Readonly<Record<string, string>> = {}): Heard {
    let received: HttpResponse | undefined;
    const all = {
      host: 'localhost:9121',
      cookie: this.#cookie,
      'content-type': 'application/json',
      ...headers,
    };
    const request = {
      method: value === undefined ? 'GET' : 'POST',
      path,
      query: '',
      local,
      remote: { ...local, port: 40_000 },
      headers: new Map(Object.entries(all)),
      body: latin1Bytes(value === undefined ? '' : byteText(JSON.stringify(value))),
    } as const;
    this.test.inOneTurn(() => {
      this.console.handle(request, {
        send: (response) => {
          received = response;
        },
        stream: () => assert.fail('the console does not stream'),
        onAbort: () => {},
      });
    });
    assert(received !== undefined, 'there is an answer at the end of the turn');
    const { body: content, headers: more, status } = received;
    this.#cookie = more?.['Set-Cookie']?.split(';')[0] ?? this.#cookie;
    const bytes = typeof content === 'string' ? latin1Bytes(content) : content;
    return { status, body: JSON.parse(unicodeText(latin1(bytes, 0, bytes.length))) };
  }

  logIn(user = 'default', password = ''): number {
    return this.ask('/api/login', { user, password }).status;
  }

  run(...commands: readonly (readonly string[])[]): unknown {
    return this.ask('/api/commands', { commands }).body.replies;
  }

  /** True if this client is logged in to the console. */
  get isIn(): boolean {
    return this.ask('/api/session').status === 200;
  }
}

slowTest('a session expires without requests from the page, regardless of `timeout`', () => {
  const visit = new BrowserSession();
  visit.test.configure({ timeout: '1' });
  assert.equal(visit.logIn(), 200);
  for (let i = 0; i < 100; i++) {
    visit.test.advance(900);
    assert.ok(visit.isIn);
  }
  visit.test.configure({ timeout: '0' });
  visit.test.advance(14 * minuteMs);
  assert.ok(visit.isIn);
  visit.test.advance(16 * minuteMs);
  assert.ok(!visit.isIn);
});

test('a session ends when its client is killed', () => {
  const visit = new BrowserSession();
  visit.logIn();
  visit.client.ask('CLIENT', 'KILL', 'TYPE', 'normal', 'SKIPME', 'yes');
  visit.test.inOneTurn(() => {});
  assert.ok(!visit.isIn);
});

test('failed logins back off exponentially, until the right password is given', () => {
  const visit = new BrowserSession();
  visit.client.ask('ACL', 'SETUSER', 'ann', 'on', '>secret', '+@all');
  for (let i = 0; i < 5; i++) assert.equal(visit.logIn('ann', 'x'), 401);
  assert.equal(visit.logIn('ann', 'secret'), 429);
  visit.test.advance(1000);
  assert.equal(visit.logIn('ann', 'x'), 401);
  visit.test.advance(1000);
  assert.equal(visit.logIn('ann', 'secret'), 429);
  visit.test.advance(1000);
  assert.equal(visit.logIn('ann', 'secret'), 200);
  assert.equal(visit.logIn('ann', 'x'), 401);
  assert.equal(visit.logIn('ann', 'secret'), 200);
});

test('a user learns what they may run at all, and with a given key', () => {
  const visit = new BrowserSession();
  const rules = 'on >secret ~user:* %R~log:* +@all -hdel (+hdel ~user:1 db=2)'.split(' ');
  visit.client.ask('ACL', 'SETUSER', 'ann', ...rules, '-flushall');
  visit.logIn('ann', 'secret');
  const listed = new Set(visit.ask('/api/session').body.commands as string[]);
  const names = ['set', 'eval', 'hdel', 'config|set', 'flushall'];
  assert.deepEqual(
    names.filter((name) => !listed.has(name)),
    ['flushall'],
  );
  const lines = ['set user:1 v', 'set log:1 v', 'get log:1', 'hdel user:1 f', 'nosuch'];
  const commands = lines.map((line) => line.split(' '));
  const ask = (database: unknown) => visit.ask('/api/permissions', { commands, database });
  assert.deepEqual(ask(0).body.allowed, [true, false, true, false, false]);
  assert.deepEqual(ask(2).body.allowed, [true, false, true, true, false]);
  assert.equal(ask(-1).status, 400);
  assert.equal(visit.client.ask('EXISTS', 'user:1'), visit.client.ask('EXISTS', 'none'));
});

test('each request starts with a clean connection state', () => {
  const visit = new BrowserSession();
  visit.logIn();
  visit.run(['SELECT', '3'], ['WATCH', 'k'], ['MULTI'], ['SET', 'k', 'v']);
  assert.deepEqual(visit.run(['GET', 'k']), [null]);
  assert.match(visit.client.ask('CLIENT', 'LIST'), /name=console .* db=0 .* multi=-1 .* watch=0/);
});

test('every byte of a key and a value arrives, in both directions', () => {
  const visit = new BrowserSession();
  visit.logIn();
  const all = String.fromCharCode(...Array.from({ length: 256 }, (_, i) => i));
  assert.deepEqual(visit.run(['SET', all, all], ['GET', all], ['KEYS', '*']), [
    { status: 'OK' },
    all,
    [all],
  ]);
});

test('the least recently active session is evicted for a new one', () => {
  const visit = new BrowserSession();
  let made = 0;
  visit.test.server.platform.random.bytes = (count) => new Uint8Array(count).fill(++made);
  visit.logIn();
  const others = Array.from({ length: 64 }, () => {
    visit.test.advance(1);
    return visit.logIn();
  });
  assert.deepEqual(new Set(others), new Set([200]));
  visit.test.inOneTurn(() => {});
  const clients = visit.client.ask('CLIENT', 'LIST').match(/name=console/g);
  assert.equal(clients?.length, 64);
});

test('a server that accepts no more clients also refuses the console', () => {
  const visit = new BrowserSession();
  visit.test.configure({ maxclients: '1' });
  const { body, status } = visit.ask('/api/login', { user: 'default', password: '' });
  assert.deepEqual([status, body.error], [401, 'ERR max number of clients reached']);
});

test('commands that never end or take over the connection are refused', () => {
  const visit = new BrowserSession();
  visit.logIn();
  const refused = [
    ['SUBSCRIBE', 'c'],
    ['monitor'],
    ['BLPOP', 'k', '0'],
    ['XREAD', 'block', '0', 'STREAMS', 's', '$'],
    ['HELLO', '2'],
    ['CLIENT', 'REPLY', 'OFF'],
    ['WAIT', '1', '0'],
  ];
  for (const [i, reply] of (visit.run(...refused) as { error?: string }[]).entries()) {
    assert.match(reply.error ?? '', /^ERR [A-Z|]+ /, refused[i].join(' '));
  }
  assert.deepEqual(visit.run(['XREAD', 'STREAMS', 's', '0'], ['PING']), [null, { status: 'PONG' }]);
});

test('a stream, a group or a consumer may be named "block"', () => {
  const visit = new BrowserSession();
  visit.logIn();
  visit.client.ask('XGROUP', 'CREATE', 'block', 'block', '0', 'MKSTREAM');
  const read = ['XREADGROUP', 'GROUP', 'block', 'block', 'STREAMS', 'block', '>'];
  assert.deepEqual(visit.run(['XREAD', 'STREAMS', 'block', '0'], read), [null, null]);
  assert.deepEqual(
    visit.run(['XREADGROUP', 'GROUP', 'streams', 'c', 'BLOCK', '0', 'STREAMS', 'block', '>']),
    [{ error: 'ERR XREADGROUP can block and is not supported in the console' }],
  );
});

test('only same-origin requests are accepted', () => {
  const visit = new BrowserSession();
  const login = { user: 'default', password: '' };
  const strange = [
    { host: 'evil.example' },
    { host: 'localhost.evil.example:9121' },
    { origin: 'http://evil.example' },
    { origin: 'null' },
    { 'content-type': 'application/x-www-form-urlencoded' },
  ];
  for (const headers of strange) assert.equal(visit.ask('/api/login', login, headers).status, 403);
  visit.test.configure({ 'http-names': 'db.example other' });
  const own = { host: 'DB.example:9121', origin: 'https://DB.example:9121' };
  assert.equal(visit.ask('/api/login', login, own).status, 200);
});

test("the console shows nothing that the user's ACL forbids", () => {
  const visit = new BrowserSession();
  visit.client.ask('ACL', 'SETUSER', 'ann', 'on', '>secret', '+get', '~*');
  assert.equal(visit.logIn('ann', 'secret'), 200);
  for (const path of ['/api/history', '/api/topology', '/api/events']) {
    assert.equal(visit.ask(path).status, 403, path);
  }
  assert.equal(visit.ask('/api/watch', { seconds: 5 }).status, 403);
});

test('any malformed request gets a response', () => {
  const visit = new BrowserSession();
  visit.logIn();
  const odd = [null, 1, [], {}, { commands: 1 }, { commands: [[]] }, { commands: [['GET', 'é€']] }];
  for (const value of odd) {
    assert.equal(visit.ask('/api/commands', value).status, 400, JSON.stringify(value));
  }
  const many = new Array<string[]>(1001).fill(['PING']);
  assert.equal(visit.ask('/api/commands', { commands: many }).status, 413);
  assert.deepEqual(visit.run(), []);
});

test('a request that arrives twice runs once', () => {
  const visit = new BrowserSession();
  visit.logIn();
  const send = (id: unknown) => visit.ask('/api/commands', { commands: [['INCR', 'n']], id });
  assert.deepEqual([send(1).status, send(1).status, send('1').status], [200, 409, 400]);
  assert.deepEqual(send(2).body.replies, [2]);
});

test('no command runs in database 0 after the opening SELECT of a request fails', () => {
  const visit = new BrowserSession();
  visit.client.ask('ACL', 'SETUSER', 'ann', 'on', '>secret', '+@all', '-select', '~*');
  visit.logIn('ann', 'secret');
  assert.deepEqual(visit.run(['select', '1'], ['SET', 'k', 'v']), [
    { error: "NOPERM User ann has no permissions to run the 'select' command" },
    { error: 'ERR The command was not run because SELECT failed' },
  ]);
  assert.deepEqual(visit.run(['GET', 'k']), [null]);
});
