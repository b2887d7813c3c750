/**
 * Checks permissions against the command table, so that a new command fails these tests until its
 * access has been considered.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readOnlyRefusal } from '../../src/database/engine/acl/read-only-token.ts';
import type { Command } from '../../src/database/engine/command.ts';
import { Digester } from '../../src/database/engine/digest.ts';
import { keyFlags } from '../../src/database/engine/registry/key-specs.ts';
import { registeredTypes } from '../../src/database/types/registry.ts';
import { TestServer } from '../../src/server/testing.ts';

const { registry } = new TestServer().server.engine;
const commands = Array.from({ length: registry.idCount }, (_, id) => registry.byId(id));
const names = (some: readonly Command[]): string[] => some.map(({ name }) => name).sort();
const words = (text: string): string[] => text.trim().split(/\s+/);

/** Two data sets with the same keys and sizes, but different values. */
function dataSet(n: 3 | 4): string[] {
  return [
    `JSON.SET j $ {"n":${n},"b":${n === 3},"s":"s${n}","l":[${n},"x"],"o":{"n":${n},"z":0}}`,
    ...['TS.CREATE t LABELS a b', `TS.ADD t 1 ${n}`, 'TS.CREATE t2', 'TS.CREATE t3'],
    ...['TS.CREATERULE t t3 AGGREGATION sum 10', `BF.ADD bf i${n}`, `CF.ADD cf i${n}`],
    ...['CMS.INITBYDIM cms 10 2', `CMS.INCRBY cms i ${n}`, 'CMS.INITBYDIM cms2 10 2'],
    ...['TOPK.RESERVE top 1', `TOPK.ADD top i${n}`, 'TDIGEST.CREATE td', `TDIGEST.ADD td ${n}`],
    ...[`ARSET ar 0 v${n}`, `VADD v VALUES 2 1 ${n} e SETATTR {"a":${n}}`, `FT.SUGADD sug s${n} 1`],
    ...[`HSET h f v${n}`, 'FT.CREATE idx SCHEMA f TAG'],
  ];
}

/** Valid calls that read the data set or depend on its values. */
const reading = `
  VCARD v;VDIM v;VINFO v;VISMEMBER v e
  JSON.GET j;JSON.MGET j j $;JSON.RESP j;JSON.ARRINDEX j $.l 3;JSON.ARRLEN j $.l;JSON.OBJKEYS j
  JSON.OBJLEN j;JSON.STRLEN j $.s;JSON.TYPE j;JSON.DEBUG MEMORY j;JSON.ARRPOP j $.l 0
  JSON.NUMINCRBY j $..* 0;JSON.NUMMULTBY j $.n 1;JSON.NUMPOWBY j $.n 1;JSON.TOGGLE j $.b
  JSON.DEL j $[?(@.n==3)];JSON.FORGET j $[?(@.n==3)];JSON.CLEAR j $[?(@.n==3)]
  JSON.SET j $[?(@.n==3)] 1 XX;JSON.MERGE j $[?(@.n==3)] 1;JSON.MSET j $[?(@.n==3)] 1
  JSON.STRAPPEND j $[?(@=="s3")] "";JSON.ARRAPPEND j $[?(@[0]==3)] 1
  JSON.ARRINSERT j $[?(@[0]==3)] 0 1;JSON.ARRTRIM j $[?(@[0]==3)] 0 0
  TS.GET t;TS.INFO t;TS.RANGE t - +;TS.REVRANGE t - +;TS.MGET FILTER a=b;TS.MRANGE - + FILTER a=b
  TS.MREVRANGE - + FILTER a=b;TS.CREATERULE t t2 AGGREGATION last 1
  BF.CARD bf;BF.DEBUG bf;BF.EXISTS bf i3;BF.MEXISTS bf i3;BF.INFO bf;BF.SCANDUMP bf 0
  CF.COUNT cf i3;CF.DEBUG cf;CF.EXISTS cf i3;CF.MEXISTS cf i3;CF.INFO cf;CF.SCANDUMP cf 0
  CF.COMPACT cf;CMS.INCRBY cms i 0;CMS.INFO cms;CMS.QUERY cms i;CMS.MERGE cms2 1 cms
  TOPK.ADD top x x x;TOPK.INCRBY top x 9;TOPK.COUNT top i3;TOPK.INFO top;TOPK.LIST top
  TOPK.QUERY top i3;TDIGEST.BYRANK td 0;TDIGEST.BYREVRANK td 0;TDIGEST.CDF td 3;TDIGEST.INFO td
  TDIGEST.MAX td;TDIGEST.MIN td;TDIGEST.MERGE new 1 td;TDIGEST.QUANTILE td 1;TDIGEST.RANK td 3
  TDIGEST.REVRANK td 3;TDIGEST.TRIMMED_MEAN td 0 1
  ARCOUNT ar;ARGET ar 0;ARGETRANGE ar 0 1;ARGREP ar 0 1 EXACT v3;ARINFO ar;ARLASTITEMS ar 1
  ARLEN ar;ARMGET ar 0;ARNEXT ar;AROP ar 0 1 SUM;ARSCAN ar 0 1
  VEMB v e;VGETATTR v e;VLINKS v e;VRANDMEMBER v;VRANGE v - +;VSIM v ELE e
  VADD v VALUES 2 1 1 x;VREM v e;VSETATTR v e {}
  FT.SUGGET sug s;FT.SUGADD sug s3 1;FT.SUGDEL sug s3;FT.GET idx h;FT.ADD idx new 1 FIELDS f v`;

