/** Tests the console's HTTP API as the page uses it. See docs/reference/console-api.md. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { request } from 'node:https';
import { type TestContext, test } from 'node:test';
import { certificate } from '../../src/platforms/node/tls.testing.ts';
import { until } from '../until.ts';
import { setUserOf } from './manual-users.ts';
import { freePort } from './ports.ts';
import { Client, startServer } from './program.ts';

interface Answer {
  readonly status: number;
  readonly headers: Headers;
  // The parsed JSON.
  readonly body: Readonly<Record<string, unknown>>;
}

/** An HTTP client that keeps one cookie. */
class Browser {
  readonly #port: number;
  cookie = '';

  constructor(port: number) {
    this.#port = port;
  }

  async ask(path: string, value?: unknown, headers: Record<string, string> = {}): Promise<Answer> {
    const response = await fetch(`http://127.0.0.1:${this.#port}${path}`, {
      headers: {
        cookie: this.cookie,
        connection: 'close',
        ...(value === undefined ? {} : { 'content-type': 'application/json' }),
        ...headers,
      },
      ...(value === undefined ? {} : { method: 'POST', body: JSON.stringify(value) }),
    });
    const cookie = response.headers.get('set-cookie');
    if (cookie !== null) this.cookie = cookie.split(';')[0];
    const body = (await response.json()) as Answer['body'];
    return { status: response.status, headers: response.headers, body };
  }

  async run(...commands: readonly (readonly string[])[]): Promise<unknown> {
    return (await this.ask('/api/commands', { commands })).body.replies;
  }
}

interface Started {
  readonly browser: Browser;
  readonly client: Client;
  readonly port: number;
}

async function start(t: TestContext, ...args: readonly string[]): Promise<Started> {
  const httpPort = await freePort();
  const all = ['--http-port', String(httpPort), '--http-console', 'yes', ...args];
  const { port } = await startServer(t, all);
  return { browser: new Browser(httpPort), client: await Client.connect(t, port), port };
}

test('commands run as the logged-in user, and need a login', async (t) => {
  const { browser, client } = await start(t);
  await client.run('ACL', 'SETUSER', 'ann', 'on', '>secret', '~*', '+@all', '-flushall');
  await client.run('ACL', 'SETUSER', 'default', 'resetpass', '>hidden');
  assert.deepEqual((await browser.ask('/api/session')).body.needsPassword, true);
  assert.equal((await browser.ask('/api/commands', { commands: [['PING']] })).status, 401);
  const wrong = await browser.ask('/api/login', { user: 'ann', password: 'x' });
  assert.deepEqual(
    [wrong.status, wrong.body.error],
    [401, 'WRONGPASS invalid username-password pair or user is disabled.'],
  );
  const right = await browser.ask('/api/login', { user: 'ann', password: 'secret' });
  assert.deepEqual([right.status, right.body], [200, { user: 'ann' }]);
  assert.match(right.headers.get('set-cookie') ?? '', /HttpOnly; SameSite=Strict/);
  assert.equal((await browser.ask('/api/session')).body.kind, 'server');
  const replies = await browser.run(
    ['SELECT', '1'],
    ['SET', 'k\u00ff\0', '\u00c3\u00a9'],
    ['GET', 'k\u00ff\0'],
    ['FLUSHALL'],
    ['HGETALL', 'none'],
    ['BLPOP', 'none', '0'],
    ['CLIENT', 'INFO'],
  );
  assert(Array.isArray(replies));
  assert.deepEqual(replies.slice(0, 5), [
    { status: 'OK' },
    { status: 'OK' },
    '\u00c3\u00a9',
    { error: "NOPERM User ann has no permissions to run the 'flushall' command" },
    { map: [] },
  ]);
  assert.match(replies[5].error, /^ERR BLPOP can block/);
  assert.match(replies[6], / name=console .* db=1 .* user=ann /);
  assert.deepEqual(await browser.run(['GET', 'k\u00ff\0']), [null]);
});

