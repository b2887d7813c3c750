/** The work for each write and each tick does not depend on the number of indexes. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { openSearch, type SearchTest } from '../aggregate/testing.ts';
import { SearchIndex } from '../index/search-index.ts';
import { catalogOf } from './catalog.ts';
import { indexerOf } from './indexer.ts';

const indexes = 300;

function withIndexes(): SearchTest {
  const search = openSearch();
  for (let i = 0; i < indexes; i++) search.ask(`FT.CREATE i${i} PREFIX 1 p${i}: SCHEMA t TEXT`);
  while (indexerOf(search.tested.engine).work());
  return search;
}

test('the used memory is exact after each change, and only changed indexes are measured', (t) => {
  const { ask, tested } = withIndexes();
  const catalog = catalogOf(tested.keyspace);
  const { mock } = t.mock.getter(SearchIndex.prototype, 'spareBytes');
  for (const line of [
    'HSET p1:a t word',
    'FT.ALTER i1 SCHEMA ADD n NUMERIC',
    'FT.ALIASADD alias i2',
    'FT.ALIASUPDATE alias i3',
    'DEL p1:a',
    'FT.DROPINDEX i1',
  ]) {
    const before = catalog.heapBytes;
    ask(line);
    indexerOf(tested.engine).settle();
    mock.resetCalls();
    const { heapBytes, spareBytes } = catalog;
    assert.ok(mock.callCount() <= 2, line);
    if (!/UPDATE|DEL/.test(line)) assert.notEqual(heapBytes, before, line);
    for (const entry of catalog.entries) entry.resized();
    assert.deepEqual([catalog.heapBytes, catalog.spareBytes], [heapBytes, spareBytes], line);
  }
});

test('idle indexes are visited in turn, and an index with work at once', (t) => {
  const { ask, tested } = withIndexes();
  const indexer = indexerOf(tested.engine);
  const { mock } = t.mock.method(SearchIndex.prototype, 'compact');
  for (let i = 1; i <= 3; i++) {
    const entry = indexer.catalog.named(0, 'i0')!;
    indexer.refresh(entry);
    indexer.work();
    assert.equal(entry.scan, undefined);
    assert.ok(mock.callCount() <= 101 * i);
  }
  assert.equal(new Set(mock.calls.map((call) => call.this)).size, indexes);
  ask('FT.CREATE brief TEMPORARY 1 PREFIX 1 b: SCHEMA t TEXT');
  tested.nowMs += 2000;
  ask('EXISTS k');
  for (let i = 0; i < 4; i++) indexer.work();
  assert.equal(indexer.catalog.named(0, 'brief'), undefined);
});
