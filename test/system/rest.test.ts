/** Tests the REST API with raw HTTP requests: formats, permissions, limits and malformed input. */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { Redis } from 'ioredis';
import { type StartServerOptions, startReplicas, startServer } from 'starling';
import { freePort } from './ports.ts';

type Headers = Readonly<Record<string, string>>;

async function start(t: TestContext, directives: StartServerOptions['directives'] = {}) {
  const server = await startServer({ rest: true, directives });
  const redis = new Redis(server.ioredis);
  t.after(() => {
    redis.disconnect();
    return server.close();
  });
  const { token, url } = server.rest;
  const send = (path: string, body?: unknown, headers: Headers = {}): Promise<Response> =>
    fetch(url + path, {
      method: 'POST',
      headers: { authorization: `Bearer ${token}`, ...headers },
      body: typeof body === 'string' ? body : (JSON.stringify(body) ?? null),
    });
  /** Sends a request and returns the status and the body of the response. */
  const call = async (...args: Parameters<typeof send>): Promise<string> => {
    const response = await send(...args);
    return `${response.status} ${await response.text()}`;
  };
  return { server, redis, token, url, send, call };
}

const bearer = (token: string): Headers => ({ authorization: `Bearer ${token}` });

/** Returns a function that reads the next event, or what is left at the end of the stream. */
function eventsOf({ body }: Response): () => Promise<string> {
  const reader = body?.pipeThrough(new TextDecoderStream()).getReader();
  let text = '';
  return async () => {
    while (!text.includes('\n\n')) {
      const piece = await reader?.read();
      if (piece?.value === undefined) return text;
      text += piece.value;
    }
    const [event] = text.split('\n\n');
    text = text.slice(event.length + 2);
    return event;
  };
}

test('the API is off until a token is configured', async (t) => {
  const port = await freePort();
  const server = await startServer({ directives: { 'http-port': port } });
  const redis = new Redis(server.ioredis);
  t.after(() => {
    redis.disconnect();
    return server.close();
  });
  assert.throws(() => server.rest, /rest: true/);
  const status = async (path: string): Promise<number> =>
    (await fetch(`http://127.0.0.1:${port}${path}`)).status;
  assert.equal(await status('/ping?_token=secret'), 404);
  for (const wrong of ['user:', 'a  b', 'a user:a', 'ä']) {
    await assert.rejects(redis.config('SET', 'http-rest-tokens', wrong), /TOKEN|twice/);
  }
  await redis.config('SET', 'http-rest-tokens', 'secret');
  const paths = ['/ping?_token=secret', '/ping?_token=wrong', '/ping', '/', '/metrics', '/readyz'];
  assert.deepEqual(await Promise.all(paths.map(status)), [200, 401, 401, 200, 200, 200]);
});