/** Valid calls that at most reveal sizes, or whether a given element exists, as SADD does. */
const blind = `
  JSON.SET j $.n 1;JSON.MSET j $.n 1;JSON.MERGE j $.o {};JSON.DEL j $.n;JSON.CLEAR j $.o
  JSON.STRAPPEND j $.s "x";JSON.ARRAPPEND j $.l 1;JSON.ARRINSERT j $.l 0 1;JSON.ARRTRIM j $.l 0 0
  TS.ADD t 2 1;TS.MADD t 2 1;TS.INCRBY t 1 TIMESTAMP 2;TS.DECRBY t 1 TIMESTAMP 2;TS.DEL t 0 9
  TS.CREATE new;TS.ALTER t RETENTION 9;TS.DELETERULE t t3;TS.QUERYINDEX a=b
  BF.ADD bf x;BF.MADD bf x;BF.INSERT bf ITEMS x;BF.RESERVE new 0.1 9;BF.LOADCHUNK new 1 x
  CF.ADD cf x;CF.ADDNX cf x;CF.DEL cf x;CF.INSERT cf ITEMS x;CF.INSERTNX cf ITEMS x
  CF.RESERVE new 9;CF.LOADCHUNK new 1 x;CMS.INITBYDIM new 2 2;CMS.INITBYPROB new 0.1 0.1
  TOPK.RESERVE new 1;TDIGEST.ADD td 1;TDIGEST.CREATE new;TDIGEST.RESET td
  ARDEL ar 0;ARDELRANGE ar 0 1;ARINSERT ar x;ARMSET ar 1 x;ARRING ar 2 x;ARSEEK ar 1;ARSET ar 1 x
  FT.SUGLEN sug;FT.DEL idx h;FT.SEARCH idx *;FT.TAGVALS idx f;FT.AGGREGATE idx * LOAD *`;

const callsOf = (text: string): string[][] => text.trim().split(/[;\n]/).map(words);

/** Returns a function that runs a call on a fresh data set, as a user with these key patterns. */
function runnerOf(n: 3 | 4, patterns: string) {
  const server = new TestServer();
  const [admin, user] = [server.connect(), server.connect()];
  admin.ask('ACL', 'SETUSER', 'u', 'on', 'nopass', '+@all', patterns);
  user.ask('AUTH', 'u', '');
  const digest = () => new Digester(server.server.engine.keyspace).dataSet();
  return (call: readonly string[]) => {
    for (const line of ['FLUSHALL', ...dataSet(n)]) {
      assert.doesNotMatch(admin.ask(...words(line)), /^-/, line);
    }
    const before = digest();
    const dryRun = admin.ask('ACL', 'DRYRUN', 'u', ...call);
    const reply = user.ask(...call);
    return { dryRun, reply: reply.replace(/vset-uid\s+:\d+/, ''), isChanged: digest() !== before };
  };
}

