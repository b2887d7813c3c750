/**
 * Tests that the timeout and the memory limits cover the whole of a request. The test engine's
 * clock advances by 1 µs each time that it is read, so a timeout occurs only if the work is
 * reported.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { slowTest } from '../../../../common/base/slow-test.conformance.ts';
import { errorOf, openSearch } from '../aggregate/testing.ts';

const schema = 'SCHEMA t TEXT u TEXT n NUMERIC v VECTOR FLAT 6 TYPE INT8 DIM 1 DISTANCE_METRIC L2';
const timeout = /^SEARCH_TIMEOUT Timeout limit was reached/;

slowTest('the word positions of a query are limited, however the query uses them', () => {
  const { ask } = openSearch();
  ask(`FT.CREATE idx ${schema}`);
  ask('HSET doc v a t', 'x '.repeat(60_000));
  const words = 'x '.repeat(5000);
  const requests = [
    `FT.SEARCH idx «${words}» SLOP 1`,
    `FT.SEARCH idx «${words}» INORDER`,
    `FT.SEARCH idx «"${words}"»`,
    `FT.SEARCH idx «${words}» SCORER TFIDF`,
    `FT.SEARCH idx «x (${'x|'.repeat(5000)}x)» SLOP 1 VERBATIM`,
    `FT.AGGREGATE idx «(${words})=>{$slop: 1}»`,
    `FT.HYBRID idx SEARCH «"${words}"» VSIM @v a`,
    `FT.HYBRID idx SEARCH x VSIM @v a FILTER «"${words}"»`,
  ];
  for (const request of requests) {
    assert.match(errorOf(ask(request)), /bytes for word positions/, request.slice(-40));
  }
  assert.deepEqual(ask('FT.SEARCH idx «x x x» SLOP 1 INORDER NOCONTENT'), [1, 'doc']);
});

slowTest('work that yields no match counts towards the timeout', () => {
  const { ask } = openSearch();
  ask(`FT.CREATE idx ${schema}`);
  for (let i = 0; i < 4000; i++) ask(`HSET ${i} t word n ${i < 3850 ? 0 : 1}`);
  const search = (clause: string) =>
    errorOf(ask('FT.SEARCH idx', `(${clause})|`.repeat(2999) + clause, 'TIMEOUT', 1, 'DIALECT', 2));
  assert.match(search('@u:word'), timeout);
  assert.match(search('@n:[1 1]'), timeout);
});

test('highlighting a long field stops at the timeout', () => {
  const { ask } = openSearch();
  ask(`FT.CREATE idx ${schema}`);
  ask('HSET doc t', `y ${'x '.repeat(600_000)}`);
  assert.match(errorOf(ask('FT.SEARCH idx y HIGHLIGHT TIMEOUT 1')), timeout);
});

test('the timeout is checked before each JSON path', () => {
  const { ask } = openSearch();
  ask('FT.CREATE idx ON JSON SCHEMA $.t AS t TEXT');
  ask('JSON.SET doc $ {"t":"x"}');
  const paths = Array.from({ length: 1500 }, (_, i) => `$..a${i}`);
  assert.match(errorOf(ask('FT.SEARCH idx * TIMEOUT 1 RETURN 1500', ...paths)), timeout);
  assert.match(errorOf(ask('FT.AGGREGATE idx * TIMEOUT 1 LOAD 1500', ...paths)), timeout);
});

test('both queries of FT.HYBRID share one timeout', () => {
  const { ask } = openSearch();
  ask(`FT.CREATE idx ${schema}`);
  ask('HSET doc t word v a');
  // Each pattern reads the clock once. A filter's patterns are expanded only once.
  const patterns = 'wo* '.repeat(600);
  const hybrid = (text: string, filter: string) =>
    errorOf(ask(`FT.HYBRID idx SEARCH «${text}» VSIM @v a FILTER «${filter}» TIMEOUT 1`));
  assert.equal(hybrid(patterns, 'word'), '');
  assert.equal(hybrid('word', patterns), '');
  assert.match(hybrid(patterns, patterns), timeout);
});
