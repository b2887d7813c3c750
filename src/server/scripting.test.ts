import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { test } from 'node:test';
import { slowTest } from '../common/base/slow-test.conformance.ts';
import { SimServer } from '../platforms/sim/testing.ts';
import { type TestClient, TestServer } from './testing.ts';

function evaluate(client: TestClient, script: string, ...args: string[]): string {
  client.say('EVAL', script, ...(args.length === 0 ? ['0'] : args));
  return client.heard();
}

test('a script calls commands and returns a reply', () => {
  const client = new TestServer().connect();
  const script =
    "redis.call('SET', KEYS[1], ARGV[1]) return {redis.call('GET', KEYS[1]), 1.9, false}";
  assert.equal(evaluate(client, script, '1', 'k', 'v'), '*3\r\n$1\r\nv\r\n:1\r\n$-1\r\n');
});

test('command and Lua errors are reported with their location', () => {
  const client = new TestServer().connect();
  client.say('SET', 'k', 'v');
  client.heard();
  const position = /script: [\da-f]{40}, on @user_script:2\.\r\n$/;
  const failures: readonly (readonly [script: string, text: string])[] = [
    [
      "\nreturn redis.call('LPUSH', KEYS[1], 1)",
      '-WRONGTYPE Operation against a key holding the wrong kind of value ',
    ],
    [
      '\nreturn nothing',
      "-ERR user_script:2: Script attempted to access nonexistent global variable 'nothing' ",
    ],
    ["\nreturn redis.call('NOSUCH')", '-ERR Unknown Redis command called from script '],
  ];
  for (const [script, text] of failures) {
    const received = evaluate(client, script, '1', 'k');
    assert.match(received, position);
    assert.equal(received.replace(position, ''), text);
  }
});

test('only the keys that a script reads are tracked', () => {
  const server = new TestServer();
  const client = server.connect();
  client.ask('HELLO', '3');
  client.ask('CLIENT', 'TRACKING', 'ON');
  client.ask('EVAL_RO', "return redis.call('GET', KEYS[2])", '2', 'a', 'b');
  server.connect().ask('MSET', 'a', '1', 'b', '1');
  assert.equal(client.heard(), '>2\r\n$10\r\ninvalidate\r\n*1\r\n$1\r\nb\r\n');
});

test('a script with a coroutine does not repeat its side effects', () => {
  const client = new TestServer().connect();
  const script = `
    local first = redis.call('INCR', KEYS[1])
    local co = coroutine.wrap(function() coroutine.yield(redis.call('INCR', KEYS[1])) end)
    redis.call('RPUSH', 'l', first)
    return {first, co(), redis.call('LRANGE', 'l', 0, -1)}`;
  assert.equal(evaluate(client, script, '1', 'n'), '*3\r\n:1\r\n:2\r\n*1\r\n$1\r\n1\r\n');
  client.say('GET', 'n');
  assert.equal(client.heard(), '$1\r\n2\r\n');
});

test('a script with a coroutine keeps the protocol that it selected', () => {
  const client = new TestServer().connect();
  client.ask('HSET', 'h', 'f', 'v');
  const script = `
    redis.setresp(3)
    coroutine.wrap(function() end)()
    return redis.call('HGETALL', 'h').map.f`;
  assert.equal(evaluate(client, script), '$1\r\nv\r\n');
});

test('a map has the iteration order of an incrementally built table', () => {
  const client = new TestServer().connect();
  client.ask('HSET', 'h', 'f0', '0', 'f41', '1', 'f82', '2', 'f22', '3', 'f63', '4');
  const script = "redis.setresp(3) return cjson.encode(redis.call('HGETALL', 'h').map)";
  const received = evaluate(client, script);
  assert.equal(received, '$50\r\n{"f22":"3","f41":"1","f82":"2","f63":"4","f0":"0"}\r\n');
});

