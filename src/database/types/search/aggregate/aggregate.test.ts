import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Prng } from '../../../../common/base/prng.ts';
import { slowTest } from '../../../../common/base/slow-test.conformance.ts';
import type { Plain } from '../../../engine/testing.ts';
import { errorOf, openSearch, type SearchTest } from './testing.ts';

function shop(): SearchTest & { rows(steps: string): string[] } {
  const search = openSearch();
  const { ask } = search;
  ask('FT.CREATE idx SCHEMA name TEXT SORTABLE kind TAG price NUMERIC colors TAG');
  ask('HSET item:1 name Lamp kind light price 30 colors red,blue');
  ask('HSET item:2 name Desk kind table price 120.50 colors red');
  ask('HSET item:3 name Torch kind light price 10 colors blue');
  ask('HSET other:4 name Stool colors green');
  const rows = (steps: string): string[] =>
    (ask(`FT.AGGREGATE idx * ${steps}`) as Plain[][]).slice(1).map((row) => row.join(' '));
  return { ...search, rows };
}

test('steps run in order, and a sortable field needs no LOAD', () => {
  const { ask, rows } = shop();
  assert.deepEqual(
    rows(
      'LOAD 1 @price FILTER exists(@price) APPLY «@price * 2» AS twice SORTBY 2 @name DESC MAX 2',
    ),
    ['price 10 twice 20 name torch', 'price 30 twice 60 name lamp'],
  );
  assert.deepEqual(rows('LOAD 4 @name AS title @__key SORTBY 2 @price DESC LIMIT 2 5'), [
    'title Torch __key item:3 price 10',
    'title Stool __key other:4',
  ]);
  assert.deepEqual(rows('LOAD * APPLY upper(@colors) AS colors LIMIT 3 1'), [
    'colors GREEN name Stool',
  ]);
  assert.deepEqual(ask('FT.AGGREGATE idx * LIMIT 0 0'), [4]);
  assert.deepEqual(ask('FT.AGGREGATE idx * APPLY @price AS p'), {
    error: 'SEARCH_PROP_NOT_FOUND Property not loaded nor in pipeline: `price`',
  });
});

test('every reducer computes its value, and a list is grouped by each element', () => {
  const { rows } = shop();
  const expected = {
    'COUNT 0': '4',
    'SUM 1 @price': '160.5',
    'AVG 1 @price': '53.5',
    'MIN 1 @price': '10',
    'MAX 1 @price': '120.5',
    'STDDEV 1 @price': '58.8791134444',
    'QUANTILE 2 @price 0.5': '30',
    'COUNT_DISTINCT 1 @kind': '2',
    'COUNT_DISTINCTISH 1 @colors': '4',
    'TOLIST 1 @kind': 'light,table',
    'RANDOM_SAMPLE 2 @price 9': '30,120.5,10',
    'FIRST_VALUE 4 @name BY @price DESC': 'desk',
  };
  for (const [reducer, value] of Object.entries(expected)) {
    assert.deepEqual(rows(`GROUPBY 0 REDUCE ${reducer} AS r`), [`r ${value}`], reducer);
  }
  assert.deepEqual(
    rows('LOAD 1 colors APPLY split(@colors) AS c GROUPBY 1 @c REDUCE COUNT 0 AS n'),
    ['c red n 2', 'c blue n 2', 'c green n 1'],
  );
});

test('RANDOM_SAMPLE can choose every row', () => {
  const { rows } = shop();
  const sample = () => rows('GROUPBY 0 REDUCE RANDOM_SAMPLE 2 @name 1 AS r')[0];
  assert.equal(new Set(Array.from({ length: 60 }, sample)).size, 4);
});

