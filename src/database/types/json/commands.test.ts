import assert from 'node:assert/strict';
import { test } from 'node:test';
import { slowTest } from '../../../common/base/slow-test.conformance.ts';
import { genericCommands } from '../../commands/generic/generic.ts';
import { stringCommands } from '../../commands/string/string.ts';
import { User } from '../../engine/acl/user.ts';
import { testEngine } from '../../engine/testing.ts';
import { jsonCommands } from './commands.ts';
import { documentBytesMax, limitErrors } from './limits.ts';

const document = '{"n":1,"f":2.5,"s":"ab","b":true,"l":[1,"x",[2]],"o":{"n":10,"s":null}}';

function newServer(text = document) {
  const server = testEngine([jsonCommands, genericCommands, stringCommands]);
  server.run('JSON.SET', 'k', '$', text);
  return server;
}

function repeated(count: number, item: (i: number) => string): string {
  return Array.from({ length: count }, (_, i) => item(i)).join();
}

test('JSONPath replies with every match, and a legacy path with one value', () => {
  const { run } = newServer();
  assert.equal(run('JSON.GET', 'k', '$..n'), '[1,10]');
  assert.equal(run('JSON.GET', 'k', 'o.n'), '10');
  assert.equal(run('JSON.GET', 'k', '$.none'), '[]');
  assert.deepEqual(run('JSON.GET', 'k', 'none'), { error: 'ERR Path does not exist' });
  assert.equal(run('JSON.GET', 'k', 'n', '.s'), '{"n":1,".s":"ab"}');
  assert.equal(run('JSON.GET', 'k', 'n', '$.s'), '{"n":[1],"$.s":["ab"]}');
  assert.deepEqual(run('JSON.STRLEN', 'k', '$..s'), [2, null]);
  assert.deepEqual(run('JSON.TYPE', 'k', '$["n","f"]'), ['integer', 'number']);
  assert.deepEqual(run('JSON.OBJKEYS', 'k', 'o'), ['n', 's']);
  assert.deepEqual(run('JSON.ARRINDEX', 'k', '$.l', '[2]'), [2]);
  assert.deepEqual(run('JSON.RESP', 'k', 'l'), ['[', 1, 'x', ['[', 2]]);
  assert.deepEqual(run('JSON.MGET', 'k', 'none', '$.b'), ['[true]', null]);
  assert.equal(
    run('JSON.GET', 'k', 'INDENT', '>', 'NEWLINE', '/', 'SPACE', '_', 'o'),
    '{/>"n":_10,/>"s":_null/}',
  );
});

test('RESP3 clients get numbers and expanded values in their own types', () => {
  const { wire } = newServer().session(3);
  assert.equal(wire('JSON.NUMINCRBY', 'k', '$["n","f","s"]', 1), '*3\r\n:2\r\n,3.5\r\n_\r\n');
  assert.equal(wire('JSON.GET', 'k', 'FORMAT', 'EXPAND', '$.l[2]'), '*1\r\n*1\r\n*1\r\n:2\r\n');
});

test('integers keep 64 bits, and an overflow in one match changes none', () => {
  const { run } = newServer('[1,9223372036854775806,18446744073709551615,null]');
  assert.equal(run('JSON.NUMINCRBY', 'k', '$[0,1]', 1), '[2,9223372036854775807]');
  assert.deepEqual(run('JSON.NUMINCRBY', 'k', '$[0,1]', 1), { error: 'ERR numeric overflow' });
  assert.deepEqual(run('JSON.NUMPOWBY', 'k', '$[0]', 2 ** 40), { error: 'ERR numeric overflow' });
  assert.equal(run('JSON.NUMMULTBY', 'k', '$[0,0]', 3), '[6,18]');
  assert.equal(run('JSON.GET', 'k', '$[?(@==9223372036854775806)]'), '[]');
  assert.equal(run('JSON.GET', 'k'), '[18,9223372036854775807,18446744073709551615,null]');
});

test('only commands that change something are propagated and published', () => {
  const server = newServer();
  const { run } = server;
  server.feed();
  server.events();
  run('JSON.SET', 'k', '$.n', 2, 'NX');
  run('JSON.NUMINCRBY', 'k', '$.s', 1);
  run('JSON.DEL', 'k', '$.none');
  run('JSON.MSET', 'k', '$.n', 5, 'none', '$.n', 5);
  assert.deepEqual([server.feed(), server.events()], [[], []]);
  run('JSON.TOGGLE', 'k', 'b');
  run('JSON.MSET', 'k', '$.n', 5, 'j', '$', '{}');
  run('JSON.FORGET', 'j');
  assert.deepEqual(server.feed(), ['JSON.TOGGLE k b', 'JSON.MSET k $.n 5 j $ {}', 'JSON.FORGET j']);
  assert.deepEqual(server.events(), ['json.toggle k', 'json.mset k', 'json.mset j', 'json.del j']);
});