test('cjson settings are reset with the script cache', () => {
  const client = new TestServer().connect();
  const encode = 'return cjson.encode(1 / 3)';
  evaluate(client, 'cjson.encode_number_precision(3)');
  assert.equal(evaluate(client, encode), '$5\r\n0.333\r\n');
  const library = `#!lua name=json\nredis.register_function('json', function() ${encode} end)`;
  client.ask('FUNCTION', 'LOAD', library);
  const exact = '$16\r\n0.33333333333333\r\n';
  assert.equal(client.ask('FCALL', 'json', '0'), exact);
  client.ask('SCRIPT', 'FLUSH');
  assert.equal(evaluate(client, encode), exact);
});

test('a verbatim string has a three-character format', () => {
  const client = new TestServer().connect();
  client.ask('HELLO', '3');
  const script = "return {verbatim_string = {format = 'x', string = 'a'}}";
  assert.equal(evaluate(client, script), '=5\r\nx  :a\r\n');
});

test('the slow log names no client for the commands of a script', () => {
  const client = new TestServer().connect();
  client.ask('CONFIG', 'SET', 'slowlog-log-slower-than', '0');
  evaluate(client, "return redis.call('PING')");
  client.ask('CONFIG', 'SET', 'slowlog-log-slower-than', '-1');
  const received = client.ask('SLOWLOG', 'GET', '3');
  assert.match(received, /\r\n\*1\r\n\$4\r\nPING\r\n\$0\r\n\r\n\$0\r\n\r\n/);
});

test('redis.acl_check_cmd reports invalid arguments', () => {
  const client = new TestServer().connect();
  const received = evaluate(client, "return redis.acl_check_cmd('GET', {})");
  assert.match(received, /^-ERR Lua redis lib command arguments must be strings or integers /);
});

test('scripts are found by their SHA-1 until the cache is emptied', () => {
  const client = new TestServer().connect();
  client.say('SCRIPT', 'LOAD', 'return 1');
  const sha = 'e0e1f9fabfc9d4800c877a703b823ac0578ff8db';
  assert.equal(client.heard(), `$40\r\n${sha}\r\n`);
  client.say('EVALSHA', sha.toUpperCase(), '0');
  client.say('SCRIPT', 'FLUSH');
  client.say('EVALSHA', sha, '0');
  const gone = '-NOSCRIPT No matching script. Please use EVAL.\r\n';
  assert.equal(client.heard(), `:1\r\n+OK\r\n${gone}`);
});

test('no state of a script is visible to the next one', () => {
  const client = new TestServer().connect();
  for (const script of ['x = 1', '_G.x = 1', 'string.x = 1', 'redis.call = 1', 'KEYS = 1']) {
    assert.match(evaluate(client, script), /Attempt to modify a readonly table/, script);
  }
});

const library = `#!lua name=counting
local calls = 0
redis.register_function('count', function(keys, args) calls = calls + 1 return {calls, keys[1]} end)
redis.register_function{
  function_name = 'peek',
  callback = function(keys) return redis.call('GET', keys[1]) end,
  flags = {'no-writes'},
}`;

test('a restored script runs with the arguments and the time limit of its new server', () => {
  const [from, to] = [new TestServer(), new TestServer({ 'busy-reply-threshold': '1' })];
  const text =
    'local function first() return ARGV[1] end while first() == "" do end return first()';
  const sha = from.connect().ask('SCRIPT', 'LOAD', text).slice(5, -2);
  to.server.scripting.scripts.cache.become(from.server.scripting.scripts.cache);
  assert.equal(to.connect().ask('EVALSHA', sha, '0', 'new'), '$3\r\nnew\r\n');
  to.readingUs = 100;
  to.connect().say('EVALSHA', sha, '0', '');
  assert.match(to.connect().ask('PING'), /^-BUSY /);
});

