/** Modules in real servers: loading, conversions, failures, and what other features see of them. */
import assert from 'node:assert/strict';
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { shippedProgram } from '../../scripts/bundle.ts';
import {
  startCluster,
  startServer as startInProcess,
  startRaft,
} from '../../src/api/testkit/index.ts';
import { type Answer, answerOf } from '../../src/platforms/sim/answer.ts';
import { until } from '../until.ts';
import { writeSample } from './module-samples.ts';
import { freePort } from './ports.ts';
import { Client, Program, scratchDirectory, startServer } from './program.ts';

/** `t.write` and `t.read` run their argument as the body of a handler. */
const source = `
const run = (redis, keys, [body]) => new Function('redis', 'key', body)(redis, keys[0]);
module.exports = { name: 't', version: 7, commands: {
  't.write': { access: 'write', keys: 1, args: ['string'], run, summary: 'Run code' },
  't.read': { access: 'read', keys: 1, args: ['string'], run },
  't.Echo': { access: 'read', keys: ['bytes'], args: ['string', 'integer', 'number'], rest: 'bytes',
    run: (_, keys, args) => [keys, args, args.map((each) => typeof each).join()] },
  't.many': { access: 'read', keys: 1, restKeys: 'string', args: ['string'], optional: ['integer'],
    run: (_, keys, args) => [keys, args] },
  't.async': { access: 'write', async run(redis) { redis.call('SET', 'async', 1); } },
  't.nest': { access: 'write', args: ['integer'],
    run: ({ call }, _, [n]) => n === 0 ? [] : [call('INCR', 'n'), call('t.nest', n - 1), n] },
} };`;

function writeModule(t: TestContext, text = source): string {
  const path = join(scratchDirectory(t), 'test.cjs');
  writeFileSync(path, text);
  return path;
}

type Ask = (...words: string[]) => Promise<Answer>;

async function connect(t: TestContext, port: number): Promise<Ask> {
  const client = await Client.connect(t, port);
  return async (...words) => {
    if (words.length > 0) client.send(...words);
    return answerOf(await client.next());
  };
}

async function start(t: TestContext, ...args: string[]) {
  const directory = scratchDirectory(t);
  const all = ['--save', '', '--loadmodule', writeModule(t), ...args];
  const { port, program } = await startServer(t, all, { directory });
  const ask = await connect(t, port);
  const write = (body: string): Promise<Answer> => ask('t.write', 'k', body);
  return { ask, directory, port, program, write };
}

const like = async (answer: Promise<Answer>, pattern: RegExp): Promise<void> =>
  assert.match(String(await answer), pattern);

test('arguments, nested replies and results are converted', async (t) => {
  const { ask, write } = await start(t);
  const [e, long] = ['\xc3\xa9', '\xc3\xa9'.repeat(20_000)];
  assert.deepEqual(await ask('T.ECHO', '\xff\0', e, '-3', '1.5', '\xfe', ''), [
    ['\xff\0'],
    [e, -3, '1.5', '\xfe', ''],
    'string,number,number,object,object',
  ]);
  await like(ask('t.echo', 'k', 's', '1'), /^-ERR wrong number of arguments for 't.echo'/);
  await like(ask('t.echo', 'k', 's', '9007199254740993', '1'), /^-ERR value is not an integer/);
  await like(ask('t.echo', 'k', 's', '1', 'inf'), /^-ERR value is not a valid float/);
  await like(ask('t.read', '\xff', ''), /^-ERR argument 1 is not valid UTF-8/);
  assert.equal(
    await write(`redis.call('SET', key, '${long}'); return redis.call('GET', key)`),
    long,
  );
  assert.equal(
    await write(`redis.call('SET', key, Buffer.of(255)); return redis.callBuffer('GET', key)`),
    '\xff',
  );
  assert.equal(await write(`return typeof redis.call('INCRBY', 'big', 2n ** 60n)`), 'bigint');
  assert.deepEqual(
    await write(`return [true, undefined, 5n, redis.call('MGET', 'none'), new Error('e'),
      redis.call('BLPOP', 'none', 0), redis.call('ECHO', 0.1), redis.call('PING')]`),
    [1, null, 5, [null], '-ERR e', null, '0.1', 'PONG'],
  );
  assert.equal(await write(`redis.call('SELECT', 1); return redis.call('EXISTS', key)`), 0);
  assert.equal(await write(`return redis.call('EXISTS', key)`), 1);
  const time = Number(await write(`return redis.call('TIME')[0]`));
  assert.ok(Math.abs(time - Date.now() / 1000) < 100);
});