test('replacing a document keeps its expiry, and removing its last member deletes it', () => {
  const { run } = newServer();
  run('EXPIRE', 'k', 100);
  run('JSON.SET', 'k', '.', '{"a":{"a":1}}');
  assert.equal(run('TTL', 'k'), 100);
  assert.equal(run('JSON.DEL', 'k', '$..a'), 1);
  assert.equal(run('EXISTS', 'k'), 0);
  run('SET', 'k', 'text');
  assert.deepEqual(run('JSON.GET', 'k'), { error: 'Existing key has wrong Redis type' });
});

test('a float array prints short numbers until an element of another kind arrives', () => {
  const { run } = newServer();
  run('JSON.SET', 'k', '$.v', '[0.1,2]', 'FPHA', 'FP16');
  run('COPY', 'k', 'copy');
  assert.equal(run('JSON.NUMINCRBY', 'k', 'v[1]', 0.1), '2.099609375');
  assert.equal(run('JSON.GET', 'k', 'v'), '[0.1,2.1]');
  run('JSON.ARRAPPEND', 'k', 'v', '"x"');
  assert.equal(run('JSON.GET', 'k', 'v'), '[0.0999755859375,2.099609375,"x"]');
  assert.equal(run('JSON.GET', 'copy', 'v[0]'), '0.0999755859375');
  assert.deepEqual(run('JSON.SET', 'k', '$', '[7e4]', 'FPHA', 'FP16'), {
    error: 'value out of range for F16',
  });
});

test('clients cannot clear an element of an array of numbers, but a primary can', () => {
  const server = newServer('[1,2]');
  assert.deepEqual(server.run('JSON.CLEAR', 'k', '$[0]'), { error: 'ERR bad object type' });
  const primary = server.session();
  primary.session.isPrimary = true;
  primary.send('JSON.CLEAR', 'k', '$[0]');
  assert.equal(server.run('JSON.GET', 'k'), '[0,2]');
});

test('key patterns limit reads and writes, also of keys that the specs omit', () => {
  const server = newServer();
  server.run('JSON.SET', 'secret', '$', '1');
  server.run('JSON.SET', 'log', '$', '[1]');
  const { run, session } = server.session();
  const user = new User('reader', server.engine.acl.users);
  for (const rule of ['on', '+@json', '%R~k', '%W~log']) user.set(rule);
  session.user = user;
  const denied = { error: 'NOPERM No permissions to access a key' };
  assert.equal(run('JSON.GET', 'k', 'n'), '1');
  assert.deepEqual(run('JSON.ARRAPPEND', 'log', '$', 2), [2]);
  assert.deepEqual(run('JSON.SET', 'k', '$', 1), denied);
  assert.deepEqual(run('JSON.GET', 'log'), denied);
  assert.deepEqual(run('JSON.ARRPOP', 'log'), denied);
  assert.deepEqual(run('JSON.MGET', 'k', 'secret', '$'), denied);
  assert.deepEqual(run('JSON.DEBUG', 'MEMORY', 'secret'), denied);
  user.set('(+expire ~k)');
  assert.deepEqual(run('JSON.SET', 'k', '$', 1), denied);
  user.set('(+json.set ~k)');
  assert.equal(run('JSON.SET', 'k', '$', 1), 'OK');
});

test('nesting is limited in values, in changes and in paths', () => {
  const nested = (depth: number) => '['.repeat(depth) + ']'.repeat(depth);
  const { run, wire } = newServer(nested(127));
  const innermost = `$${'[0]'.repeat(126)}`;
  assert.match(wire('JSON.SET', 'k', '$', nested(100_000)), /^-recursion limit exceeded at/);
  assert.deepEqual(run('JSON.ARRAPPEND', 'k', innermost, '[]'), { error: limitErrors.depth });
  assert.equal(run('JSON.SET', 'k', innermost, '[[]]'), null);
  assert.deepEqual(run('JSON.ARRAPPEND', 'k', innermost, 1), [1]);
  for (const opening of ['(', '@[?', '$[?']) {
    assert.match(wire('JSON.GET', 'k', `$[?${opening.repeat(50_000)}`), /64 levels of nesting/);
  }
});

slowTest('a path whose work or result explodes is refused', () => {
  const { run } = newServer('['.repeat(100) + ']'.repeat(100));
  assert.deepEqual(run('JSON.GET', 'k', `$${'..*'.repeat(20)}.a`), { error: limitErrors.steps });
  run('JSON.SET', 'k', '$', `[${repeated(1000, () => '0')}]`);
  const large = `"${'x'.repeat(600_000)}"`;
  assert.deepEqual(run('JSON.SET', 'k', '$[*]', large), { error: limitErrors.document });
  const sameValue = `$[${repeated(200, () => '0')}]`;
  assert.deepEqual(run('JSON.NUMINCRBY', 'k', sameValue, 1), { error: limitErrors.repeats });
  run('JSON.SET', 'k', '$[0]', large);
  assert.deepEqual(run('JSON.RESP', 'k', `$[${repeated(2000, () => '0')}]`), {
    error: limitErrors.matchedBytes,
  });
});