test('of many scripts, only the recent and the frequent ones keep their code', () => {
  const test = new TestServer();
  const client = test.connect();
  const { cache } = test.server.scripting.scripts;
  const load = (i: number): string =>
    client.ask('SCRIPT', 'LOAD', `local v${i} = ${i} return v${i}`).slice(5, -2);
  const shas = Array.from({ length: 600 }, (_, i) => load(i));
  const compiled = (): string[] => shas.filter((sha) => cache.find(sha)?.main);
  const run = (count: number): void => {
    for (let i = 0; i < count; i++) assert.equal(client.ask('EVALSHA', shas[i], '0'), `:${i}\r\n`);
  };
  assert.equal(compiled().length, 100);
  assert.equal(cache.find(shas[599])?.main?.isReady, false);
  run(400);
  assert.equal(compiled().length, 100);
  // The test server's heap has room for the code of only some of the frequent scripts.
  run(400);
  const kept = compiled().length;
  assert.ok(kept > 300 && kept < 400, `${kept}`);
  const first = cache.find(shas[0])?.main;
  for (let round = 0; round < 3; round++) run(400);
  assert.ok(first !== undefined && cache.find(shas[0])?.main === first, 'a busy script stays');
  for (let round = 0; round < 6; round++) {
    for (const sha of shas.slice(400)) client.ask('EVALSHA', sha, '0');
  }
  assert.deepEqual(compiled().slice(-200), shas.slice(400), 'idle scripts make room');
});

test('a full heap drops the code of frequent scripts, and they still run', () => {
  const test = new TestServer();
  const client = test.connect();
  const { engine, scripting } = test.server;
  const shas = Array.from({ length: 150 }, (_, i) => {
    const sha = client.ask('SCRIPT', 'LOAD', `local v${i} = ${i} return v${i}`).slice(5, -2);
    for (let run = 0; run < 2; run++) client.ask('EVALSHA', sha, '0');
    return sha;
  });
  const compiled = (): number =>
    shas.filter((sha) => scripting.scripts.cache.find(sha)?.main).length;
  // Only the code of the frequent scripts fills this heap.
  const heapLimitBytes = 1 << 27;
  const memory = () => {
    const heapUsedBytes = compiled() > 100 ? 0.8 * heapLimitBytes : 0;
    return { rssBytes: 0, heapUsedBytes, heapLimitBytes };
  };
  assert.equal(compiled(), 150);
  engine.heapUse.measureWith({ memory, releaseMemory() {} });
  assert.equal(client.ask('EVAL', "return #string.rep('x', 4e6)", '0'), ':4000000\r\n');
  assert.ok(compiled() <= 100);
  assert.equal(client.ask('EVALSHA', shas[0], '0'), ':0\r\n');
});

slowTest('the code of a template counts once, however few scripts share it', () => {
  const keptOf = (scriptsPerShape: number): number => {
    const test = new TestServer();
    const client = test.connect();
    const shas = Array.from({ length: 1500 }, (_, i) => {
      const name = `v${Math.floor(i / scriptsPerShape)}`;
      const sha = client.ask('SCRIPT', 'LOAD', `local ${name} = ${i} return ${name}`).slice(5, -2);
      for (let run = 0; run < 2; run++) client.ask('EVALSHA', sha, '0');
      return sha;
    });
    return shas.filter((sha) => test.server.scripting.scripts.cache.find(sha)?.main).length;
  };
  const distinct = keptOf(1);
  assert.ok(keptOf(2) <= distinct + 10, `${keptOf(2)} of pairs, ${distinct} of distinct scripts`);
  assert.ok(keptOf(1500) > 2 * distinct);
});

test('functions of a library share variables, which are deleted with it', () => {
  const client = new TestServer().connect();
  client.say('FUNCTION', 'LOAD', library);
  client.say('FCALL', 'count', '1', 'k');
  client.say('FCALL', 'COUNT', '1', 'k');
  client.say('FCALL_RO', 'peek', '1', 'k');
  const counted = ':1\r\n$1\r\nk\r\n*2\r\n:2\r\n$1\r\nk\r\n';
  assert.equal(client.heard(), `$8\r\ncounting\r\n*2\r\n${counted}$-1\r\n`);
  client.say('FCALL_RO', 'count', '0');
  assert.match(
    client.heard(),
    /^-ERR Can not execute a script with write flag using \*_ro command/,
  );
  client.say('FUNCTION', 'DELETE', 'counting');
  client.say('FCALL', 'count', '0');
  assert.equal(client.heard(), '+OK\r\n-ERR Function not found\r\n');
});

