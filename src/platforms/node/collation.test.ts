import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { collation } from './collation.ts';

function sorted(locale: string, ...words: string[]): string[] | undefined {
  const found = collation(locale);
  if (found === undefined) return undefined;
  return words.sort(found === 'bytes' ? undefined : found);
}

function setLocale(t: TestContext, names: Readonly<Record<string, string>>): void {
  const before = { ...process.env };
  t.after(() => {
    process.env = before;
  });
  process.env = { ...before, LC_ALL: '', LC_COLLATE: '', LANG: '', ...names };
}

test('a locale sorts words by its collation rules', () => {
  const words = ['Zoo', 'öl', 'apfel', 'Apfel', 'oben'];
  assert.deepEqual(sorted('de_DE.UTF-8', ...words), ['apfel', 'Apfel', 'oben', 'öl', 'Zoo']);
  assert.deepEqual(sorted('sv_SE@x', 'öl', 'zoo'), ['zoo', 'öl']);
  for (const name of ['C', 'POSIX', 'C.UTF-8']) {
    assert.deepEqual(sorted(name, 'a', 'B'), ['B', 'a'], name);
  }
  for (const name of ['xx_XX', 'no such', '.', '42'])
    assert.equal(collation(name), undefined, name);
});

test("the environment's locale is not looked up before the first comparison", (t) => {
  setLocale(t, { LANG: 'en_US.UTF-8' });
  const { mock } = t.mock.method(Intl.Collator, 'supportedLocalesOf');
  const found = collation('');
  assert.equal(mock.callCount(), 0);
  assert.ok(typeof found === 'function');
  assert.deepEqual(['B', 'a', 'c'].sort(found), ['a', 'B', 'c']);
  assert.equal(mock.callCount(), 1);
});

test('without a name the locale comes from the environment', (t) => {
  setLocale(t, { LANG: 'C', LC_COLLATE: 'en_US.UTF-8' });
  assert.deepEqual(sorted('', 'a', 'B'), ['a', 'B']);
  process.env.LC_ALL = 'nonsense';
  assert.deepEqual(sorted('', 'b', 'C', 'a'), ['b', 'C', 'a'], 'all words tie');
  process.env.LC_ALL = 'C.UTF-8';
  assert.equal(collation(''), 'bytes');
  setLocale(t, {});
  assert.equal(collation(''), 'bytes');
});