test('every command of a data type that has keys is covered by these tests', () => {
  const covered = new Set(callsOf(reading + blind).map(([name]) => name.toLowerCase()));
  const ofTypes = new Set(registeredTypes.flatMap(({ rows }) => Object.keys(rows)));
  const missing = commands.filter(
    ({ keySpecs, name }) => ofTypes.has(name) && keySpecs.length > 0 && !covered.has(name),
  );
  assert.deepEqual(names(missing), []);
});

test('a user with write access only learns nothing about the stored values', () => {
  const [one, other, free] = [runnerOf(3, '%W~*'), runnerOf(4, '%W~*'), runnerOf(3, '%RW~*')];
  for (const call of callsOf(reading)) {
    assert.doesNotMatch(free(call).reply, /^-/, call.join(' '));
    const { isChanged, reply } = one(call);
    assert.ok(reply.startsWith('-NOPERM') && !isChanged, `${call.join(' ')}: ${reply}`);
  }
  for (const call of callsOf(blind)) {
    const { reply } = one(call);
    assert.doesNotMatch(reply, call[0].endsWith('LOADCHUNK') ? /NOPERM/ : /^-/, call.join(' '));
    assert.equal(reply, other(call).reply, call.join(' '));
  }
});

test('a user with read access only changes nothing', () => {
  const run = runnerOf(3, '%R~*');
  for (const call of callsOf(reading + blind)) assert.ok(!run(call).isChanged, call.join(' '));
});