test('a session ends when its user is deleted, and on logout', async (t) => {
  const { browser, client } = await start(t);
  await client.run('ACL', 'SETUSER', 'ann', 'on', '>secret', '+@all');
  await browser.ask('/api/login', { user: 'ann', password: 'secret' });
  await client.run('ACL', 'DELUSER', 'ann');
  assert.equal((await browser.ask('/api/session')).status, 401);
  await browser.ask('/api/login', { user: 'default', password: '' });
  assert.equal((await browser.ask('/api/session')).status, 200);
  const before = browser.cookie;
  await browser.ask('/api/logout', {});
  browser.cookie = before;
  assert.equal((await browser.ask('/api/session')).status, 401);
});

test('cross-site requests and password guessing are rejected', async (t) => {
  const { browser } = await start(t);
  const login = { user: 'default', password: '' };
  const origin = { origin: 'http://evil.example' };
  assert.equal((await browser.ask('/api/login', login, origin)).status, 403);
  const plain = { 'content-type': 'text/plain' };
  assert.equal((await browser.ask('/api/login', login, plain)).status, 403);
  const statuses: number[] = [];
  for (let i = 0; i < 6; i++) {
    statuses.push((await browser.ask('/api/login', { user: 'ann', password: `${i}` })).status);
  }
  assert.deepEqual(statuses, [401, 401, 401, 401, 401, 429]);
});

test('long replies are truncated and marked as such', async (t) => {
  const { browser, client } = await start(t);
  await client.run('SETRANGE', 'long', '5000000', 'x');
  await client.run('EVAL', "for i = 1, 200000 do redis.call('RPUSH', 'list', i) end", '0');
  await browser.ask('/api/login', { user: 'default', password: '' });
  const [long, list, short] = (await browser.run(
    ['GET', 'long'],
    ['LRANGE', 'list', '0', '-1'],
    ['PING'],
  )) as readonly (Readonly<Record<string, string>> | undefined)[];
  assert.equal(long?.part.length, 2 * 1024 * 1024);
  assert.equal(long?.of, 5_000_001 + '$5000001\r\n\r\n'.length);
  assert.deepEqual(list?.part, []);
  assert.deepEqual(short, { status: 'PONG' });
});

interface ShownNode {
  readonly address: string;
  readonly role: string;
  readonly primary: string | null;
  readonly memory: number | null;
  readonly state: string;
  readonly isHere: boolean;
}

test('the topology has every replica, seen from each, and commands reach it', async (t) => {
  const primary = await start(t);
  const replicaOf = ['--replicaof', `127.0.0.1 ${primary.port}`];
  const replica = await start(t, ...replicaOf);
  const other = await start(t, ...replicaOf);
  const ports = [primary.port, replica.port, other.port];
  const addresses = ports.map((port) => `127.0.0.1:${port}`).sort();
  for (const { browser, port } of [primary, replica, other]) {
    await browser.ask('/api/login', { user: 'default', password: '' });
    const nodes = await until(async () => {
      const { body } = await browser.ask('/api/topology');
      const found = body.nodes as readonly ShownNode[];
      const isWhole = found.length === 3 && found.every(({ memory }) => memory !== null);
      return isWhole ? found : undefined;
    });
    assert.deepEqual(nodes.map(({ address }) => address).sort(), addresses);
    const here = nodes.find(({ isHere }) => isHere);
    assert.equal(here?.address, `127.0.0.1:${port}`);
    assert.equal(nodes.filter(({ primary: id }) => id === addresses[0]).length % 2, 0);
  }
  const node = `127.0.0.1:${other.port}`;
  const commands = [['ROLE'], ['SELECT', '1'], ['CLIENT', 'INFO']];
  const { body } = await replica.browser.ask('/api/commands', { node, commands });
  const [role, , info] = body.replies as readonly [readonly string[], unknown, string];
  assert.equal(role[0], 'slave');
  assert.match(info, / name=console .* db=1 /);
  const again = await replica.browser.ask('/api/commands', {
    node,
    commands: [['CLIENT', 'INFO']],
  });
  assert.match((again.body.replies as readonly string[])[0], / db=0 /);
  const unreachable = await replica.browser.ask('/api/commands', { node: '127.0.0.1:1', commands });
  assert.equal(unreachable.status, 404);
});