test('binary values survive as strings', async (t) => {
  const { ask, write } = await start(t);
  for (const job of ['\x81\xa2id\xcd\x01\x00', '\xff\xc3\xa9'.repeat(1000)]) {
    await ask('RPUSH', 'k', job);
    const move = `redis.call('RPUSH', 'active', redis.call('LINDEX', key, -1))`;
    assert.deepEqual(await write(`${move}; return redis.call('LPOP', key, 1)`), [job]);
    assert.equal(await ask('LPOP', 'active'), job);
  }
});

test('a command can take a number of keys, and optional arguments', async (t) => {
  const { ask, port } = await start(t, '--user app on nopass ~a ~b +t.many +multi +exec');
  const many = (line: string): Promise<Answer> => ask('t.many', ...line.split(' '));
  assert.deepEqual(await many('1 a s'), [['a'], ['s']]);
  assert.deepEqual(await many('2 a b s 7'), [
    ['a', 'b'],
    ['s', 7],
  ]);
  for (const [line, error] of [
    ['1 a', /wrong number of arguments/],
    ['2 a b', /wrong number of arguments for 't.many'/],
    ['1 a s 7 8', /wrong number of arguments for 't.many'/],
    ['1 a s x', /not an integer/],
    ['x a s', /not an integer/],
    ['0 s 7', /can't be less than 1/],
    ['-1 a s', /can't be negative/],
    ['4294967297 a s', /can't be greater than number of args/],
  ] as const) {
    await like(many(line), error);
  }
  assert.deepEqual(await ask('COMMAND', 'GETKEYS', 't.many', '2', 'a', 'b', 's'), ['a', 'b']);
  await like(ask('COMMAND', 'INFO', 't.many'), /^t.many,-4,readonly,module,movablekeys,/);
  await like(
    ask('COMMAND', 'DOCS', 't.many'),
    /numkeys.*key.*optional,multiple.*integer.*optional$/,
  );

  // The typed client's name is the same command, with the same permissions and statistics.
  const app = await connect(t, port);
  await app('AUTH', 'app', 'any');
  await like(
    app('t.many:typed:t:7:1:n2:s1', '2', 'a', 'secret', 's'),
    /^-NOPERM No permissions to access a key/,
  );
  await like(app('t.read:typed:t:7:1:1:s1', 'a', ''), /^-NOPERM .* 't.read' command/);
  for (const line of ['MULTI', 'T.MANY:TYPED:T:7:1:N1:S1I1 1 a s 7']) await app(...line.split(' '));
  assert.deepEqual(await app('EXEC'), [[['j"a"'], ['j"s"', 'n7']]]);
  await like(ask('t.read:typed:t:7:1:1:s1', 'k', 'return [NaN]'), /NaN cannot be/);
  for (const line of ['COMMAND LIST', 'INFO commandstats']) {
    assert.doesNotMatch(String(await ask(...line.split(' '))), /:typed/);
  }
});

test('a faulty handler gets an error, and the server continues', async (t) => {
  const { ask, program, write } = await start(t);
  for (const [body, error] of [
    ['null.x', /^-ERR 't.write' failed: TypeError: Cannot read/],
    ['throw undefined', /failed: undefined/],
    ['throw Object.create(null)', /cannot be converted/],
    ['throw new Proxy({}, { get() { throw 1 }, getPrototypeOf() { throw 1 } })', /cannot be conv/],
    [`throw { name: 'ReplyError', message: 'MINE a\\r\\nb' }`, /^-MINE a {2}b$/],
    [`throw Promise.reject(new Error('thrown'))`, /failed/],
    [`return Promise.reject(new Error('rejected'))`, /must not be asynchronous/],
    ['return [{}, Promise.reject(1), Promise.reject(2)]', /type Object cannot be a reply/],
    ['return [1, NaN]', /NaN cannot be/],
    ['return 2n ** 63n', /more than 64 bits/],
    ['return Symbol()', /Symbol cannot be/],
    ['const a = [1]; a.push(a); return a', /cyclic/],
    ['return new Array(2 ** 31)', /more than 16777216 elements/],
    ['return Object.defineProperty([1, 2], 1, { get() { throw 7 } })', /failed: 7/],
    [`redis.call('SET', key, {})`, /must be strings, numbers or bytes, got object/],
    [`redis.call('NOPE')`, /^-ERR Unknown Redis command called from module command/],
    [`redis.call('EVAL', 'return 1', 0)`, /not allowed from module command/],
    [`redis.call('SET', key, 'a'); redis.call('LPOP', key)`, /^-WRONGTYPE/],
    [`(function f() { redis.call('SADD', 's', 1); f() })()`, /Maximum call stack/],
  ] as const) {
    await like(write(body), error);
  }
  await like(ask('t.async'), /must not be asynchronous/);
  await like(
    ask('t.read', 'k', `redis.call('DEL', key)`),
    /^-ERR Write .* read-only module commands/,
  );
  await write(`globalThis.kept = redis; setTimeout(() => redis.call('DEL', key))`);
  await program.line('call was used after the handler had returned');
  await like(write(`return kept.call('DEL', key)`), /^-ERR call was used after/);
  assert.deepEqual(await ask('MGET', 'k', 'async'), ['a', null]);
  assert.match(program.output, /'t.write' failed: TypeError.*\n(.* at .*\n)*.* at .*test\.cjs:2/);
  assert.match(program.output, /failed: Error: rejected/);
  for (let i = 0; i < 100; i++) await write('throw 1');
  await program.line('Further failures');
  assert.equal(program.count('Module command'), 60);
});

test('commands nest in MULTI, Lua and each other, and only their effects are stored', async (t) => {
  const { ask, directory, write } = await start(
    t,
    '--appendonly',
    'yes',
    '--appendfsync',
    'always',
  );
  await write(`redis.call('SET', key, 1); redis.call('INCR', key); throw new Error('late')`);
  assert.deepEqual(await ask('t.nest', '2'), [1, [2, [], 1], 2]);
  const lua = `return {redis.call('t.nest', 1), redis.pcall('t.write', 'k', 'throw 1'), ARGV[1]}`;
  for (const words of [['MULTI'], ['t.nest', '1'], ['EVAL', lua, '0', 'a']]) await ask(...words);
  assert.deepEqual(await ask('EXEC'), [
    [3, [], 1],
    [[4, [], 1], "-ERR 't.write' failed: 1", 'a'],
  ]);
  const log = readFileSync(join(directory, 'appendonlydir/appendonly.aof.1.incr.aof'), 'latin1');
  assert.equal(
    log.match(/^(?:MULTI|EXEC|SET|INCR|t\.\w+)(?=\r)/gim)?.join(' '),
    'MULTI SET INCR EXEC MULTI INCR INCR EXEC MULTI INCR INCR EXEC',
  );
  await like(ask('t.nest', '16'), /^-ERR module commands are nested more than 16 deep/);
  await like(ask('EVAL_RO', `return redis.call('t.nest', 1)`, '0'), /Write commands are not/);
  await ask('SCRIPT', 'DEBUG', 'YES');
  await ask('EVAL', `return redis.call('t.write', 'k', 'return 1')`, '0');
  await ask('continue');
  await like(ask(), /cannot be rolled back/);
});

test('ACLs, COMMAND, statistics, tracking and maxmemory treat it like any command', async (t) => {
  const user = '--user app on nopass ~k ~other +t.write +get';
  const { ask, port, write } = await start(t, user, '--slowlog-log-slower-than', '0');
  const app = await connect(t, port);
  await app('AUTH', 'app', 'any');
  await like(app('t.read', 'k', ''), /^-NOPERM .* 't.read' command/);
  await like(app('t.write', 'secret', ''), /^-NOPERM No permissions to access a key/);
  assert.equal(await app('t.write', 'k', `return redis.call('GET', 'other')`), null);
  for (const call of [`'DEL', key`, `'GET', 'secret'`, `'t.write', key, 'redis.call("PING")'`]) {
    await like(app('t.write', 'k', `redis.call(${call})`), /^-ERR ACL failure in module command/);
  }
  await like(ask('ACL', 'CAT', 'read'), /t\.read/);
  await like(
    ask('COMMAND', 'INFO', 't.write'),
    /^t.write,3,write,denyoom,module,1,1,1,@write,@slow/,
  );
  await like(ask('COMMAND', 'DOCS', 't.write'), /summary,Run code,.*module,t,arguments,name,key/);
  assert.deepEqual(await ask('COMMAND', 'GETKEYS', 't.read', 'a', 'b'), ['a']);
  await like(ask('COMMAND', 'LIST', 'FILTERBY', 'MODULE', 't'), /^t.write,t.read,t.echo,/);
  await like(ask('MODULE', 'LIST'), /name,t,ver,7,path,.*test\.cjs,args,$/);
  await like(ask('INFO', 'commandstats'), /t.write:calls=5,.*rejected_calls=1,failed_calls=4/);
  await write('');
  await like(ask('SLOWLOG', 'GET', '1'), /t\.write,k/);
  await ask('HELLO', '3');
  await ask('CLIENT', 'TRACKING', 'ON');
  await ask('t.read', 'k', `redis.call('GET', 'undeclared')`);
  await (await connect(t, port))('SET', 'undeclared', '1');
  assert.deepEqual(await ask(), ['invalidate', ['undeclared']]);
  await ask('CONFIG', 'SET', 'maxmemory', '1');
  await like(write(''), /^-OOM/);
  await like(ask('EVAL', `return redis.call('t.nest', 1)`, '0'), /^-OOM/);
  assert.equal(await ask('t.read', 'k', 'return 1'), 1);
});

test('a file that cannot be loaded stops the start and the check with the cause', async (t) => {
  const withCommand = (name: string, fields = `access: 'read', run() {}`): string =>
    `module.exports = { name: 'm', commands: { '${name}': { ${fields} } } }`;
  for (const [text, cause, ...more] of [
    ['', /missing\.js: No such file or directory/, '--loadmodule', 'missing.js'],
    ['\nlet let', /SyntaxError: .*test\.cjs:2/, '--check-config'],
    [`require('absent')`, /Cannot find module 'absent'/],
    ['exports.other = 1', /default export must be defineModule/],
    [withCommand('GET'), /the command name 'get' is taken/, '--check-config'],
    [withCommand('m.a'), /'m.a' is taken/, '--rename-command', 'get', 'M.A'],
    [withCommand('a b'), /the name of command 'a b' must be/],
    [withCommand('m.a', `access: 'read', key: 1, run() {}`), /has 'key', which is not one of/],
    [withCommand('m.a', 'run() {}'), /access must be 'read' or 'write'/],
    [`module.exports = { name: 'search', commands: {} }`, /module name 'search' is taken/],
  ] as const) {
    const own = text === '' ? [] : ['--loadmodule', writeModule(t, text)];
    const program = new Program(t, ['--port', '0', '--unixsocket', 's', ...own, ...more]);
    assert.equal((await program.end()).code, 1);
    assert.match(program.output, cause);
  }
});

test('a relative path ignores dir, and survives CONFIG REWRITE', async (t) => {
  const directory = scratchDirectory(t);
  writeSample(directory, 'stock');
  mkdirSync(join(directory, 'data'));
  writeFileSync(join(directory, 'data/users.acl'), 'user app on nopass +stock.take\n');
  const lines = 'dir data\naclfile users.acl\nloadmodule stock.cjs\nloadmodule /lib/rejson.so\n';
  writeFileSync(join(directory, 'starling.conf'), lines);
  const port = await freePort();
  for (let start = 0; start < 2; start++) {
    const args = ['starling.conf', '--port', `${port}`, '--bind', '127.0.0.1', '--save', ''];
    const program = new Program(t, args, { directory });
    await program.line('Ready to accept connections');
    const ask = await connect(t, port);
    assert.equal(await ask('STOCK.TOTAL', 'shop'), 0);
    assert.equal(await ask('CONFIG', 'REWRITE'), 'OK');
    await like(ask('INFO', 'config'), /config_load_status:ok.*config_modules:stock=\w{12}/s);
    if (start === 1) rmSync(join(directory, 'stock.cjs'));
    if (start === 1) await like(ask('INFO', 'config'), /config_load_status:err/);
    program.signal('SIGTERM');
    await program.end();
  }
});

test('a replica needs no module, and the doctor reports the difference', async (t) => {
  const { port, write } = await start(t, '--repl-diskless-sync-delay', '0');
  const follow = ['--save', '', '--replicaof', '127.0.0.1', `${port}`];
  const other = ['--loadmodule', writeModule(t, `${source}// changed`)];
  const replicas = await Promise.all(
    [[], other].map((more) => startServer(t, [...follow, ...more])),
  );
  const [bare, changed] = await Promise.all(replicas.map((one) => connect(t, one.port)));
  const value = await write(`redis.call('SET', key, Math.random()); return redis.call('GET', key)`);
  for (const ask of [bare, changed])
    await until('sync', async () => (await ask('GET', 'k')) === value);
  await like(changed('t.write', 'k', ''), /^-READONLY/);
  assert.equal(await changed('t.read', 'k', `return redis.call('GET', key)`), value);
  const options = { launcher: [process.execPath], peer: await shippedProgram('starling-doctor') };
  const doctor = new Program(t, [`redis://127.0.0.1:${port}`, '--json'], options);
  await doctor.end();
  const findings: { rule: string; nodes: string[]; text: string }[] = JSON.parse(
    doctor.output,
  ).findings;
  const [missing, differing] = findings.filter(({ rule }) => rule === 'modules');
  assert.deepEqual(missing.nodes, [`127.0.0.1:${replicas[0].port}`]);
  assert.match(missing.text, /module t is missing/);
  assert.deepEqual([differing.nodes.length, /same code/.test(differing.text)], [2, true]);
});

test('INFO config reports a file that has changed since it was loaded', async (t) => {
  const path = writeModule(t);
  const ask = await connect(t, (await startServer(t, ['--loadmodule', path])).port);
  assert.doesNotMatch(String(await ask('INFO', 'config')), /loadmodule/);
  writeFileSync(path, 'a syntax error');
  await like(ask('INFO', 'config'), /config_unsaved_directives:.*loadmodule/);
});

test('an in-process server takes a URL, and warns of a late call', async (t) => {
  const loadmodule = pathToFileURL(writeModule(t)).href;
  const server = await startInProcess({ directives: { loadmodule } });
  t.after(() => server.close());
  const warnings: string[] = [];
  t.mock.method(process, 'emitWarning', (text: string) => void warnings.push(text));
  const ask = await connect(t, server.port);
  await ask('t.write', 'k', `setImmediate(() => redis.call('SET', key, 1))`);
  await until('the warning', () => warnings.some((text) => text.includes("'t.write' used call")));
  assert.equal(await ask('EXISTS', 'k'), 0);
});

test('in a cluster, declared and nested keys must share a slot', async (t) => {
  const loadmodule = [writeModule(t), writeSample(scratchDirectory(t), 'stock')];
  const cluster = await startCluster({ primaries: 3, replicas: 0, directives: { loadmodule } });
  t.after(() => cluster.close());
  const asks = await Promise.all(cluster.primaries.map(({ port }) => connect(t, port)));
  const totals = await Promise.all(asks.map((ask) => ask('STOCK.TOTAL', 'b')));
  assert.equal(totals.filter((answer) => /^-MOVED/.test(String(answer))).length, 2);
  const ask = asks[totals.indexOf(0)];
  assert.equal(await ask('t.write', 'b', `return redis.call('INCR', '{b}2')`), 1);
  await like(ask('t.write', 'b', `redis.call('INCR', 'f')`), /do not hash to the same slot/);
  await like(ask('t.write', 'b', `redis.call('INCR', 'a')`), /non local key/);
  await like(ask('t.many', '2', 'b', 'f', 's'), /^-CROSSSLOT/);
  await like(ask('t.many:typed:t:7:1:n1:s1', '1', 'a', 's'), /^-MOVED/);
});

test('a Raft group runs a command through any member, and other servers do not have it', async (t) => {
  const group = await startRaft({ directives: { loadmodule: writeModule(t) } });
  t.after(() => group.close());
  const asks = await Promise.all(group.nodes.map(({ port }) => connect(t, port)));
  const body = `redis.call('INCR', key); redis.call('INCR', key); throw new Error('late')`;
  for (const ask of asks) await like(ask('t.write', 'k', body), /Error: late/);
  for (const ask of asks)
    assert.equal(await ask('t.read', 'k', `return redis.call('GET', key)`), '6');
  for (const ask of asks)
    assert.equal(await ask('t.read:typed:t:7:1:1:s1', 'k', 'return 1.5'), 'n1.5');
  const plain = await startInProcess();
  t.after(() => plain.close());
  await like((await connect(t, plain.port))('t.async'), /^-ERR unknown command/);
});