test('regular expressions match Unicode text without backtracking', () => {
  const { run } = newServer(`["\xc3\x9cber 12","${'a'.repeat(100)}!",12]`);
  const matching = (pattern: string) => run('JSON.GET', 'k', `$[?(@ =~ "${pattern}")]`);
  assert.equal(matching('(?i)^\xc3\xbc.{3} \\d+$'), '["\xc3\x9cber 12"]');
  assert.equal(matching('(?x) b e r # comment'), '["\xc3\x9cber 12"]');
  assert.equal(matching('^(a+)+$'), '[]');
  assert.equal(matching('('), '[]');
  assert.equal(matching(`${'('.repeat(2000)}z${')'.repeat(2000)}`), '[]');
  assert.deepEqual(matching('a'.repeat(5000)), { error: limitErrors.pattern });
});

test('a regular expression that would take too long to compile is refused', () => {
  const { run } = newServer('["Ab"]');
  const matching = (pattern: string) => run('JSON.GET', 'k', `$[?(@ =~ "${pattern}")]`);
  assert.equal(matching('(?i)^[a-\xef\xbd\x9a]{1,1000}$'), '["Ab"]');
  for (const pattern of ['.{0,1000}'.repeat(400), `(?i)${'[B-\xef\xbd\x9a]'.repeat(500)}`]) {
    assert.deepEqual(matching(pattern), { error: limitErrors.steps });
  }
});

slowTest(
  'a large document takes little more memory than its text, also after it has shrunk',
  () => {
    const record = (i: number) => `{"id":${i},"name":"user number ${i}","tags":["a","b"]}`;
    const { run } = newServer(`[${repeated(3000, record)}]`);
    const overhead = () =>
      Number(run('JSON.DEBUG', 'MEMORY', 'k')) / String(run('JSON.GET', 'k')).length;
    assert.ok(overhead() < 1.05);
    for (let i = 0; i < 3000; i++) run('JSON.ARRAPPEND', 'k', '$', record(i));
    assert.ok(overhead() < 1.05);
    run('JSON.DEL', 'k', '$[?(@.id > 300)]');
    assert.ok(overhead() < 1.2);
  },
);

test('JSON.MSET sets a value once, however often its path matches it', () => {
  const { run } = newServer('[0]');
  assert.equal(run('JSON.MSET', 'a', '$', 1, 'k', `$[${repeated(200, () => '0')}]`, 2), 'OK');
  assert.deepEqual(run('JSON.MGET', 'a', 'k', '.'), ['1', '[2]']);
});

test('a JSON.MSET that its own changes make fail propagates the assignments that it made', () => {
  const server = newServer('[0]');
  const zeros = `[${repeated(1000, () => '0')}]`;
  server.feed();
  const reply = server.run('JSON.MSET', 'k', '$', zeros, 'k', '$[*]', `"${'x'.repeat(600_000)}"`);
  assert.deepEqual(reply, { error: limitErrors.document });
  assert.equal(server.run('JSON.ARRLEN', 'k'), 1000);
  assert.ok(server.feed().join() === `JSON.MSET k $ ${zeros}`);
});

test('client-side caching covers every key of JSON.MGET', () => {
  const server = newServer();
  const { received, run, session } = server.session(3);
  server.engine.tracking.begin(session, { mode: 'all', redirect: 0, isSilent: false }, []);
  run('JSON.MGET', 'first', 'k', '$.n');
  server.run('JSON.NUMINCRBY', 'k', '$.n', 1);
  assert.deepEqual(received(), [{ push: ['invalidate', ['k']] }]);
});

test('setting the elements of a float array cannot take a document past its maximum size', () => {
  const { run } = newServer();
  run('JSON.SET', 'k', '$', `[${repeated(1000, () => '0.1')}]`, 'FPHA', 'FP16');
  const thousandth = `"${'x'.repeat(documentBytesMax / 1000 - 2)}"`;
  assert.deepEqual(run('JSON.SET', 'k', '$[*]', thousandth), { error: limitErrors.document });
});