test('a replica that is stopped with SIGSTOP is not shown as online', async (t) => {
  const { browser, port } = await start(t);
  const { program } = await startServer(t, ['--replicaof', `127.0.0.1 ${port}`]);
  await browser.ask('/api/login', { user: 'default', password: '' });
  const replicaIs = (wanted: string): Promise<unknown> =>
    until(async () => {
      const nodes = (await browser.ask('/api/topology')).body.nodes as readonly ShownNode[];
      return nodes.find(({ isHere, state }) => !isHere && state === wanted);
    });
  await replicaIs('online');
  program.signal('SIGSTOP');
  await replicaIs('suspected').finally(() => program.signal('SIGCONT'));
  await replicaIs('online');
});

test('there is a row of history for each second', async (t) => {
  const { browser, client } = await start(t);
  await browser.ask('/api/login', { user: 'default', password: '' });
  await client.run('GET', 'none');
  const since = Date.now() - 60_000;
  const body = await until(async () => {
    const answer = await browser.ask(`/api/history?since=${since}`);
    const rows = answer.body.rows as readonly (readonly (number | null)[])[];
    return rows.length >= 2 ? answer.body : undefined;
  });
  const names = body.names as readonly string[];
  const rows = body.rows as readonly (readonly (number | null)[])[];
  assert.equal(body.step, 1000);
  const of = (name: string): (number | null)[] => rows.map((row) => row[1 + names.indexOf(name)]);
  assert.ok(of('requests').some((value) => value !== null && value > 0));
  assert.ok(of('p99').some((value) => value !== null && value > 0));
  assert.ok(of('memory').every((value) => value !== null && value > 0));
  assert.deepEqual((await browser.ask(`/api/history?since=${rows.at(-1)?.[0]}`)).body.rows, []);
});

interface ShownEvent {
  readonly at: number;
  readonly node: string;
  readonly kind: string;
  readonly text: string;
  readonly reason: string;
}

test('the timeline shows the events of all nodes, and who did not respond', async (t) => {
  const beganMs = Date.now();
  const primary = await start(t, '--enable-debug-command', 'yes');
  const replica = await start(t, '--replicaof', `127.0.0.1 ${primary.port}`);
  await primary.client.run('CONFIG', 'SET', 'slowlog-log-slower-than', '0');
  await primary.client.run('SET', 'slow\xff', 'v');
  await primary.client.run('CONFIG', 'SET', 'slowlog-log-slower-than', '-1');
  await primary.client.run('SAVE');
  await primary.client.run('DEBUG', 'SLEEP', '0.11');
  await replica.browser.ask('/api/login', { user: 'default', password: '' });
  const path = `/api/events?from=${beganMs}`;
  const find = async (): Promise<readonly ShownEvent[] | undefined> => {
    const { body } = await replica.browser.ask(path);
    assert.deepEqual(body.missing, []);
    const events = body.events as readonly ShownEvent[];
    return events.some(({ kind }) => kind === 'sync') ? events : undefined;
  };
  const events = await until(find);
  const has = (kind: string, text: RegExp, at: Started): void => {
    const node = `127.0.0.1:${at.port}`;
    const found = events.some(
      (one) => one.kind === kind && one.node === node && text.test(one.text),
    );
    assert.ok(found, `${kind} ${text} at ${node} in ${JSON.stringify(events)}`);
  };
  has('pause', /^the server was blocked for .* by debug/i, primary);
  has('config', /^CONFIG SET slowlog-log-slower-than 0$/, primary);
  has('slow', /ms: SET slow\xff v$/, primary);
  has('save', /^DB saved on disk$/, primary);
  has('life', /^Ready to accept/, replica);
  assert.deepEqual(
    events,
    [...events].sort((one, other) => one.at - other.at),
  );
  const refused = await start(t);
  await refused.client.run('REPLICAOF', '127.0.0.1', String(await freePort()));
  await refused.browser.ask('/api/login', { user: 'default', password: '' });
  const { missing } = (await refused.browser.ask(path)).body;
  assert.deepEqual((missing as readonly { why: string }[]).map(({ why }) => why).length, 1);
});

