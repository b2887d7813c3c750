import assert from 'node:assert/strict';
import { test } from 'node:test';
import { byteText } from '../../../../common/base/byte-text.ts';
import { Prng } from '../../../../common/base/prng.ts';
import { slowTest } from '../../../../common/base/slow-test.conformance.ts';
import { Hasher } from '../../../../storage/structures/hasher.ts';
import { parseDefinition } from '../schema/index-parser.ts';
import { Words } from '../schema/words.ts';
import type { SearchSettings } from '../settings.ts';
import { IndexAnalyzer } from '../text/analyzer.ts';
import { Synonyms } from '../text/synonyms.ts';
import { BytePool } from './byte-pool.ts';
import { Deadlines } from './deadlines.ts';
import { Dictionary, noPayload } from './dictionary.ts';
import { DocumentTable } from './document-table.ts';
import { DocumentTerms } from './document-terms.ts';
import { NumericIndex } from './numeric-index.ts';
import { endId, type IdCursor, type TermPattern } from './reader.ts';

const hasher = new Hasher(1, 2);
const statistics = { score: 1, length: 1, frequencyMax: 1 };
const ascending = (a: number, b: number): number => a - b;

/** Checks a cursor with random steps and skips. `visit` sees each live ID that it stops at. */
function checkCursor(
  {
    cursor,
    documents,
    expected,
    prng,
  }: { cursor: IdCursor | undefined; documents: DocumentTable; expected: number[]; prng: Prng },
  visit = (_id: number): void => {},
): void {
  const stride = [1, 3, 2000][prng.below(3)];
  for (let target = 1; target <= endId;) {
    let id = (target === (cursor?.id ?? 0) + 1 ? cursor?.next() : cursor?.skipTo(target)) ?? endId;
    while (id !== endId && documents.slotOf(id) < 0) id = cursor!.next();
    assert.equal(id, expected.find((one) => one >= target) ?? endId);
    if (id !== endId) visit(id);
    target = id + 1 + prng.below(stride);
  }
  assert.equal(cursor?.next() ?? endId, endId);
}

slowTest('postings agree with a scan of the documents while they are changed and reclaimed', () => {
  const prng = new Prng(1);
  const schema = Array.from({ length: 40 }, (_, i) => [`f${i}`, 'TEXT', 'NOSTEM']).flat();
  const definition = parseDefinition('i', new Words(['SCHEMA', ...schema]));
  const fields = definition.fields.filter((field) => field.type === 'TEXT');
  const used = [0, 6, 7, 39].map((number) => fields[number]);
  const analyzer = new IndexAnalyzer([], new Synonyms());
  const pool = new BytePool();
  const documents = new DocumentTable(pool, hasher);
  const dictionary = new Dictionary(pool, hasher, true);
  const model = new Map<string, string[][]>();
  const word = (): string => `w${prng.below(1 + prng.below(1 + prng.below(900)))}`;
  const idOf = (key: string): number => documents.idOf(documents.find(key));
  const check = (term: string): void => {
    const wanted = prng.chance(0.5) ? undefined : used.filter(() => prng.chance(0.5));
    const has = (words: string[], i: number) =>
      words.includes(term) && (wanted ?? used).includes(used[i]);
    const expected = [...model].filter(([, texts]) => texts.some(has)).map(([key]) => idOf(key));
    const cursor = dictionary.postings(term, wanted);
    checkCursor({ cursor, documents, expected: expected.sort(ascending), prng }, (id) => {
      const words = model.get(documents.key(documents.slotOf(id)))!.flat();
      const positions = words.flatMap((one, i) => (one === term ? [i + 1] : []));
      const count = cursor!.readPositions();
      assert.deepEqual([...cursor!.positions.subarray(0, count)], positions);
      assert.equal(cursor!.frequency, count);
    });
  };
  for (let step = 0; step < 12_000; step++) {
    const key = `key:${prng.below(1500)}`;
    if (prng.chance(0.2)) {
      if (model.delete(key)) documents.remove(documents.find(key));
    } else {
      const texts = used.map(() => Array.from({ length: prng.below(4) }, word));
      if (prng.chance(0.01)) texts[1].push(...Array<string>(300).fill('w1'), word());
      texts[prng.below(4)].push('w0');
      const terms = new DocumentTerms(analyzer, {} as SearchSettings, 'english');
      for (const [i, field] of used.entries()) terms.addField(field, [texts[i].join(' ')]);
      terms.writeTo(dictionary, documents.idOf(documents.put(key, statistics)), definition);
      model.set(key, texts);
    }
    if (step > 4000) dictionary.reclaim(documents);
    if (step % 300 === 0) for (const term of ['w0', 'w1', word()]) check(term);
  }
  checkCursor({
    cursor: documents.all(),
    documents,
    expected: [...model.keys()].map(idOf).sort(ascending),
    prng,
  });
  for (const key of model.keys()) documents.remove(documents.find(key));
  for (let sweeps = 0; sweeps < 2;) if (dictionary.reclaim(documents)) sweeps++;
  assert.deepEqual([dictionary.bytes, dictionary.postingCount, pool.usedBytes], [0, 0, 0]);
});

function editDistance(a: readonly string[], b: readonly string[]): number {
  let row = Array.from({ length: b.length + 1 }, (_, i) => i);
  for (const [i, letter] of a.entries()) {
    const next = [i + 1];
    for (const [j, other] of b.entries()) {
      next.push(Math.min(row[j] + Number(letter !== other), row[j + 1] + 1, next[j] + 1));
    }
    row = next;
  }
  return row[b.length];
}