test('a JSON path uses its first match in expressions, and returns all matches in dialect 3', () => {
  const { ask, client } = openSearch();
  ask('FT.CREATE idx ON JSON SCHEMA $.sizes[*] AS size NUMERIC');
  ask('JSON.SET doc $ {"sizes":[3,4]}');
  const command = 'FT.AGGREGATE idx * LOAD 1 @size APPLY «@size + 1» AS next DIALECT';
  assert.deepEqual(ask(command, 2), [1, ['size', '3', 'next', '4']]);
  assert.deepEqual(ask(command, 3), [1, ['size', '[3,4]', 'next', '4']]);
  const expanded = JSON.stringify(client(3)(command, 3, 'FORMAT', 'EXPAND'));
  assert.match(expanded, /"extra_attributes",{"map":\[\["size",\[3,4\]\],\["next",4\]\]/);
});

test('keys that are expired or that the user may not read are not counted', () => {
  const { ask, login, tested } = shop();
  const count = 'FT.AGGREGATE idx * GROUPBY 0 REDUCE COUNT 0 AS n';
  assert.deepEqual(login('ann', 'item:*').ask(count), [1, ['n', '3']]);
  ask('PEXPIRE item:1 10');
  tested.nowMs += 11;
  assert.deepEqual(ask(count), [1, ['n', '3']]);
});

test('a timeout is an error, unless PARTIAL is given', () => {
  const { ask, client, tested } = openSearch();
  ask('FT.CREATE idx SCHEMA n NUMERIC');
  for (let i = 0; i < 300; i++) ask(`HSET doc:${i} n ${i} text`, 'x'.repeat(5000));
  let us = 0;
  Object.assign(tested.engine, { monotonicUs: () => (us += 1000) });
  const command = 'FT.AGGREGATE idx * LOAD 1 text GROUPBY 1 @text REDUCE COUNT 0 AS n TIMEOUT 3';
  assert.match(errorOf(ask(command)), /^SEARCH_TIMEOUT Timeout limit was reached/);
  const reply = JSON.stringify(client(3)(`${command} PARTIAL`));
  assert.match(reply, /"warning",\["Timeout limit was reached"\]/);
  assert.ok(Number(/"n","(\d+)"/.exec(reply)![1]) < 300);
});

test('steps, properties, groups and memory are limited', () => {
  const { ask } = shop();
  const error = (steps: string) => errorOf(ask(`FT.AGGREGATE idx * TIMEOUT 0 ${steps}`));
  assert.match(error('FILTER 1 '.repeat(300)), /at most 256 steps/);
  assert.match(
    error(`LOAD 5000 ${Array.from({ length: 5000 }, (_, i) => `f${i}`).join(' ')}`),
    /4096 prop/,
  );
  const list = `split("${Array.from({ length: 101 }, (_, i) => i)}")`;
  const lists = ['a', 'b', 'c'].map((name) => `APPLY ${list} AS ${name}`).join(' ');
  assert.match(error(`${lists} GROUPBY 3 @a @b @c`), /MAX_AGGREGATE_GROUPS \(1000000\)/);
  const doubling = `APPLY "x" AS s ${'APPLY format("%s%s",@s,@s) AS s '.repeat(24)}`;
  assert.match(error(doubling + 'APPLY @s AS s '.repeat(20)), /bytes of memory/);
});

slowTest('sorting, paging and grouping equal a naive computation', () => {
  const random = new Prng(1);
  const { ask } = openSearch();
  ask('FT.CREATE idx SCHEMA a NUMERIC b NUMERIC SORTABLE');
  const documents = Array.from({ length: 400 }, (_, id) => ({
    id,
    a: random.below(9),
    b: random.below(500),
  }));
  for (const { a, b, id } of documents) ask(`HSET ${id} a ${a} b ${b}`);
  for (let run = 0; run < 40; run++) {
    const [bound, offset, count] = [random.below(500), random.below(50), 1 + random.below(50)];
    const kept = documents.filter(({ b }) => b < bound);
    const start = `FT.AGGREGATE idx * FILTER @b<${bound}`;
    const sorted = kept.toSorted((x, y) => y.a - x.a || x.b - y.b || x.id - y.id);
    assert.deepEqual(ask(`${start} LOAD 1 __key SORTBY 3 @a DESC @b LIMIT ${offset} ${count}`), [
      kept.length,
      ...sorted
        .slice(offset, offset + count)
        .map(({ a, b, id }) => ['b', `${b}`, '__key', `${id}`, 'a', `${a}`]),
    ]);
    const sums = new Map<number, number>();
    for (const { a, b } of kept) sums.set(a, (sums.get(a) ?? 0) + b);
    assert.deepEqual(ask(`${start} GROUPBY 1 @a REDUCE SUM 1 @b AS s`), [
      sums.size,
      ...[...sums].map(([a, sum]) => ['a', `${a}`, 's', `${sum}`]),
    ]);
  }
});

slowTest('any sequence of steps gets one complete reply', () => {
  const random = new Prng(2);
  const { ask, client } = shop();
  const clients = [ask, client(3)];
  const pieces = (
    'LOAD *|LOAD 2 @price @colors|LOAD 3 @x AS name|LOAD 1 @__score|APPLY split(@colors) AS x|' +
    'APPLY matched_terms() AS price|APPLY 0/0 AS x|FILTER @price|GROUPBY 0|GROUPBY 2 @x @price|' +
    'GROUPBY 1 @name REDUCE TOLIST 1 @x AS x|GROUPBY 0 REDUCE QUANTILE 2 @price 1 AS price|' +
    'GROUPBY 0 REDUCE RANDOM_SAMPLE 2 x 0|SORTBY 3 @x DESC @price|SORTBY 1 @name MAX 1|LIMIT 1 2|' +
    'LIMIT 0 0|ADDSCORES|WITHSCORES|NOCONTENT|WITHCURSOR COUNT 9|REDUCE|AS|1|-1'
  ).split('|');
  let answered = 0;
  for (let run = 0; run < 1500; run++) {
    const steps = Array.from(
      { length: random.below(6) },
      () => pieces[random.below(pieces.length)],
    );
    const reply = clients[run % 2](`FT.AGGREGATE idx lamp|desk ${steps.join(' ')}`);
    assert.notEqual(reply, undefined);
    assert.doesNotMatch(errorOf(reply), /internal|unexpected/i, steps.join(' '));
    if (errorOf(reply) === '') answered++;
  }
  assert.ok(answered > 250);
});
