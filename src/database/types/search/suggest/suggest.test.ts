import assert from 'node:assert/strict';
import { test } from 'node:test';
import { byteText } from '../../../../common/base/byte-text.ts';
import { latin1Bytes } from '../../../../common/base/bytes.ts';
import { Prng } from '../../../../common/base/prng.ts';
import { slowTest } from '../../../../common/base/slow-test.conformance.ts';
import type { ModuleItem } from '../../../../storage/keyspace/auxiliary.ts';
import { rootOf } from '../../../../storage/values/value.ts';
import { errorOf, openSearch } from '../aggregate/testing.ts';
import { complete } from './completion.ts';
import { Dictionaries } from './dictionaries.ts';

test('completions are ranked by score and length, whatever their case', () => {
  const { ask, tested } = openSearch();
  assert.equal(ask('FT.SUGADD s Lamp 4 PAYLOAD light'), 1);
  assert.equal(ask('FT.SUGADD s lantern 6'), 2);
  assert.equal(ask('FT.SUGADD s Lamp 4 INCR'), 2);
  assert.equal(ask('FT.SUGADD s ladle 0.1'), 3);
  assert.deepEqual(ask('FT.SUGGET s L MAX 1 WITHSCORES WITHPAYLOADS'), ['Lamp', '4', 'light']);
  assert.deepEqual(ask('FT.SUGGET s la TRIM WITHPAYLOADS'), ['Lamp', 'light', 'lantern', null]);
  assert.deepEqual(ask('FT.SUGGET s lamt FUZZY'), ['Lamp', 'lantern']);
  assert.equal(ask('FT.SUGDEL s lamp'), 0);
  for (const text of ['Lamp', 'lantern', 'ladle']) assert.equal(ask('FT.SUGDEL s', text), 1);
  assert.equal(ask('EXISTS s'), 0);
  assert.equal(tested.feed().filter((line) => line.startsWith('FT.SUG')).length, 7);
});

test('invalid suggestions change nothing', () => {
  const { ask } = openSearch();
  assert.match(errorOf(ask('FT.SUGADD s', 'x'.repeat(4097), 1)), /longer than 4096/);
  assert.equal(ask('FT.SUGADD s', '', 1), 0);
  assert.equal(ask('EXISTS s'), 0);
  ask('FT.SUGADD s a inf');
  assert.equal(errorOf(ask('FT.SUGADD s a -inf INCR')), 'ERR invalid score');
  assert.equal(
    errorOf(ask('FT.SUGGET s', 'x'.repeat(101), 'FUZZY')),
    'SEARCH_SUGGEST_QUERY_TOO_LONG Invalid query length',
  );
});

test('a completion reads about as much of a large dictionary as of a small one', () => {
  const random = new Prng(1);
  for (const scoreOf of [() => 1, (i: number) => i, () => random.float(), () => -random.float()]) {
    const { ask, tested } = openSearch();
    const { arena, databases } = tested.keyspace;
    let added = 0;
    const readsWith = (entries: number): number => {
      for (; added < entries; added++) ask('FT.SUGADD s', `a${added}`, scoreOf(added));
      let reads = 0;
      const view = new Proxy(arena, {
        get: (_, name: 'i32') => ++reads && arena[name].bind(arena),
      });
      const root = rootOf(arena, databases[0].find(latin1Bytes('s'), 0, 1));
      complete(view, root, { prefix: 'a', isFuzzy: false, max: 5 });
      return reads;
    };
    const [small, large] = [readsWith(200), readsWith(2000)];
    assert.ok(large < 4 * small, `${small} and ${large} reads`);
  }
});

/** True if some prefix of the word is within `edits` edits of `prefix`. */
function completes(word: string, prefix: string, edits: number): boolean {
  if (edits < 0 || prefix === '') return edits >= 0;
  return (
    completes(word, prefix.slice(1), edits - 1) ||
    (word !== '' &&
      (completes(word.slice(1), prefix.slice(1), edits - Number(word[0] !== prefix[0])) ||
        completes(word.slice(1), prefix, edits - 1)))
  );
}