test('a library that fails to load leaves the existing one', () => {
  const client = new TestServer().connect();
  client.say('FUNCTION', 'LOAD', library);
  client.heard();
  const broken = "#!lua name=counting\nredis.register_function('count', 1)";
  client.say('FUNCTION', 'LOAD', 'REPLACE', broken);
  assert.match(client.heard(), /^-ERR Error registering functions: .* must be a function/);
  client.say('FCALL', 'count', '0');
  assert.equal(client.heard(), '*1\r\n:1\r\n');
});

test('libraries with conflicting function names change nothing, not even the order', () => {
  const client = new TestServer().connect();
  const one = (name: string, own: string): string =>
    `#!lua name=${name}\nredis.register_function('${own}', function() end)`;
  for (const name of ['a', 'b', 'c']) client.ask('FUNCTION', 'LOAD', one(name, `f${name}`));
  const before = client.ask('FUNCTION', 'DUMP');
  const taken = '-ERR Function fc already exists\r\n';
  assert.equal(client.ask('FUNCTION', 'LOAD', 'REPLACE', one('a', 'fc')), taken);
  const other = new TestServer().connect();
  other.ask('FUNCTION', 'LOAD', one('a', 'fc'));
  const payload = other
    .ask('FUNCTION', 'DUMP')
    .replace(/^[^\n]*\n/, '')
    .slice(0, -2);
  assert.equal(client.ask('FUNCTION', 'RESTORE', payload, 'REPLACE'), taken);
  assert.equal(client.ask('FUNCTION', 'DUMP'), before);
});

test('a script sees a frozen time, and sets in sorted order', () => {
  const client = new TestServer().connect();
  const script = `
    redis.call('SADD', 's', 'b', 'a', 'c')
    local before = redis.call('TIME')
    for i = 1, 1e5 do before[3] = i end
    local after = redis.call('TIME')
    return {before[1] == after[1] and before[2] == after[2], redis.call('SORT', 's', 'BY', 'x')}`;
  const sorted = '*3\r\n$1\r\na\r\n$1\r\nb\r\n$1\r\nc\r\n';
  assert.equal(evaluate(client, script), `*2\r\n:1\r\n${sorted}`);
});

test('a script that polls the time sees it advance once the server is busy', () => {
  const server = new TestServer({ 'busy-reply-threshold': '100' });
  const client = server.connect();
  const wait = `
    redis.call('INCR', 'n')
    local began, early = redis.call('TIME'), true
    for i = 1, 10 do early = early and redis.call('TIME')[2] == began[2] end
    repeat until redis.call('TIME')[1] - began[1] >= 2
    return early`;
  client.ask(
    'FUNCTION',
    'LOAD',
    `#!lua name=l\nredis.register_function('wait', function()${wait} end)`,
  );
  const sha = client.ask('SCRIPT', 'LOAD', wait).split('\r\n')[1];
  server.readingUs = 1000;
  const ways = [
    ['EVAL', wait],
    ['EVALSHA', sha],
    ['FCALL', 'wait'],
  ];
  for (const way of ways) {
    client.say(...way, '0');
    for (let i = 0; i < 1000; i++) server.advance(1);
    assert.equal(client.heard(), ':1\r\n', way[0]);
  }
  client.say('MULTI');
  client.say('EVAL', wait, '0');
  assert.match(client.ask('EXEC'), /\*1\r\n:1\r\n$/);
  server.readingUs = 0;
  assert.equal(client.ask('GET', 'n'), '$1\r\n4\r\n');
});

test('one string in a script may use half of the remaining heap', () => {
  const server = new TestServer();
  const client = server.connect();
  const lengthOf = (bytes: number): string => evaluate(client, `return #string.rep('x', ${bytes})`);
  assert.equal(lengthOf(1_300_000), ':1300000\r\n');
  server.garbageBytes = 2_500_000;
  assert.equal(lengthOf(1_300_000), ':1300000\r\n');
  assert.match(lengthOf(1_600_000), /^-ERR not enough memory script/);
});