slowTest('all paths and keys of a request share one budget', () => {
  const nested = '['.repeat(100) + ']'.repeat(100);
  const { run } = newServer(nested);
  const keys = Array.from({ length: 50 }, (_, i) => `k${i}`);
  for (const key of keys) run('JSON.SET', key, '$', nested);
  const path = (name: string) => `$..*..*..*.${name}`;
  const refusal = { error: limitErrors.steps };
  assert.equal(run('JSON.GET', 'k', path('a')), '[]');
  assert.deepEqual(run('JSON.GET', 'k', ...keys.map(path)), refusal);
  assert.deepEqual(run('JSON.MGET', ...keys, path('a')), refusal);
  assert.deepEqual(run('JSON.MSET', ...keys.flatMap((key) => [key, '$..*..*..*', 1])), refusal);
  assert.equal(run('JSON.GET', 'k0'), nested);
});

slowTest('a request may look up any number of single values', () => {
  const { run } = newServer(`{"a":{"b":{${repeated(1000, (i) => `"m${i}":${i}`)}}}}`);
  const assignments = Array.from({ length: 15_000 }, (_, i) => ['k', '$.a.b.m99', i]);
  assert.equal(run('JSON.MSET', ...assignments.flat()), 'OK');
  assert.equal(run('JSON.GET', 'k', 'a.b.m99'), '14999');
});

slowTest('a reply cannot be vastly larger than the documents', () => {
  const { run } = newServer('['.repeat(120) + ']'.repeat(120));
  const refusal = { error: limitErrors.amplified };
  assert.deepEqual(run('JSON.GET', 'k', 'INDENT', ' '.repeat(20_000)), refusal);
  run('JSON.SET', 'k', '$', `[${repeated(5000, () => '{"a":0}')}]`);
  assert.deepEqual(run('JSON.GET', 'k', 'NEWLINE', ' '.repeat(20_000)), refusal);
  assert.deepEqual(run('JSON.GET', 'k', 'SPACE', ' '.repeat(20_000)), refusal);
  run('JSON.SET', 'k', '$', `[["${'x'.repeat(100_000)}"]]`);
  const often = `$[${repeated(1000, () => '0')}]`;
  assert.deepEqual(run('JSON.GET', 'k', often), refusal);
  assert.deepEqual(run('JSON.RESP', 'k', often), refusal);
  assert.deepEqual(run('JSON.ARRINDEX', 'k', often, 1), refusal);
  assert.deepEqual(run('JSON.MGET', ...new Array(1000).fill('k'), '$'), refusal);
});

test('arithmetic in an array of integers is exact up to 2^64 - 1', () => {
  const { run } = newServer('[10000000000000000001,9223372036854775807,1]');
  assert.equal(
    run('JSON.NUMINCRBY', 'k', '$[0,1]', 2),
    '[10000000000000000003,9223372036854775809]',
  );
  assert.equal(
    run('JSON.NUMMULTBY', 'k', '$[2]', '18446744073709551615'),
    '[18446744073709551615]',
  );
  assert.deepEqual(run('JSON.NUMINCRBY', 'k', '$[*]', 1), { error: 'ERR numeric overflow' });
  assert.equal(run('JSON.NUMPOWBY', 'k', '[0]', 1), '10000000000000000003');
  assert.equal(run('JSON.NUMINCRBY', 'k', '[1]', -2), '9223372036854775807');
  assert.equal(
    run('JSON.GET', 'k'),
    '[10000000000000000003,9223372036854775807,18446744073709551615]',
  );
});

test('with a legacy path, array commands reply for the array that Redis changes last', () => {
  const { run } = newServer('{"a":[1,2],"c":[3,4,5,[6]],"b":[7],"l":{"x":[[8,9],[10]]}}');
  assert.equal(run('JSON.ARRINSERT', 'k', '["a","c","b"]', 0, 0), 5);
  assert.equal(run('JSON.ARRPOP', 'k', '.*'), '[6]');
  assert.equal(run('JSON.ARRTRIM', 'k', '["a","c","b"]', 0, 9), 4);
  assert.equal(run('JSON.ARRPOP', 'k', '.l.x[*]'), '9');
  assert.equal(run('JSON.ARRPOP', 'k', '.l..*'), '[]');
  run('JSON.SET', 'k', '$', '{"a":[1],"b":[]}');
  assert.equal(run('JSON.ARRPOP', 'k', '.*'), null);
  assert.equal(run('JSON.GET', 'k'), '{"a":[],"b":[]}');
});

slowTest('a path with more matches than are kept in memory changes each of them', () => {
  const all = (item: (i: number) => string): string => `[${repeated(34_000, item)}]`;
  const { run } = newServer(all((i) => `{"a":${i},"b":0}`));
  assert.equal(
    run('JSON.NUMINCRBY', 'k', '$[*]["a","a"]', '1'),
    all((i) => `${i + 1},${i + 2}`),
  );
  assert.equal(run('JSON.DEL', 'k', '$[*].b'), 34_000);
  assert.equal(
    run('JSON.GET', 'k'),
    all((i) => `{"a":${i + 2}}`),
  );
});
