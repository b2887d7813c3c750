/** Tests the behavior of search that RediSearch 8.8 has and the recordings of version 8.0 lack. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { TestServer } from '../../../src/server/testing.ts';

function start() {
  const testServer = new TestServer({});
  const client = testServer.connect();
  const ask = (line: string, ...more: string[]) => client.ask(...line.split(' '), ...more);
  const bulks = (reply: string) => [...reply.matchAll(/\$\d+\r\n(.*)\r\n/g)].map(([, it]) => it);
  return { ask, bulks, engine: testServer.server.engine };
}

test("a missing field fails only its own part of an index's FILTER, in any order", () => {
  const { ask, bulks } = start();
  for (const fields of ['paid paid 1', 'trial trial 1', 'none name x', 'both paid 0 trial 1']) {
    ask(`HSET ${fields}`);
  }
  const indexed = (filter: string) => {
    assert.equal(ask('FT.CREATE idx FILTER', filter, 'SCHEMA', 'name', 'TEXT'), '+OK\r\n');
    const keys = bulks(ask('FT.SEARCH idx * NOCONTENT')).sort().join();
    ask('FT.DROPINDEX idx');
    return keys;
  };
  for (const [left, right] of [
    ['@paid==1', '@trial==1'],
    ['1<=@paid', '@trial'],
    ['@paid + 1 > 1', 'startswith(@trial, "1")'],
    ['(@paid==1 && @paid!=2)', '(@x==1 || @trial==1)'],
  ]) {
    assert.equal(indexed(`${left} || ${right}`), 'both,paid,trial');
    assert.equal(indexed(`${right} || ${left}`), 'both,paid,trial');
  }
  assert.equal(indexed('@paid!=1'), 'both');
  assert.equal(indexed('!(@paid==1)'), 'both,none,trial');
  assert.equal(indexed('!(@paid==1 && @trial==1)'), 'both,none,paid,trial');
  assert.equal(indexed('!(@paid + 1 == 2)'), 'both');
});

test('errors have the codes of Redis 8.8, which INFO errorstats counts', () => {
  const { ask } = start();
  ask('FT.CREATE idx SCHEMA t TEXT n NUMERIC');
  for (const [request, error] of [
    ['FT.SEARCH nothing *', 'INDEX_NOT_FOUND Index not found: nothing'],
    ['FT.INFO nothing', 'INDEX_NOT_FOUND Index not found: nothing'],
    ['FT.CREATE idx SCHEMA t TEXT', 'INDEX_EXISTS Index already exists'],
    ['FT.CREATE new LANGUAGE x SCHEMA t TEXT', 'ADD_ARGS Invalid language'],
    ['FT.DROPINDEX idx x', 'ARG_UNRECOGNIZED Unknown argument'],
    ['FT.SEARCH idx (', 'SYNTAX Syntax error at offset'],
    ['FT.SEARCH idx $x DIALECT 2', 'PARAM_NOT_FOUND Parameter not found `x`'],
    ['FT.SEARCH idx * LIMIT 1 0', 'LIMIT_OVER The `offset` of the LIMIT'],
    ['FT.SEARCH idx * SLOP', 'PARSE_ARGS Bad arguments for SLOP'],
    ['FT.AGGREGATE idx * APPLY @x AS y', 'PROP_NOT_FOUND Property not loaded nor in pipeline: `x`'],
    ['FT.AGGREGATE idx * APPLY x AS y', "EXPR Unknown symbol 'x'"],
    ['FT.TAGVALS idx t', 'ATTR_BAD Not a tag field'],
  ]) {
    assert.ok(ask(request).startsWith(`-SEARCH_${error}`), request);
  }
  assert.match(ask('INFO errorstats'), /^errorstat_SEARCH_INDEX_NOT_FOUND:count=2\r$/m);
  ask('HSET doc n x');
  assert.match(ask('FT.INFO idx'), /\+SEARCH_NUMERIC_VALUE_INVALID Invalid numeric value: 'x'/);
});

test('INFO search describes the indexes and queries', () => {
  const { ask } = start();
  assert.match(ask('INFO search'), /search_version:8\.8\.0\r.*search_number_of_indexes:0\r/s);
  ask('FT.CREATE idx SCHEMA t TEXT SORTABLE u TEXT n NUMERIC');
  for (const line of ['HSET a t x', 'HSET b t y', 'HSET c n x', 'DEL b']) ask(line);
  ask('FT.SEARCH idx x DIALECT 3');
  ask('FT.AGGREGATE idx * WITHCURSOR COUNT 1');
  ask('FT.SEARCH idx (');
  const lines = ask('INFO search').split('\r\n');
  for (const line of [
    'number_of_indexes:1',
    'total_num_docs_in_indexes:1',
    'fields_text:Text=2,Sortable=1,IndexErrors=0',
    'fields_numeric:Numeric=1,IndexErrors=1',
    'global_total_user:1',
    'gc_total_docs_not_collected:1',
    'total_queries_processed:2',
    'errors_indexing_failures:1',
    'dialect_2:0',
    'dialect_3:1',
    'query_timeout_ms:500',
  ]) {
    assert.ok(lines.includes(`search_${line}`), line);
  }
  assert.match(ask('INFO search_memory'), /# search_memory\r\nsearch_used_memory_indexes:[1-9]/);
  assert.match(ask('INFO modules'), /search_version/);
});

test('INFO search counts successful queries, and cursor reads only as commands', () => {
  const { ask, engine } = start();
  const counters = () => {
    const text = ask('INFO search');
    const names = ['queries_processed', 'query_commands', 'query_execution_time_ms'];
    return names.map((name) => Number(new RegExp(`search_total_${name}:(\\d+)`).exec(text)?.[1]));
  };
  for (const line of ['FT.CREATE idx SCHEMA t TEXT', 'HSET a t x', 'HSET b t x']) ask(line);
  assert.deepEqual(counters(), [0, 0, 0]);
  ask('FT.SEARCH idx x');
  ask('FT.PROFILE idx SEARCH QUERY x');
  const cursor = /:(\d+)\r\n$/.exec(ask('FT.AGGREGATE idx * WITHCURSOR COUNT 1'))?.[1];
  assert.deepEqual(counters(), [3, 3, 0]);
  ask(`FT.CURSOR READ idx ${cursor}`);
  assert.deepEqual(counters(), [3, 4, 0]);
  for (const line of ['FT.SEARCH idx (', 'FT.SEARCH', 'FT.CURSOR READ idx 0']) {
    assert.match(ask(line), /^-/);
  }
  assert.deepEqual(counters(), [3, 4, 0]);
  // Of all commands, five count towards the time.
  engine.stats.commands.usec.fill(1500);
  assert.deepEqual(counters(), [3, 4, 7]);
  ask('CONFIG RESETSTAT');
  assert.deepEqual(counters(), [0, 0, 0]);
});

test('the default scorer and the limit on groups can be configured', () => {
  const { ask, bulks } = start();
  for (const line of ['FT.CREATE idx SCHEMA t TEXT', 'HSET a t x', 'HSET b t y']) ask(line);
  assert.equal(ask('FT.CONFIG SET DEFAULT_SCORER DOCSCORE'), '+OK\r\n');
  assert.deepEqual(bulks(ask('FT.SEARCH idx x WITHSCORES NOCONTENT')), ['a', '1']);
  assert.match(ask('CONFIG SET search-default-scorer other'), /Invalid default scorer value/);
  assert.equal(ask('CONFIG SET search-max-aggregate-groups 1'), '+OK\r\n');
  assert.match(
    ask('FT.AGGREGATE idx * GROUPBY 1 @t'),
    /^-SEARCH_LIMIT_OVER .*MAX_AGGREGATE_GROUPS/,
  );
});

test('a replayed FT.CREATE with an unknown language creates an English index', () => {
  const { ask, bulks } = start();
  assert.equal(ask('FT._CREATEIFNX idx LANGUAGE future SCHEMA t TEXT'), '+OK\r\n');
  ask('HSET a t painted');
  assert.deepEqual(bulks(ask('FT.SEARCH idx paints NOCONTENT')), ['a']);
});

test('a KNN aggregation yields the nearest document first', () => {
  const { ask, bulks } = start();
  ask('FT.CREATE idx SCHEMA v VECTOR FLAT 6 TYPE INT8 DIM 1 DISTANCE_METRIC L2');
  for (const letter of 'dbc') ask(`HSET ${letter} v ${letter}`);
  const options = 'PARAMS 2 v a LIMIT 0 2 DIALECT 2'.split(' ');
  const reply = ask('FT.AGGREGATE idx', '*=>[KNN 3 @v $v AS d]', ...options);
  assert.deepEqual(bulks(reply), ['d', '1', 'd', '4']);
});

test('all values of a SORTABLE JSON field are returned in dialect 3 and with FORMAT EXPAND', () => {
  const { ask, bulks } = start();
  ask('FT.CREATE idx ON JSON SCHEMA $.g[*] AS g TAG SORTABLE $.n AS n NUMERIC SORTABLE');
  ask('JSON.SET doc $ {"g":["a","b"],"n":1}');
  const fields = ['g', '["a","b"]', 'n', '1'];
  assert.deepEqual(bulks(ask('FT.SEARCH idx * RETURN 2 g n DIALECT 3')), ['doc', ...fields]);
  assert.deepEqual(bulks(ask('FT.AGGREGATE idx * GROUPBY 2 @g @n DIALECT 3')), fields);
  ask('HELLO 3');
  for (const request of ['FT.SEARCH idx * RETURN 1 g', 'FT.AGGREGATE idx * LOAD 1 @g']) {
    assert.deepEqual(bulks(ask(`${request} FORMAT EXPAND`)).slice(-3), ['g', 'a', 'b']);
    assert.match(ask(`${request} FORMAT EXPAND DIALECT 2`), /requires dialect 3/);
  }
});

test('a long JSON path is refused, however it begins', () => {
  const { ask } = start();
  for (const path of ['$', 'a', '[0]'].map((first) => first + '.a'.repeat(9000)))
    assert.match(ask(`FT.CREATE idx ON JSON SCHEMA ${path} AS f TEXT`), /limited to 16 KiB/);
});

test('an index reads the JSON path $name as $.name', () => {
  const { ask, bulks } = start();
  ask('FT.CREATE idx ON JSON SCHEMA $name AS name TEXT $a.b[*] AS b TAG $.$id AS id TAG');
  ask('JSON.SET doc $ {"name":"ada","a":{"b":["x"]},"$id":"y"}');
  for (const query of ['@name:ada', '@b:{x}', '@id:{y}']) {
    assert.deepEqual(bulks(ask(`FT.SEARCH idx ${query} RETURN 1 name`)), ['doc', 'name', 'ada']);
  }
});

test('FT.SEARCH sorts by key, summarizes on one line and takes a factor for BM25STD.TANH', () => {
  const { ask, bulks } = start();
  ask('FT.CREATE idx SCHEMA t TEXT u AS name TEXT');
  ask('HSET b t', 'one  two \n three (four)');
  ask('HSET a name unindexed');
  assert.deepEqual(bulks(ask('FT.SEARCH idx * SORTBY __key NOCONTENT')), ['a', 'b']);
  assert.ok(bulks(ask('FT.SEARCH idx * SORTBY name')).includes('unindexed'));
  assert.equal(bulks(ask('FT.SEARCH idx two SUMMARIZE'))[2], 'two three (four... ');
  assert.equal(bulks(ask('FT.SEARCH idx * SUMMARIZE')).at(-1), 'one two three (four)');
  const score = (options: string) =>
    Number(bulks(ask(`FT.SEARCH idx two WITHSCORES NOCONTENT SCORER ${options}`))[1]);
  assert.equal(score('BM25STD.TANH BM25STD_TANH_FACTOR 20'), Math.tanh(score('BM25STD') / 20));
});

test('the deprecated FT.ADD and FT.DROP check their options', () => {
  const { ask } = start();
  ask('FT.CREATE idx SCHEMA t TEXT');
  assert.match(ask('FT.ADD idx doc 1 REPLACE NOCREATE FIELDS t x'), /^-SEARCH_DOC_NOT_FOUND/);
  ask('FT.ADD idx doc 1 FIELDS t x');
  assert.equal(ask('FT.ADD idx doc 1 REPLACE PARTIAL NOCREATE FIELDS'), '+OK\r\n');
  assert.match(ask('FT.DROP idx KEEPDOC'), /^-SEARCH_ARG_UNRECOGNIZED/);
  assert.equal(ask('HGET doc t'), '$1\r\nx\r\n');
});

test('suggestions match letters that fold to several, such as ß', () => {
  const { ask, bulks } = start();
  ask('FT.SUGADD list', 'hei\xc3\x9f', '1');
  assert.equal(bulks(ask('FT.SUGGET list HEISS')).length, 1);
});