/**
 * Returns true if `term` is within `distance` edits of `text`. As in Redis, a term also matches if
 * it is that close without its last character, and the whole term is that close to a prefix of
 * `text`.
 */
function isFuzzyMatch(term: readonly string[], text: readonly string[], distance: number): boolean {
  const isNear = (a: readonly string[], b: readonly string[]) => editDistance(a, b) <= distance;
  if (isNear(term, text)) return true;
  if (term.length === 0 || !isNear(term.slice(0, -1), text)) return false;
  return text.some((_, length) => isNear(term, text.slice(0, length)));
}

test('patterns expand to the terms that a naive matcher finds, in byte order', () => {
  const prng = new Prng(2);
  const textOf = (letters: readonly string[], lengthMax: number): string =>
    Array.from(
      { length: prng.below(lengthMax + 1) },
      () => letters[prng.below(letters.length)],
    ).join('');
  const letters = ['a', 'a', 'b', '\0', 'é', '東'];
  const terms = [...new Set(Array.from({ length: 1000 }, () => textOf(letters, 9)))];
  const dictionary = new Dictionary(new BytePool(), hasher);
  for (const term of terms) dictionary.add(byteText(term), 1, noPayload);
  for (let round = 0; round < 25; round++) {
    const text = textOf(letters, 8);
    const short = text.slice(0, 3);
    const wild = textOf([...letters, '*', '*', '?'], 6);
    const form = new RegExp(`^${wild.replaceAll('*', '.*').replaceAll('?', '.')}$`, 'su');
    const distance = 1 + prng.below(3);
    const cases: [TermPattern, (term: string) => boolean][] = [
      [{ kind: 'prefix', text }, (term) => term.startsWith(text)],
      [{ kind: 'suffix', text: short }, (term) => term.endsWith(short)],
      [{ kind: 'infix', text: short }, (term) => term.includes(short)],
      [{ kind: 'wildcard', text: wild }, (term) => form.test(term)],
      [{ kind: 'fuzzy', text, distance }, (term) => isFuzzyMatch([...term], [...text], distance)],
    ];
    for (const [pattern, matches] of cases) {
      const found = dictionary.expand({ ...pattern, text: byteText(pattern.text) }, 500);
      assert.deepEqual(found, terms.filter(matches).map(byteText).sort().slice(0, 500));
    }
  }
});

slowTest('narrow and wide numeric ranges agree with a scan of the documents', () => {
  const prng = new Prng(3);
  const pool = new BytePool();
  const documents = new DocumentTable(pool, hasher);
  const index = new NumericIndex(pool, documents, true);
  const model = new Map<number, number[]>();
  const value = (): number =>
    [-Infinity, Infinity, -0, 0][prng.below(100)] ?? prng.below(600) / 2 - 50;
  for (let step = 0; step < 30_000; step++) {
    // Later changes concentrate on few keys, which leaves sparse pages of IDs behind.
    const slot = documents.put(
      `k${prng.below(prng.chance(step / 15_000) ? 20 : 2000)}`,
      statistics,
    );
    const values = Array.from({ length: [0, 1, 1, 1, 3][prng.below(5)] }, value);
    index.set(slot, values);
    model.set(slot, values);
    assert.equal(index.first(slot), values[0]);
    if (step % 200 !== 0) continue;
    const min = value();
    const max = prng.chance(0.5) ? value() : min + prng.below(4);
    const [excludesMin, excludesMax] = [prng.chance(0.5), prng.chance(0.5)];
    const isIn = (one: number): boolean =>
      one >= min && one <= max && !(excludesMin && one === min) && !(excludesMax && one === max);
    const expected = [...model]
      .filter(([, all]) => all.some(isIn))
      .map(([one]) => documents.idOf(one));
    const cursor = index.range({ min, max, excludesMin, excludesMax });
    checkCursor({ cursor, documents, expected: expected.sort(ascending), prng });
  }
  for (const slot of model.keys()) {
    index.set(slot, []);
    documents.remove(slot);
  }
  assert.equal(pool.usedBytes, 0);
  assert.ok(documents.bytes <= 4096);
});

test('deadlines expire in order while they are changed and removed', () => {
  const prng = new Prng(4);
  const deadlines = new Deadlines();
  const times = Array<number>(200).fill(Infinity);
  for (let step = 0; step < 10_000; step++) {
    const slot = prng.chance(0.2) ? Math.max(0, deadlines.due(Infinity)) : prng.below(200);
    times[slot] = prng.chance(0.3) ? Infinity : prng.below(1000);
    deadlines.set(slot, times[slot]);
    const first = Math.min(...times);
    assert.equal(deadlines.due(first), -1);
    assert.equal(times[deadlines.due(first + 1)] ?? Infinity, first);
  }
});

test('blocks of every size keep their content', () => {
  const prng = new Prng(5);
  const pool = new BytePool();
  const blocks: [address: number, text: string][] = [];
  for (let step = 0; step < 1500; step++) {
    const text = String.fromCharCode(step & 255).repeat(prng.below(2 ** prng.below(20)));
    const at = prng.below(40);
    const [address, old] = blocks[at] ?? [0, ''];
    assert.ok(pool.text(address, old.length) === old);
    pool.free(address, old.length);
    blocks[at] = [pool.putText(text), text];
  }
});