test('the commands of one client can be watched for a while', async (t) => {
  const { browser, client, port } = await start(t);
  const other = await Client.connect(t, port);
  await browser.ask('/api/login', { user: 'default', password: '' });
  const id = Number(await client.run('CLIENT', 'ID'));
  await browser.ask('/api/watch', { client: id, seconds: 30 });
  await client.run('SET', 'k', 'v');
  await other.run('SET', 'other', 'v');
  await client.run('GET', 'k');
  const { body } = await browser.ask('/api/watch?after=1');
  const commands = body.commands as readonly { words: string[]; client: number }[];
  assert.deepEqual(
    commands.map(({ client: by, words }) => [by, words]),
    [[id, ['GET', 'k']]],
  );
  await browser.ask('/api/watch', { seconds: 0 });
  await client.run('GET', 'k');
  assert.deepEqual((await browser.ask('/api/watch')).body.commands, []);
});

test('with TLS the cookie is for TLS only, and browsers need no certificate', async (t) => {
  const port = await freePort();
  const files = ['--tls-cert-file', certificate('server.crt'), '--tls-key-file'];
  const http = ['--http-port', String(port), '--http-console', 'yes', '--http-tls', 'yes'];
  await startServer(t, [...http, ...files, certificate('server.key')]);
  const cookies = await new Promise((done, failed) => {
    const asked = request(
      {
        ...{ host: '127.0.0.1', port, path: '/api/login', method: 'POST', agent: false },
        ca: readFileSync(certificate('authority.crt')),
        headers: { 'content-type': 'application/json' },
        checkServerIdentity: () => undefined,
      },
      (answer) => done(answer.headers['set-cookie']),
    );
    asked.on('error', failed);
    asked.end(JSON.stringify({ user: 'default', password: '' }));
  });
  assert.match(String(cookies), /; HttpOnly; SameSite=Strict; Secure$/);
});

test("the manual's viewer sees charts, events and data, and changes nothing", async (t) => {
  const { browser, client } = await start(t);
  assert.equal(await client.run(...setUserOf('console', 'viewer')), 'OK');
  await client.run('SET', 'k', 'v');
  await client.run('ACL', 'SETUSER', 'default', 'off');
  await browser.ask('/api/login', { user: 'viewer', password: 'PASSWORD' });
  for (const path of ['session', 'history', 'events', 'topology'])
    assert.equal((await browser.ask(`/api/${path}`)).status, 200, path);
  const run = async (line: string) => JSON.stringify(await browser.run(line.split(' ')));
  const reads =
    'SCAN 0,TYPE k,PTTL k,MEMORY USAGE k,SLOWLOG GET,LATENCY LATEST,CLIENT LIST,FT._LIST,SELECT 0';
  for (const line of reads.split(',')) assert.doesNotMatch(await run(line), /"error"/, line);
  assert.equal(await run('GET k'), '["v"]');
  assert.match(await client.run('INFO', 'stats'), /acl_access_denied_cmd:0/);
  for (const line of ['DEL k', 'FLUSHALL', 'CONFIG GET requirepass', 'LATENCY RESET'])
    assert.match(await run(line), /NOPERM/, line);
});