test('a command comes from the body, or from the path, body and query', async (t) => {
  const { call, redis, token, url } = await start(t);
  assert.equal(await call('/set/a%2Fb%ff?EX=100&NX', '{"é"}'), '200 {"result":"OK"}');
  const key = Buffer.from('a/b\xff', 'latin1');
  assert.equal(await redis.get(key), '{"é"}');
  assert.ok((await redis.ttl(key)) > 0);
  const body = String.raw`["RPUSH", "l", 9007199254740993, true, "é\u00e9\ud83d\udc26\\u00e9\"\n"]`;
  assert.equal(await call('/', body), '200 {"result":3}');
  const items = ['9007199254740993', 'true', 'éé🐦\\u00e9"\n'];
  assert.deepEqual(await redis.lrange('l', 0, -1), items);
  assert.equal(await call('/lrange/l/0/-1'), `200 ${JSON.stringify({ result: items })}`);
  assert.equal(await call('/incrby/n/9007199254740993'), '200 {"result":9007199254740993}');
  assert.match(await call('/get/l'), /^400 {"error":"WRONGTYPE /);
  assert.equal(
    (await fetch(`${url}/ping`, { method: 'DELETE', headers: bearer(token) })).status,
    405,
  );
});

test('replies are text, base64 or RESP2', async (t) => {
  const { call, redis } = await start(t);
  const base64 = { 'upstash-encoding': 'base64' };
  const resp2 = { 'upstash-response-format': 'resp2' };
  const nested = ['EVAL', "return {{}, {1, {false, 'a'}}, {ok='OK'}, ''}", 0];
  assert.equal(await call('/', nested), '200 {"result":[[],[1,[null,"a"]],"OK",""]}');
  assert.equal(await call('/', nested, base64), '200 {"result":[[],[1,[null,"YQ=="]],"T0s=",""]}');
  const binary = Buffer.from(Array.from({ length: 200_000 }, (_, i) => (i * i + (i >> 8)) % 256));
  await redis.set('b', binary);
  const resultOf = async (headers: Headers) =>
    JSON.parse((await call('/get/b', undefined, headers)).slice(4)).result;
  assert.equal(await resultOf(base64), binary.toString('base64'));
  assert.equal(await resultOf({}), binary.toString());
  assert.equal(await call('/pipeline', [['PING'], ['GET', 'x']], resp2), '200 +PONG\r\n$-1\r\n');
  assert.match(await call('/ping', undefined, { ...base64, ...resp2 }), /^400 /);
});

test('a pipeline continues after an error, and a discarded transaction runs nothing', async (t) => {
  const { call, redis } = await start(t, { 'http-rest-tokens': 'app:limited' });
  const many = Array.from({ length: 300 }, () => ['INCR', 'n']);
  const replies = JSON.parse((await call('/pipeline', [['MULTI'], ['GET'], ...many])).slice(4));
  assert.match(replies[0].error, /MULTI is not supported/);
  assert.match(replies[1].error, /wrong number/);
  assert.deepEqual(
    replies.slice(2),
    many.map((_, i) => ({ result: i + 1 })),
  );
  for (const wrong of [
    ['GET'],
    ['EXEC'],
    ['BLPOP', 'l', 0],
    ['XREAD', 'BLOCK', 0, 'STREAMS', 's', 0],
  ]) {
    assert.match(await call('/multi-exec', [...many, wrong]), /^400 {"error":"ERR /);
  }
  await redis.call('ACL', 'SETUSER', 'app', 'on', '~*', '+incr');
  assert.match(await call('/multi-exec', many, bearer('limited')), /^400 .*NOPERM.*multi/);
  assert.match(
    await call('/multi-exec', [
      ['LPOP', 'n'],
      ['GET', 'n'],
    ]),
    /^200 \[{"error":"WRONGTYPE[^}]*},{"result":"300"}\]$/,
  );
  assert.equal(await call('/xread/streams/block/0'), '200 {"result":null}');
});

test('malformed bodies are refused and run nothing', async (t) => {
  const { call, redis } = await start(t);
  const ends = [
    '',
    ',',
    ']]',
    ',[]]',
    ',["a",null]]',
    ',["a",{}]]',
    ',["a\\x"]]',
    ',["a',
    ',[01]]',
  ];
  for (const end of [...ends, `,${'['.repeat(100_000)}`]) {
    assert.match(await call('/pipeline', `[["SET","k","v"]${end}`), /^400 {"error":"ERR /);
  }
  for (const body of ['', '[]', '{}', 'PING']) assert.match(await call('/', body), /^400 /);
  assert.equal(await redis.dbsize(), 0);
});

test('a token has the current permissions of its user', async (t) => {
  const directives = { requirepass: 'password', 'http-rest-tokens': 'app:limited' };
  const { call, redis, server } = await start(t, directives);
  const asApp = (path: string): Promise<string> => call(path, undefined, bearer('limited'));
  assert.match(await asApp('/get/app:1'), /^401 /);
  await redis.call('ACL', 'SETUSER', 'app', 'on', '~app:*', '+get', '+subscribe');
  assert.equal(await asApp('/get/app:1'), '200 {"result":null}');
  for (const path of ['/get/other', '/del/app:1', '/subscribe/news']) {
    assert.match(await asApp(path), /^400 {"error":"NOPERM /);
  }
  assert.match(await asApp('/auth/password'), /^400 .*not supported/);
  await redis.call('ACL', 'SETUSER', 'app', 'off');
  assert.match(await asApp('/get/app:1'), /^401 /);
  for (const path of ['/set/a/b', '/keys/*', '/eval/return/0', '/config/get/*', '/monitor']) {
    assert.match(await call(path, undefined, bearer(server.rest.readOnlyToken)), /^400 .*NOPERM/);
  }
});

test('a web page needs a listed origin', async (t) => {
  const { call, redis, send, url } = await start(t);
  const origin = 'http://localhost:3000';
  const asks = { 'access-control-request-method': 'POST', 'access-control-request-headers': 'a' };
  const preflight = () => fetch(url, { method: 'OPTIONS', headers: { origin, ...asks } });
  assert.match(await call('/incr/n', undefined, { origin }), /^403 /);
  assert.match(await call('/incr/n', undefined, { 'sec-fetch-site': 'cross-site' }), /^403 /);
  assert.equal((await preflight()).headers.get('access-control-allow-origin'), null);
  await assert.rejects(redis.config('SET', 'http-rest-origins', `${origin}/`), /without a path/);
  await redis.config('SET', 'http-rest-origins', origin);
  assert.equal((await preflight()).headers.get('access-control-allow-headers'), 'a');
  const response = await send('/incr/n', undefined, { origin });
  assert.equal(response.headers.get('access-control-allow-origin'), origin);
  assert.deepEqual(await response.json(), { result: 1 });
  assert.match(await call('/incr/n', undefined, { origin: `${origin}0` }), /^403 /);
});

test('requests past a limit get an error in JSON', async (t) => {
  const { call, redis } = await start(t, { 'http-rest-max-request-size': '1mb' });
  const large = 'x'.repeat(1024 * 1024 + 1);
  assert.match(await call('/set/k', large), /^413 {"error":"ERR max request size/);
  assert.match(await call('/set/k', large, bearer('wrong')), /^401 {"error":"WRONGPASS/);
  assert.match(await call('/pipeline', Array(100_001).fill(['PING'])), /^413 .*100000 commands/);
  await redis.set('k', large);
  assert.match(await call('/pipeline', Array(33).fill(['GET', 'k'])), /^413 .*replies/);
  assert.match(await call('/', ['MGET', ...Array(33).fill('k')]), /^413 .*replies/);
  assert.match(await redis.info('clients'), /connected_clients:1\r/);
  await redis.config('SET', 'maxclients', 1);
  assert.match(await call('/ping'), /^503 .*max number of clients/);
});

test('events are streamed until the client leaves or the token is revoked', async (t) => {
  const { redis, send } = await start(t);
  const next = eventsOf(await send('/psubscribe/a*/b*', '[]'));
  assert.deepEqual(
    [await next(), await next()],
    ['data: psubscribe,a*,1', 'data: psubscribe,b*,2'],
  );
  await redis.publish('ab', 'one\r\nmessage,x,y\n two');
  assert.equal(await next(), 'data: pmessage,a*,ab,one\ndata:message,x,y\ndata:  two');
  await (await send('/subscribe/left')).body?.cancel();
  while ((await redis.publish('left', '')) > 0);
  const monitored = eventsOf(await send('/monitor'));
  assert.equal(await monitored(), 'data: "OK"');
  await redis.get('k');
  assert.match(await monitored(), /^data: [\d.]+ \[0 .*\] "get" "k"$/);
  await redis.config('SET', 'http-rest-tokens', 'another');
  assert.equal(await next(), '');
  assert.equal(await redis.publish('ab', ''), 0);
});

test('each server of a group has its own endpoint', async (t) => {
  const group = await startReplicas({ rest: true });
  t.after(() => group.close());
  const statuses = [group.primary, ...group.replicas].map(
    async ({ rest }) => (await fetch(`${rest.url}/incr/n?_token=${rest.token}`)).status,
  );
  assert.deepEqual(await Promise.all(statuses), [200, 400]);
});

test('a read-only token changes nothing and lists no keys, not even from a script', async (t) => {
  const { call, redis } = await start(t, { 'http-rest-readonly-tokens': 'public' });
  const run = (...command: string[]) => call('', command, bearer('public'));
  await redis.call('CF.ADD', 'k', 'a');
  const calls = 'return redis.call(unpack(ARGV))';
  const body = 'function(keys, args) return redis.call(unpack(args)) end';
  const fields = `function_name='f', callback=${body}, flags={'no-writes'}`;
  await redis.call('FUNCTION', 'LOAD', `#!lua name=l\nredis.register_function{${fields}}`);
  const refused = ['FT.CONFIG SET MAXSEARCHRESULTS 0', 'CF.COMPACT k', 'KEYS *', 'SCAN 0'];
  for (const line of [...refused, 'RANDOMKEY', 'SLOWLOG RESET', 'SELECT 1']) {
    const command = line.split(' ');
    assert.match(await run(...command), /^400 /, line);
    assert.match(await run('EVAL_RO', calls, '0', ...command), /^400 .*read-only token/, line);
    assert.match(await run('FCALL_RO', 'f', '0', ...command), /^400 .*read-only token/, line);
  }
  assert.equal(await run('EVAL_RO', calls, '0', 'CF.COUNT', 'k', 'a'), '200 {"result":1}');
  assert.match(await run('FT.CONFIG', 'GET', 'MAXSEARCHRESULTS'), /^200 .*1000000/);
  assert.equal(await call('', ['EVAL_RO', calls, '0', 'KEYS', '*']), '200 {"result":["k"]}');
});
