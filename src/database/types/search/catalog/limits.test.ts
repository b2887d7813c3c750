/** Definitions and documents that would otherwise exhaust the heap are refused. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { slowTest } from '../../../../common/base/slow-test.conformance.ts';
import { errorOf, openSearch } from '../aggregate/testing.ts';
import { Synonyms } from '../text/synonyms.ts';

/** An index in which the word `x` belongs to 1,000 synonym groups. */
function withSynonyms() {
  const { ask } = openSearch();
  ask('FT.CREATE idx SCHEMA t TEXT');
  for (let i = 0; i < 1000; i++) ask(`FT.SYNUPDATE idx ${i} SKIPINITIALSCAN x`);
  return ask;
}

test('a query is refused before its synonyms are all expanded', () => {
  const ask = withSynonyms();
  const reply = ask('FT.SEARCH idx', 'x '.repeat(100_000), 'TIMEOUT', '0');
  assert.equal(errorOf(reply), 'SEARCH_LIMIT_OVER Query expands to more than 131072 terms');
});

slowTest('a document fails if its terms occur too often', () => {
  const ask = withSynonyms();
  ask('HSET small t x');
  ask('HSET large t', 'x '.repeat(10_000));
  assert.deepEqual(ask('FT.SEARCH idx * NOCONTENT'), [1, 'small']);
  assert.match(JSON.stringify(ask('FT.INFO idx FAILURES')), /large.*more than 10000000 terms/);
});

test('the text of definitions and aliases counts towards maxmemory', () => {
  const { ask, tested } = openSearch();
  const { auxiliary } = tested.engine.keyspace;
  const long = 'x'.repeat(100_000);
  for (const line of [
    `FT.CREATE ${long} SCHEMA t TAG`,
    `FT.CREATE a PREFIX 1 ${long} SCHEMA t TAG`,
    `FT.CREATE b STOPWORDS 1 ${long} SCHEMA t TAG`,
    `FT.CREATE c SCORE_FIELD ${long} SCHEMA t TAG`,
    `FT.ALTER c SCHEMA ADD ${long} AS long TAG`,
    `FT.ALIASADD alias${long} c`,
  ]) {
    const before = auxiliary.heapBytes;
    assert.equal(ask(line), 'OK');
    assert.ok(auxiliary.heapBytes - before >= long.length, line.replace(long, '...'));
  }
  ask('FLUSHALL');
  assert.equal(auxiliary.heapBytes, 0);
});

test('a word can be in as many synonym groups as a stored schema lists', () => {
  const synonyms = new Synonyms();
  const groups = Array.from({ length: 200_000 }, (_, i) => String(i));
  for (const group of [...groups, '0', '199999']) synonyms.add('word', group);
  assert.deepEqual(synonyms.groupsOf('word'), groups);
});

test('definitions are refused before they are too large to save', () => {
  const { ask } = openSearch();
  const group = 'g'.repeat(1_000_000);
  const words = (count: number) => Array.from({ length: count }, (_, i) => `word${i}`);
  const refusal =
    'SEARCH_LIMIT_OVER Index definitions, aliases and synonyms are limited to 64 MiB in total';
  ask('FT.CREATE idx SCHEMA t TEXT');
  assert.equal(errorOf(ask('FT.SYNUPDATE idx', group, ...words(600))), refusal);
  assert.deepEqual(ask('FT.SYNDUMP idx'), []);
  assert.equal(ask('FT.SYNUPDATE idx', group, ...words(66)), 'OK');
  assert.equal(ask('FT.ALIASADD', group, 'idx'), 'OK');
  assert.equal(errorOf(ask('FT.ALIASUPDATE', `${group}2`, 'idx')), refusal);
  assert.equal(errorOf(ask('FT.ALTER idx SCHEMA ADD', group, 'TAG')), refusal);
  assert.equal(errorOf(ask('FT.CREATE', `${group}2`, 'SCHEMA', 't', 'TAG')), refusal);
  assert.equal(ask('FT.DROPINDEX idx'), 'OK');
  assert.equal(ask('FT.CREATE', `${group}2`, 'SCHEMA', 't', 'TAG'), 'OK');
});

slowTest('all indexes together list a limited number of failed keys', () => {
  const { ask } = openSearch();
  const names = Array.from({ length: 10 }, (_, i) => `i${i}`);
  const listed = (): number =>
    JSON.stringify(names.map((name) => ask(`FT.INFO ${name} FAILURES`))).match(/bad\d/g)!.length;
  for (let round = 0; round < 2; round++) {
    for (const name of names) ask(`FT.CREATE ${name} SCHEMA n NUMERIC`);
    for (let i = 0; i < 1000; i++) ask(`HSET bad${i} n v`);
    ask('FT.SEARCH i0 *');
    assert.ok(Math.abs(listed() - 5000) <= 50, `${listed()}`);
    for (const name of names) ask(`FT.DROPINDEX ${name} DD`);
    for (let i = 0; i < 1000; i++) ask(`DEL bad${i}`);
  }
});