slowTest('exact and fuzzy completions equal a scan while suggestions change', () => {
  const random = new Prng(1);
  const { ask, tested } = openSearch();
  const word = (max: number) =>
    Array.from({ length: 1 + random.below(max) }, () => 'abBéÉ語'[random.below(6)]).join('');
  const model = new Set<string>();
  const usedBytes = tested.keyspace.arena.usedBytes;
  for (let step = 0; step < 1500; step++) {
    const text = word(5);
    if (random.chance(0.4))
      assert.equal(ask('FT.SUGDEL s', byteText(text)), Number(model.delete(text)));
    else
      assert.equal(ask('FT.SUGADD s', byteText(text), random.below(9) - 3), model.add(text).size);
    if (step % 20 !== 0) continue;
    const [prefix, edits] = [word(4), random.below(2)];
    const found = ask(
      `FT.SUGGET s ${byteText(prefix)} MAX 9999 ${edits ? 'FUZZY' : ''}`,
    ) as string[];
    const expected = [...model].filter((one) =>
      completes(one.toLowerCase(), prefix.toLowerCase(), edits),
    );
    assert.deepEqual(found.toSorted(), expected.map(byteText).sort(), prefix);
    assert.deepEqual(
      ask(`FT.SUGGET s ${byteText(prefix)} ${edits ? 'FUZZY' : ''}`),
      found.slice(0, 5),
    );
  }
  ask('DEL s');
  assert.ok(tested.keyspace.arena.usedBytes - usedBytes < 1024);
});

slowTest('a damaged payload is restored or refused, and leaks no memory', () => {
  const random = new Prng(2);
  const { ask, tested } = openSearch();
  for (let i = 0; i < 6; i++) ask(`FT.SUGADD s word${i} ${i} PAYLOAD p${i}`);
  const dump = latin1Bytes(ask('DUMP s') as string);
  const usedBytes = tested.keyspace.arena.usedBytes;
  const outcomes = new Set<string>();
  for (let run = 0; run < 1000; run++) {
    // A checksum of zero is not verified.
    const damaged = dump.slice().fill(0, -8);
    damaged[10 + random.below(dump.length - 20)] = random.below(random.chance(0.5) ? 8 : 256);
    const reply = ask('RESTORE copy 0', damaged);
    outcomes.add(errorOf(reply));
    if (reply === 'OK')
      assert.equal((ask('FT.SUGGET copy «» MAX 9') as string[]).length, ask('FT.SUGLEN copy'));
    ask('DEL copy');
    assert.equal(tested.keyspace.arena.usedBytes, usedBytes);
  }
  assert.deepEqual([...outcomes].sort(), ['', 'ERR Bad data format']);
});

test('dictionaries count towards memory, and survive saving and rewriting', () => {
  const { ask, tested } = openSearch();
  const { auxiliary } = tested.keyspace;
  assert.equal(ask('FT.DICTADD d beta Alpha beta'), 2);
  assert.equal(ask('FT.DICTDEL d beta absent'), 1);
  assert.ok(auxiliary.heapBytes > 0);
  assert.deepEqual(auxiliary.commands(), [['FT.DICTADD', 'd', 'Alpha']]);
  const [saved] = auxiliary.save();
  ask('FLUSHALL');
  assert.deepEqual([ask('FT.DICTDUMP d'), auxiliary.heapBytes], [[], 0]);
  assert.equal(auxiliary.load(saved), undefined);
  assert.deepEqual(ask('FT.DICTDUMP d'), ['Alpha']);
});

test('malformed dictionaries are refused whole', () => {
  const random = new Prng(3);
  const dictionaries = new Dictionaries();
  for (const term of ['a', 'b', 'c']) dictionaries.add(term < 'c' ? 'one' : 'two', term);
  const saved = dictionaries.save();
  for (let run = 0; run < 100; run++) {
    const at = random.below(saved.length);
    const other: ModuleItem[][] = [[], [2n ** 63n], [saved[at], saved[at]]];
    assert.match(dictionaries.load(saved.toSpliced(at, 1, ...other[run % 3]))!, /malformed/);
    assert.equal(dictionaries.heapBytes, 0);
  }
});