test('ACL DRYRUN refuses the calls that are refused when they run', () => {
  const changes = `
    FT.ALTER idx SCHEMA ADD g TAG;FT.DROPINDEX idx;FT.ALIASADD a idx;FT.SYNUPDATE idx g a b
    FT.CREATE i SCHEMA f TAG;FT.CREATE i PREFIX 1 j SCHEMA f TAG;FT.CREATE idx SCHEMA f TAG
    FT.CREATE i PREFIX 1 j TEMPORARY 9 SCHEMA f TAG;FT.CREATE i a b c;FT.ALTER none SCHEMA ADD g TAG
    FT.DICTADD d a;FT.ALTER;FT._RESTOREIFNX;FT._RESTOREIFNX a b c;JSON.MGET j t $;JSON.DEBUG HELP`;
  // Only the handler evaluates the filters of JSON paths and of time series queries.
  const calls = callsOf(reading + blind + changes).filter((call) => !/\?\(|FILTER/.test(`${call}`));
  for (const patterns of ['%R~*', '%W~*', '~j*', '~*']) {
    const run = runnerOf(3, patterns);
    const wrong = calls.filter((call) => {
      const { dryRun, reply } = run(call);
      return dryRun.includes('has no permissions') !== reply.startsWith('-NOPERM');
    });
    assert.deepEqual(
      wrong.map((call) => `${patterns} ${call.join(' ')}`),
      [],
    );
  }
});

test('ACL DRYRUN and redis.acl_check_cmd agree with the command', () => {
  const client = new TestServer().connect();
  client.ask('FT.CREATE', 'idx', 'PREFIX', '1', 'x', 'SCHEMA', 'f', 'TAG');
  client.ask('ACL', 'SETUSER', 'u', 'on', 'nopass', '+@all', '%R~a', '~w', '(~b +@read)');
  client.ask('AUTH', 'u', '');
  const check = "return redis.acl_check_cmd(unpack(ARGV)) and 'yes' or 'no'";
  const ask = (...call: string[]): string => client.ask('EVAL', check, '0', ...call);
  for (const [line, isAllowed] of [
    ['JSON.MGET a b $', true],
    ['JSON.MGET a c $', false],
    ['JSON.SET w $ 1', true],
    ['JSON.SET a $ 1', false],
    ['FT.ALTER idx SCHEMA ADD g TAG', false],
  ] as const) {
    const call = line.split(' ');
    const answers = [
      !client.ask('ACL', 'DRYRUN', 'u', ...call).includes('no permissions'),
      ask(...call).includes('yes'),
      !client.ask(...call).startsWith('-NOPERM'),
    ];
    assert.deepEqual(answers, [isAllowed, isAllowed, isAllowed], line);
  }
  for (const name of ['JSON.MGET', 'TS.MADD', 'FT.ALTER']) assert.match(ask(name), /yes/);
});

test('a user without @blocking may not WAIT, unless a later rule allows it', () => {
  const admin = new TestServer().connect();
  for (const [rule, expected] of [
    ['-@blocking', /no permissions/],
    ['+wait', /OK/],
  ] as const) {
    admin.ask('ACL', 'SETUSER', 'u', '+@all', '-@blocking', rule);
    assert.match(admin.ask('ACL', 'DRYRUN', 'u', 'WAIT', '0', '0'), expected);
  }
});

test('a read-only REST token allows only commands that are known to read', () => {
  const allowed = commands.filter((command) => readOnlyRefusal(command, 'set') === undefined);
  const readsKeys = ({ keySpecs }: Command): boolean =>
    keySpecs.length > 0 && keySpecs.every(({ flags }) => (flags & keyFlags.readOnly) !== 0);
  const reviewed = words(`
    bf.scandump cf.scandump dbsize echo ft._list ft.aggregate ft.aliaslist ft.cursor ft.dictdump
    ft.explain ft.explaincli ft.hybrid ft.info ft.mget ft.profile ft.search ft.spellcheck ft.syndump
    ft.tagvals lolwut pfcount ping psubscribe subscribe time ts.mget ts.mrange
    ts.mrevrange ts.queryindex`);
  assert.deepEqual(names(allowed.filter((command) => !readsKeys(command))), reviewed);
});

test('the category @read does not allow changing search settings', () => {
  const client = new TestServer().connect();
  client.ask('ACL', 'SETUSER', 'u', 'on', 'nopass', '+@read', '-@dangerous', '%R~*');
  client.ask('AUTH', 'u', '');
  assert.match(client.ask('FT.CONFIG', 'SET', 'MAXSEARCHRESULTS', '0'), /^-NOPERM/);
});

test("scores in a shared index follow the user's documents and patterns as they change", () => {
  const server = new TestServer();
  const [admin, user] = [server.connect(), server.connect()];
  const run = (line: string): string => admin.ask(...words(line));
  for (const name of ['a', 'b']) run(`FT.CREATE ${name} PREFIX 1 ${name} SCHEMA t TEXT`);
  run('FT.CREATE shared SCHEMA t TEXT');
  run('ACL SETUSER app on nopass +@all ~a*');
  user.ask('AUTH', 'app', '');
  run('HSET a1 t word');
  const search = (index: string): string => user.ask('FT.SEARCH', index, 'word', 'WITHSCORES');
  const changes = 'HSET a2 t other;HSET b1 t word;DEL a2;HSET b2 t x,y;RENAME b2 a3;HSET a3 t z';
  for (const line of changes.split(';')) {
    run(line);
    assert.match(search('shared'), /a1/);
    assert.equal(search('shared'), search('a'), line);
  }
  run('ACL SETUSER app resetkeys ~b*');
  assert.equal(search('shared'), search('b'));
});

test('a write that replies with stream entries or a score needs read access', () => {
  const client = new TestServer().connect();
  const ask = (line: string): string => JSON.stringify(client.ask(...line.split(' ')));
  ask('XADD s 1 f secret');
  ask('XGROUP CREATE s g 0');
  ask('XREADGROUP GROUP g first STREAMS s >');
  ask('ACL SETUSER u on nopass +@all %W~*');
  ask('AUTH u any');
  for (const line of ['XCLAIM s g c 0 1', 'XAUTOCLAIM s g c 0 0', 'ZADD z XX INCR 0 a']) {
    assert.match(ask(line), /NOPERM/, line);
  }
  for (const line of ['XCLAIM s g c 0 1 JUSTID', 'XAUTOCLAIM s g c 0 0 JUSTID', 'ZADD z 1 incr']) {
    assert.doesNotMatch(ask(line), /NOPERM|ERR|secret/, line);
  }
});
