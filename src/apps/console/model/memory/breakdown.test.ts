import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Prng } from '../../../../common/base/prng.ts';
import { type Breakdown, breakdownOf, type Facet, type Filter } from './breakdown.ts';
import { keysCsv, totalsCsv } from './csv.ts';
import { Inventory } from './inventory.ts';
import { Ranking } from './ranking.ts';

type Row = readonly [name: string, bytes: number, type?: string, ttlMs?: number];

function add(inventory: Inventory, database: number, rows: readonly Row[]): Inventory {
  const keys = rows.map(([name, bytes, type = 'string', ttlMs = -1]) => ({
    name,
    bytes,
    type,
    ttlMs,
  }));
  inventory.add(keys, { database, node: undefined });
  return inventory;
}

function breakDown(inventory: Inventory, filter: Partial<Filter> = {}): Breakdown {
  const steps = breakdownOf(inventory, { separator: ':', ...filter });
  for (let step = steps.next(); ; step = steps.next()) if (step.done) return step.value;
}

test('keys are added up by prefix, type, TTL and database, under any filter', () => {
  const inventory = add(new Inventory(), 0, [
    ['user:1:name', 10],
    ['user:1:cart', 200, 'list', 59_999],
    ['user:2', 30, 'ReJSON-RL', 60_000],
    ['a/b', 5, 'string', 0],
    ['user:2', 30, 'ReJSON-RL', 60_000],
  ]);
  add(inventory, 3, [['user:2', 1000]]);
  const totals = (facet: Facet, filter?: Partial<Filter>): string[] =>
    breakDown(inventory, filter)
      .totals[facet].slice(0, 9)
      .map(({ bytes, id, keys }) => `${id} ${keys} ${bytes}`);
  assert.deepEqual(totals('prefix'), ['user: 4 1240', ' 1 5']);
  assert.deepEqual(totals('prefix', { prefix: 'user:' }), ['user: 2 1030', 'user:1: 2 210']);
  assert.deepEqual(totals('prefix', { separator: '/' }), [' 4 1240', 'a/ 1 5']);
  assert.deepEqual(totals('type'), ['string 3 1015', 'list 1 200', 'JSON 1 30']);
  assert.deepEqual(totals('ttl'), [
    'No TTL 2 1010',
    'Under 1 minute 2 205',
    '1 to 60 minutes 1 30',
  ]);
  assert.deepEqual(totals('database', { ttl: 'No TTL' }), ['3 1 1000', '0 1 10']);
  const direct = { prefix: 'user:', isDirect: true, database: '0' };
  assert.deepEqual(totals('type', direct), ['JSON 1 30']);
  assert.deepEqual(breakDown(inventory, { type: 'string' }).keys.slice(0, 9), [4, 0, 3]);
});

test('an inventory that cannot hold all keys says so', () => {
  const inventory = new Inventory({ keysMax: 2, nameBytesMax: 100 });
  add(inventory, 0, [
    ['a', 1],
    ['b', 2],
    ['a', 1],
  ]);
  assert.equal(inventory.isFull, false);
  add(inventory, 0, [['c', 4]]);
  assert.deepEqual([inventory.isFull, inventory.totalBytes], [true, 3]);
});

test('the pages of a ranking are those of a sorted list', () => {
  const random = new Prng(1);
  const sizes = Array.from({ length: 500 }, () => random.below(2 ** random.below(20)));
  const ranking = new Ranking<number>();
  for (const size of sizes) ranking.add(size, size);
  sizes.sort((a, b) => b - a);
  for (let at = 0; at < 520; at += 7)
    assert.deepEqual(ranking.slice(at, at + 7), sizes.slice(at, at + 7));
});

test('in a CSV file, no name is a formula, a number or more than one field', () => {
  const names = ['=1+1:x', '007', 'a,"b"\r\n', '\xff\\', 'caf\xc3\xa9'];
  const inventory = add(
    new Inventory(),
    0,
    names.map((name, i) => [name, 9 - i, 'hash', i - 1]),
  );
  const breakdown = breakDown(inventory);
  assert.deepEqual([...keysCsv(inventory, breakdown)].join('').split('\r\n'), [
    '\ufeffkey,database,type,bytes,ttl_ms',
    '"""=1+1:x""",0,hash,9,',
    '"""007""",0,hash,8,0',
    '"""a,\\""b\\""\\r\\n""",0,hash,7,1',
    '"""\\xff\\\\""",0,hash,6,2',
    '"""café""",0,hash,5,3',
    '',
  ]);
  assert.match([...totalsCsv(breakdown)].join(''), /\n"""=1\+1:""",prefix,1,9\r\nhash,type,5,35\r/);
});
