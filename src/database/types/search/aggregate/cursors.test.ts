import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Prng } from '../../../../common/base/prng.ts';
import type { Plain } from '../../../engine/testing.ts';
import { errorOf, openSearch, type SearchTest } from './testing.ts';

type Page = [rows: [number, ...string[][]], id: number];

const streamed = 'FT.AGGREGATE idx «@n:[0 +inf]» LOAD 1 @__key WITHCURSOR COUNT 2';
const sorted = `${streamed} SORTBY 1 @n MAX 1000`;

function numbers(count: number): SearchTest {
  const search = openSearch();
  search.ask('FT.CREATE idx SCHEMA n NUMERIC');
  for (let n = 0; n < count; n++) search.ask(`HSET doc:${n} n ${n}`);
  return search;
}

const idOf = (reply: Plain): number => (reply as Page)[1];
const keysOf = (reply: Plain): string[] =>
  ((reply as Page)[0].slice(1) as string[][]).map((row) => row[1]);

test('pages are consecutive, COUNT persists, and expired or deleted keys are left out', () => {
  for (const command of [streamed, sorted]) {
    const { ask, tested } = numbers(8);
    const first = ask(command);
    assert.deepEqual(keysOf(first), ['doc:0', 'doc:1']);
    ask('DEL doc:2');
    ask('PEXPIRE doc:4 5');
    tested.nowMs += 6;
    const read = `FT.CURSOR READ idx ${idOf(first)}`;
    assert.deepEqual(keysOf(ask(`${read} COUNT 3`)), ['doc:3', 'doc:5', 'doc:6']);
    const last = ask(read);
    assert.deepEqual([keysOf(last), idOf(last)], [['doc:7'], 0]);
    assert.match(errorOf(ask(read)), /^Cursor not found/);
  }
});

test('a document that matches throughout appears once, however often it changes', () => {
  const random = new Prng(1);
  const { ask } = numbers(200);
  const stable = new Set(Array.from({ length: 200 }, (_, n) => `doc:${n}`));
  const seen: string[] = [];
  for (let page = ask(streamed); ; page = ask(`FT.CURSOR READ idx ${idOf(page)}`)) {
    for (const key of keysOf(page)) assert.ok(Number(ask(`HGET ${key} n`) ?? -1) >= 0, key);
    seen.push(...keysOf(page));
    if (idOf(page) === 0) break;
    for (let i = 0; i < 5; i++) ask(`HSET doc:${random.below(200)} n ${random.below(9)}`);
    const key = `doc:${random.below(200)}`;
    stable.delete(key);
    ask(random.chance(0.5) ? `DEL ${key}` : `HSET ${key} n -1`);
  }
  assert.deepEqual(
    seen.filter((key) => stable.has(key)),
    [...stable],
  );
});

test('a cursor is usable only by its user, and only with the same permissions', () => {
  const { login } = numbers(20);
  const ann = login('ann', 'doc:1*');
  const bob = login('bob', '*');
  const id = idOf(ann.ask(sorted));
  assert.match(errorOf(bob.ask(`FT.CURSOR READ idx ${id}`)), /^Cursor not found/);
  assert.equal(errorOf(bob.ask(`FT.CURSOR DEL idx ${id}`)), 'Cursor does not exist');
  ann.user.set('>rotated');
  assert.deepEqual(keysOf(ann.ask(`FT.CURSOR READ idx ${id}`)), ['doc:11', 'doc:12']);
  ann.user.set('resetkeys');
  assert.match(errorOf(ann.ask(`FT.CURSOR READ idx ${id}`)), /permissions changed/);
});

test('a cursor fails after its index is dropped, and ends at an error in a page', () => {
  const { ask } = numbers(9);
  const failing = idOf(
    ask('FT.AGGREGATE idx * LOAD 1 n FILTER «@n < 1 || "x" + 1» WITHCURSOR COUNT 1'),
  );
  assert.equal(
    errorOf(ask(`FT.CURSOR READ idx ${failing}`)),
    'SEARCH_NUMERIC_VALUE_INVALID Could not convert value to a number',
  );
  assert.match(errorOf(ask(`FT.CURSOR READ idx ${failing}`)), /^Cursor not found/);
  const id = idOf(ask(streamed));
  ask('FT.DROPINDEX idx');
  ask('FT.CREATE idx SCHEMA n NUMERIC');
  assert.match(errorOf(ask(`FT.CURSOR READ idx ${id}`)), /^The index was dropped/);
  assert.equal(ask('FT.CURSOR GC idx 0'), 1);
  assert.match(errorOf(ask(`FT.CURSOR READ idx ${id}`)), /^The index was dropped/);
});

test('the number, idle time and memory of cursors are limited', () => {
  const { ask, tested } = numbers(9);
  const ids = Array.from({ length: 128 }, () => idOf(ask(`${streamed} MAXIDLE 100`)));
  assert.match(errorOf(ask(streamed)), /^SEARCH_LIMIT_OVER INDEX_CURSOR_LIMIT of 128/);
  tested.nowMs += 60;
  assert.equal(errorOf(ask(`FT.CURSOR READ idx ${ids[0]}`)), '');
  tested.nowMs += 60;
  assert.match(errorOf(ask(`FT.CURSOR READ idx ${ids[1]}`)), /^Cursor not found/);
  assert.equal(ask(`FT.CURSOR DEL idx ${ids[0]}`), 'OK');
  const doubling = 'APPLY format("%s%s",@s,@s) AS s '.repeat(23);
  const large = `${sorted} APPLY "x" AS s ${doubling} APPLY 1 AS s TIMEOUT 0`;
  assert.equal(errorOf(ask(large)), '');
  assert.match(errorOf(ask(large)), /^SEARCH_LIMIT_OVER Open cursors would need more than/);
});