test('a script trims a stream as a client does, up to the limit', () => {
  const client = new TestServer({ 'stream-node-max-entries': '1' }).connect();
  for (let i = 0; i < 10; i++) client.ask('XADD', 's', '*', 'f', 'v');
  const trim = (...how: string[]): string =>
    evaluate(client, "return redis.pcall('XTRIM', KEYS[1], unpack(ARGV))", '1', 's', ...how);
  assert.equal(trim('MAXLEN', '~', '0', 'LIMIT', '3'), ':3\r\n');
  assert.match(trim('MAXLEN', '0', 'LIMIT', '3'), /^-ERR syntax error, LIMIT cannot be used /);
  assert.equal(client.ask('XLEN', 's'), ':7\r\n');
});

test('blocking commands do not block in a script', () => {
  const client = new TestServer().connect();
  const waits = [
    "'XREAD', 'BLOCK', 0, 'STREAMS', 's', '$'",
    "'XREADGROUP', 'GROUP', 'g', 'c', 'BLOCK', 0, 'STREAMS', 's', '>'",
    "'WAIT', 1, 0",
  ];
  client.ask('XGROUP', 'CREATE', 's', 'g', '$', 'MKSTREAM');
  const received = waits.map((call) => evaluate(client, `return redis.call(${call})`));
  assert.deepEqual(received, ['$-1\r\n', '$-1\r\n', ':0\r\n']);
});

test('scripts can measure elapsed time', () => {
  const client = new TestServer().connect();
  const script = 'local t = os.clock() return {type(t), os.clock() >= t and 1 or 0, type(os.exit)}';
  assert.equal(evaluate(client, script), '*3\r\n$6\r\nnumber\r\n:1\r\n$3\r\nnil\r\n');
});

test("an error that a script catches is the command's error", () => {
  const client = new TestServer().connect();
  const failures = (name: string): string => {
    client.say('INFO', 'commandstats');
    return new RegExp(`cmdstat_${name}:.*(rejected.*)`).exec(client.heard())?.[1] ?? '';
  };
  client.say('CONFIG', 'SET', 'min-replicas-to-write', '1');
  client.heard();
  evaluate(client, "redis.pcall('SET', 'k', 'v') return 1");
  assert.equal(failures('set'), 'rejected_calls=1,failed_calls=0');
  assert.equal(failures('eval'), 'rejected_calls=0,failed_calls=0');
  evaluate(client, "return redis.call('SET', 'k', 'v')");
  assert.equal(failures('eval'), 'rejected_calls=0,failed_calls=1');
  const noCommand = 'local e = redis.pcall() return e.ignore_error_stats_update == nil';
  assert.equal(evaluate(client, noCommand), ':1\r\n');
});

test('a transaction takes the flags of its scripts into account', () => {
  const server = new TestServer();
  const client = server.connect();
  const other = server.connect();
  const refusal = 'NOREPLICAS Not enough good replicas to write.';
  const allow = (count: string): void => {
    other.say('CONFIG', 'SET', 'min-replicas-to-write', count);
    assert.equal(other.heard(), '+OK\r\n');
  };
  const run = (script: string, between: () => void): string => {
    client.say('MULTI');
    client.say('EVAL', script, '0');
    assert.match(client.heard(), /^\+OK\r\n/);
    between();
    client.say('EXEC');
    return client.heard();
  };
  const writing = '#!lua\nreturn 1';
  const noWrites = '#!lua flags=no-writes\nreturn 1';
  const aborted = `-EXECABORT Transaction discarded because of: ${refusal}\r\n`;
  assert.equal(
    run(writing, () => allow('1')),
    aborted,
  );
  const previous = '-EXECABORT Transaction discarded because of previous errors.\r\n';
  assert.equal(
    run(writing, () => {}),
    previous,
  );
  assert.equal(
    run(noWrites, () => {}),
    '*1\r\n:1\r\n',
  );
});

test('INFO counts scripts and functions', () => {
  const client = new TestServer().connect();
  client.say('SCRIPT', 'LOAD', 'return 1');
  client.say('FUNCTION', 'LOAD', library);
  client.heard();
  client.say('INFO', 'memory');
  const received = client.heard();
  for (const field of [
    'used_memory_scripts_eval:8',
    'number_of_cached_scripts:1',
    'number_of_functions:2',
    'number_of_libraries:1',
    `used_memory_functions:${library.length}`,
  ]) {
    assert.ok(received.includes(`\r\n${field}\r\n`), field);
  }
});

