import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Prng } from '../../../../common/base/prng.ts';
import { slowTest } from '../../../../common/base/slow-test.conformance.ts';
import type { Plain } from '../../../engine/testing.ts';
import { type Ask, errorOf, openSearch } from '../aggregate/testing.ts';

const vector = (x: number): Uint8Array => new Uint8Array(new Float32Array([x, 0]).buffer);

/** By text, `shoes` ranks item:1 before item:3. By distance from 0, the order is 3, 2, 1. */
function shop() {
  const search = openSearch();
  const { ask } = search;
  ask(
    'FT.CREATE idx SCHEMA name TEXT price NUMERIC v-2 VECTOR HNSW 6 TYPE FLOAT32 DIM 2 DISTANCE_METRIC L2',
  );
  ask('HSET item:1 name «shoes shoes» price 10 v-2', vector(3));
  ask('HSET item:2 name dress price 20 v-2', vector(2));
  ask('HSET item:3 name «shoes lace» price 30 v-2', vector(1));
  const hybrid = (rest: string, client: Ask = ask): Plain =>
    client(`FT.HYBRID idx SEARCH shoes ${rest} PARAMS 2 v`, vector(0));
  const rows = (rest: string, client?: Ask): string[] => {
    const reply = hybrid(rest, client);
    assert.equal(errorOf(reply), '');
    return (reply as string[][][])[3].map((row) => row.join(' '));
  };
  return { ...search, hybrid, rows };
}

test('the default is reciprocal rank fusion, and rows have a key and a score', () => {
  const { client, hybrid, rows } = shop();
  assert.deepEqual(rows('VSIM @v-2 $v'), [
    '__key item:3 __score 0.032522474881',
    '__key item:1 __score 0.032266458496',
    '__key item:2 __score 0.0161290322581',
  ]);
  assert.deepEqual(rows('VSIM @v-2 $v COMBINE RRF 4 WINDOW 1 CONSTANT 1'), [
    '__key item:1 __score 0.5',
    '__key item:3 __score 0.5',
  ]);
  const { map } = hybrid('VSIM @v-2 $v LIMIT 0 1', client(3)) as { map: [string, Plain][] };
  assert.deepEqual(
    map.map(([name]) => name),
    ['total_results', 'results', 'warnings', 'execution_time'],
  );
  assert.equal(map[0][1], 3);
});

test('a linear combination weighs the text score and the similarity, under their aliases', () => {
  const { rows } = shop();
  assert.deepEqual(
    rows(
      'SCORER DOCSCORE YIELD_SCORE_AS t VSIM @v-2 $v KNN 4 K 2 EF_RUNTIME 9 YIELD_SCORE_AS s ' +
        'COMBINE LINEAR 6 ALPHA 0.1 BETA 2 YIELD_SCORE_AS c',
    ),
    ['__key item:3 c 1.1 t 1 s 0.5', '__key item:2 c 0.4 s 0.2', '__key item:1 c 0.1 t 1'],
  );
});

test('the first FILTER restricts the vector query, and a later one the fused rows', () => {
  const { rows } = shop();
  const keys = (rest: string) =>
    rows(`VSIM @v-2 $v ${rest} LOAD 1 @__key`).join().replace(/\D/g, '');
  assert.equal(keys('KNN 2 K 1 FILTER «@price:[0 25]»'), '123');
  assert.equal(keys('KNN 2 K 1 FILTER 3 «@price:[0 15]» POLICY ADHOC'), '13');
  assert.equal(keys('RANGE 4 RADIUS 4.5 EPSILON 0.1 FILTER «@price:[0 25]»'), '123');
  assert.equal(keys('RANGE 2 RADIUS 1.5'), '31');
  assert.deepEqual(
    rows('VSIM @v-2 $v LOAD 1 @price SORTBY 2 @price DESC FILTER @price<30 LIMIT 0 1'),
    ['price 20'],
  );
  assert.deepEqual(rows('VSIM @v-2 $v GROUPBY 0 REDUCE SUM 1 @price AS sum'), ['sum 60']);
});

test('keys that the user may not read do not affect ranks', () => {
  const { login, rows } = shop();
  assert.deepEqual(rows('VSIM @v-2 $v KNN 2 K 1', login('ann', 'item:2').ask), [
    '__key item:2 __score 0.016393442623',
  ]);
});

test('WITHCURSOR returns a cursor for each query', () => {
  const { ask, hybrid } = shop();
  const [, , name, id] = hybrid('VSIM @v-2 $v KNN 2 K 1 WITHCURSOR') as Plain[];
  assert.equal(name, 'VSIM');
  assert.deepEqual(ask(`FT.CURSOR READ idx ${id}`), [
    [1, ['__key', 'item:3', '__score', '0.5']],
    0,
  ]);
});