test('a library from a file replaces an existing one only on request', () => {
  const { loading } = new TestServer().server;
  assert.equal(loading.library(library), undefined);
  assert.equal(loading.library(library), "ERR Library 'counting' already exists");
  assert.equal(loading.library(library, true), undefined);
});

test("Valkey 8 scripts and libraries find the API under Valkey's name", () => {
  const client = new TestServer().connect();
  assert.equal(evaluate(client, "return server.call('SET', KEYS[1], '1')", '1', 'k'), '+OK\r\n');
  const body =
    "server.register_function('read', function(keys) return server.call('GET', keys[1]) end)";
  client.say('FUNCTION', 'LOAD', `#!lua name=valkey\n${body}`);
  client.say('FCALL', 'read', '1', 'k');
  assert.equal(client.heard(), '$6\r\nvalkey\r\n$1\r\n1\r\n');
  assert.match(evaluate(client, 'server.call = 1'), /Attempt to modify a readonly table/);
});

test('errors quote an argument up to its first NUL', () => {
  const client = new TestServer().connect();
  assert.equal(client.ask('FUNCTION', 'LIST', 'a\0b'), '-ERR Unknown argument a\r\n');
  const option = '-ERR Unknown option given: a\r\n';
  assert.equal(client.ask('FUNCTION', 'LOAD', 'a\0b', library), option);
  const wrong = "-ERR unknown subcommand or wrong number of arguments for 'CHANNELS'.";
  assert.equal(client.ask('PUBSUB', 'CHANNELS', 'a', 'b').slice(0, wrong.length), wrong);
});

test('TOUCH in a script touches the key also for a client in NO-TOUCH mode', () => {
  const server = new TestServer();
  const client = server.connect();
  client.ask('MSET', 'a', '1', 'b', '1');
  client.ask('CLIENT', 'NO-TOUCH', 'ON');
  server.advance(5000);
  client.ask('EVAL', "redis.call('TOUCH', 'a') redis.call('GET', 'b')", '0');
  assert.equal(client.ask('OBJECT', 'IDLETIME', 'a'), ':0\r\n');
  assert.equal(client.ask('OBJECT', 'IDLETIME', 'b'), ':5\r\n');
});

test('lua-enable-deprecated-api no removes getfenv, setfenv and newproxy', () => {
  const server = new SimServer(1);
  server.start(['--lua-enable-deprecated-api', 'no']);
  assert(server.isReady());
  for (const call of ['getfenv(1)', 'setfenv(1, {})', 'newproxy()']) {
    assert.match(String(server.ask('EVAL', call, 0)), /nonexistent global variable/);
  }
});

test('errors without a message or with line breaks are counted as ERR', () => {
  const client = new TestServer().connect();
  assert.match(evaluate(client, 'error({})'), /^-ERR unknown error script: /);
  evaluate(client, "error({err = 'ERR\\r\\n-FAKE error'})");
  assert.match(client.ask('INFO', 'errorstats'), /Errorstats\r\nerrorstat_ERR:count=2\r\n\r\n$/);
});

test('FUNCTION FLUSH resets the cjson settings of functions', () => {
  const client = new TestServer().connect();
  const library = `#!lua name=l
    redis.register_function('digits', function(_, a)
      return cjson.encode_number_precision(a[1]) end)`;
  client.ask('FUNCTION', 'LOAD', library);
  assert.equal(client.ask('FCALL', 'digits', '0', '3'), ':3\r\n');
  assert.equal(client.ask('FCALL', 'digits', '0'), ':3\r\n');
  client.ask('FUNCTION', 'FLUSH');
  client.ask('FUNCTION', 'LOAD', library);
  assert.equal(client.ask('FCALL', 'digits', '0'), ':14\r\n');
});

test('cjson keeps empty arrays on request, and encodes large integer keys as an object', () => {
  const client = new TestServer().connect();
  const roundTrip = `return cjson.encode(cjson.decode('{"a":[[],{},[1]]}'))`;
  const text = (script: string): string => evaluate(client, script).split('\r\n')[1];
  assert.equal(text(roundTrip), '{"a":[{},{},[1]]}');
  assert.equal(text(`cjson.decode_array_with_array_mt(true) ${roundTrip}`), '{"a":[[],{},[1]]}');
  assert.equal(text('return cjson.encode({[1700000000000] = 1})'), '{"1700000000000":1}');
  assert.match(evaluate(client, 'return cjson.encode({[2^31 - 1] = 1})'), /excessively sparse/);
});

test("a library can read Valkey's constants while it loads", () => {
  const client = new TestServer().connect();
  const library = `#!lua name=l
    local known = server.VALKEY_VERSION_NUM .. ' ' .. server.VALKEY_VERSION .. server.SERVER_NAME
    server.register_function('known', function() return known end)`;
  client.ask('FUNCTION', 'LOAD', library);
  assert.equal(client.ask('FCALL', 'known', '0'), '$20\r\n524288 8.0.0starling\r\n');
});

test('loading the same library again resets its variables', () => {
  const client = new TestServer().connect();
  const library = `#!lua name=l
    local n = 0
    local function add(by) n = n + by return n end
    add(10)
    redis.register_function('add', function() return add(tonumber('1')) end)`;
  for (let load = 0; load < 2; load++) {
    assert.equal(client.ask('FUNCTION', 'LOAD', 'REPLACE', library), '$1\r\nl\r\n');
    for (const n of [11, 12]) assert.equal(client.ask('FCALL', 'add', '0'), `:${n}\r\n`);
  }
});

test('EVAL tells similar texts apart, and caches a text again after it was evicted', () => {
  const client = new TestServer().connect();
  const text = (n: number): string => `return ${1000 + n} --${'x'.repeat(500)}`;
  const sha = (n: number): string => createHash('sha1').update(text(n)).digest('hex');
  const run = (n: number): void => assert.equal(evaluate(client, text(n)), `:${1000 + n}\r\n`);
  run(0);
  for (let n = 0; n < 500; n++) evaluate(client, `return ${n}`);
  assert.match(client.ask('EVALSHA', sha(0), '0'), /^-NOSCRIPT/);
  for (const n of [0, 1, 0, 1]) run(n);
  assert.equal(client.ask('EVALSHA', sha(0), '0'), ':1000\r\n');
});

test('a script that becomes busy runs each step once', () => {
  const server = new TestServer({ 'busy-reply-threshold': '5' });
  const client = server.connect();
  const script = `
    pcall(redis.acl_check_cmd, 'nosuch')
    local accounts = {}
    for i = 1, 20 do accounts[{i}] = true end
    for account in pairs(accounts) do
      for i = 1, 50 do redis.call('HINCRBY', 'credits', account[1], 1) end
    end`;
  server.readingUs = 25;
  client.say('EVAL', script, '0');
  assert.match(server.connect().ask('GET', 'k'), /^-BUSY/);
  for (let i = 0; i < 100; i++) server.advance(1);
  assert.equal(client.heard(), '$-1\r\n');
  assert.equal(client.ask('HVALS', 'credits'), `*20\r\n${'$2\r\n50\r\n'.repeat(20)}`);
  const [, us] = /cmdstat_eval:calls=1,usec=(\d+)/.exec(client.ask('INFO', 'commandstats')) ?? [];
  assert.ok(Number(us) > 6000, 'the slices count as time of the script');
});

/** Runs `body` in a script that has already exceeded `busy-reply-threshold`. */
function runWhenBusy(server: TestServer, client: TestClient, body: string): string {
  server.configure({ 'busy-reply-threshold': '5' });
  const delay = "for i = 1, 2000 do redis.call('PING') end";
  server.readingUs = 25;
  client.say(
    'EVAL',
    `${delay} local result = (function() ${body} end)() ${delay} return result`,
    '0',
  );
  assert.equal(client.heard(), '');
  const other = server.connect();
  while (other.ask('PING').startsWith('-BUSY')) {
    // Such a command is allowed meanwhile, and must not release the script's invalidations.
    other.ask('HELLO', '2');
    server.advance(1);
  }
  server.readingUs = 0;
  return client.heard();
}

const invalidationOfK = '>2\r\n$10\r\ninvalidate\r\n*1\r\n$1\r\nk\r\n';