slowTest('invalid clauses are refused, and any sequence of them gets a reply', () => {
  const { hybrid } = shop();
  const errors = {
    'VSIM @name $v': /Expected a VECTOR field/,
    'VSIM @v-2 $w': /Parameter not found `w`/,
    'VSIM @v-2 short': /blob size/,
    'VSIM @v-2 $v KNN 2 K 0': /Invalid K value/,
    'VSIM @v-2 $v KNN 2 RADIUS 1': /Unknown argument `RADIUS` in KNN/,
    'VSIM @v-2 $v COMBINE LINEAR 2 ALPHA 1': /Missing value for BETA/,
    'YIELD_SCORE_AS s VSIM @v-2 $v YIELD_SCORE_AS s': /specified more than once/,
  };
  for (const [rest, error] of Object.entries(errors)) assert.match(errorOf(hybrid(rest)), error);
  const random = new Prng(1);
  const pieces = (
    'KNN 2 K 2|KNN 1 K|RANGE 2 RADIUS 1e300|FILTER *|FILTER )|FILTER 1|YIELD_SCORE_AS x|POLICY ADHOC|' +
    'COMBINE RRF 0|COMBINE LINEAR 2 WINDOW 1e15|LOAD *|LOAD 1 @__score|NOSORT|LIMIT 0 0|SORTBY 1 x|GROUPBY 0|0'
  ).split('|');
  for (let run = 0; run < 1500; run++) {
    const rest = Array.from({ length: random.below(5) }, () => pieces[random.below(pieces.length)]);
    const reply = hybrid(`VSIM @v-2 $v ${rest.join(' ')}`);
    assert.notEqual(reply, undefined);
    assert.doesNotMatch(errorOf(reply), /internal|unexpected/i, rest.join(' '));
  }
});

test('FT.PROFILE appends the profiles of both queries to the result', () => {
  const { ask, client, hybrid } = shop();
  const command = 'FT.PROFILE idx HYBRID LIMITED QUERY SEARCH shoes VSIM @v-2 $v PARAMS 2 v';
  const reply = ask(command, vector(0)) as Plain[];
  assert.deepEqual(reply.slice(0, 6), (hybrid('VSIM @v-2 $v') as Plain[]).slice(0, 6));
  assert.match(
    String(reply[8]),
    /^Shards,SEARCH,.*Index,Time,[^,]+,Counter,2,.*VSIM,.*Type,VECTOR,.*Hybrid Merger,Time,0,Counter,3/,
  );
  const { map } = client(3)(command, vector(0)) as { map: [string, Plain][] };
  assert.deepEqual([map.length, map[4][0]], [5, 'Profile']);
  assert.equal(
    errorOf(ask(command, vector(0), 'WITHCURSOR')),
    'FT.PROFILE does not support cursor',
  );
});

test('the number of queries may precede SEARCH, and COMBINE may follow other options', () => {
  const { ask } = shop();
  const rowsOf = (request: string) => {
    const reply = ask(`FT.HYBRID idx ${request} PARAMS 2 v`, vector(0));
    return errorOf(reply) || (reply as Plain[])[3];
  };
  const queries = 'SEARCH shoes VSIM @v-2 $v';
  const combine = 'COMBINE RRF 2 CONSTANT 1';
  const expected = rowsOf(`${queries} ${combine} LIMIT 0 2`);
  assert.equal((expected as Plain[]).length, 2);
  assert.deepEqual(rowsOf(`2 ${queries} ${combine} LIMIT 0 2`), expected);
  assert.deepEqual(rowsOf(`${queries} LIMIT 0 2 TIMEOUT 100 ${combine}`), expected);
  assert.match(String(rowsOf(`3 ${queries}`)), /supports only two subqueries/);
  assert.match(String(rowsOf(`${queries} ${combine} ${combine}`)), /Duplicate COMBINE/);
});

test('a tag selects documents but adds nothing to their text scores', () => {
  const { ask } = shop();
  ask('FT.ALTER idx SCHEMA ADD color TAG');
  ask('HSET item:1 color red');
  const scoreFor = (query: string) => {
    const rest = 'YIELD_SCORE_AS s VSIM @v-2 $v LOAD 1 @__key FILTER @__key=="item:1" PARAMS 2 v';
    const reply = ask(`FT.HYBRID idx SEARCH «${query}» ${rest}`, vector(0)) as string[][][];
    return reply[3][0][reply[3][0].indexOf('s') + 1];
  };
  assert.ok(Number(scoreFor('shoes')) > 0);
  assert.equal(scoreFor('shoes @color:{red}'), scoreFor('shoes'));
  for (const query of ['@color:{red}', '@color:{re*|blue}', '@color:{red}=>{$weight: 5}']) {
    assert.equal(scoreFor(query), '0', query);
  }
});