function trackingClient(server: TestServer, ...options: string[]): TestClient {
  const client = server.connect();
  client.ask('HELLO', '3');
  client.ask('CLIENT', 'TRACKING', 'ON', ...options);
  return client;
}

for (const [mode, caching, isTracked] of [
  [undefined, undefined, true],
  ['OPTIN', 'YES', true],
  ['OPTIN', undefined, false],
  ['OPTOUT', 'NO', false],
] as const) {
  test(`a busy script's reads are tracked like any others (${mode}, CACHING ${caching})`, () => {
    const server = new TestServer();
    const client = trackingClient(server, ...(mode === undefined ? [] : [mode]));
    if (caching !== undefined) client.ask('CLIENT', 'CACHING', caching);
    runWhenBusy(server, client, "return redis.call('GET', 'k')");
    server.connect().ask('SET', 'k', 'v');
    assert.equal(client.heard(), isTracked ? invalidationOfK : '');
    assert.doesNotMatch(client.ask('CLIENT', 'TRACKINGINFO'), /caching-/);
  });
}

for (const options of [[], ['BCAST'], ['NOLOOP'], ['BCAST', 'NOLOOP']]) {
  test(`a busy script's own writes invalidate after its reply (${options})`, () => {
    const server = new TestServer();
    const client = trackingClient(server, ...options);
    client.ask('GET', 'k');
    const received = runWhenBusy(server, client, "redis.call('SET', 'k', 'v') return 1");
    assert.equal(received, `:1\r\n${options.includes('NOLOOP') ? '' : invalidationOfK}`);
  });
}

test("a busy script keeps its caller's CLIENT NO-TOUCH, and its name in the ACL log", () => {
  const server = new TestServer();
  const client = server.connect();
  client.ask('SET', 'k', 'v');
  client.ask('CLIENT', 'NO-TOUCH', 'ON');
  client.ask('CLIENT', 'SETNAME', 'caller');
  client.ask('ACL', 'SETUSER', 'default', '-incr');
  server.advance(10_000);
  runWhenBusy(server, client, "redis.pcall('INCR', 'n') return redis.call('GET', 'k')");
  assert.match(client.ask('OBJECT', 'IDLETIME', 'k'), /^:1\d\r/);
  assert.match(client.ask('ACL', 'LOG'), /name=caller/);
});

test('every nested command is counted and timed', () => {
  const server = new TestServer();
  const client = server.connect();
  server.readingUs = 3;
  evaluate(client, "for i = 1, 100 do redis.call('INCR', 'n') end");
  assert.match(client.ask('INFO', 'commandstats'), /cmdstat_incr:calls=100,usec=300,/);
  assert.match(client.ask('LATENCY', 'HISTOGRAM', 'incr'), /calls\r\n:100\r\n/);
});

test('scripts with values in their text keep them, also after a flush', () => {
  const client = new TestServer().connect();
  const textOf = (i: number) =>
    `redis.call('SET', 'key:${i}', ${i}) return redis.call('GET', 'key:${i}')`;
  for (const first of [100, 300]) {
    for (let i = first; i < first + 200; i++) {
      assert.equal(evaluate(client, textOf(i)), `$3\r\n${i}\r\n`);
    }
    const earlier = first + 150;
    const sha = createHash('sha1').update(textOf(earlier)).digest('hex');
    assert.equal(client.ask('EVALSHA', sha, '0'), `$3\r\n${earlier}\r\n`);
    client.ask('SCRIPT', 'FLUSH');
  }
  assert.equal(client.ask('DBSIZE'), ':400\r\n');
});

test('a script reads each element of a long reply, whatever its length', () => {
  const client = new TestServer().connect();
  for (const key of ['a', 'b']) {
    const elements = Array.from({ length: 300 }, (_, i) => `${i}${key}`.repeat(9).slice(0, i % 17));
    client.ask('RPUSH', key, ...elements, key.repeat(2000), key);
    const script = "return redis.call('LRANGE', KEYS[1], 0, -1)";
    assert.equal(evaluate(client, script, '1', key), client.ask('LRANGE', key, '0', '-1'));
  }
});
