import assert from 'node:assert/strict';
import { test } from 'node:test';
import { latin1, latin1Bytes } from '../../../../common/base/bytes.ts';
import { Prng } from '../../../../common/base/prng.ts';
import { slowTest } from '../../../../common/base/slow-test.conformance.ts';
import type { ModuleItem } from '../../../../storage/keyspace/auxiliary.ts';
import { Keyspace } from '../../../../storage/keyspace/keyspace.ts';
import { ReplyError } from '../../../engine/reply-error.ts';
import '../../registry.ts';
import { errorOf, openSearch } from '../aggregate/testing.ts';
import { catalogOf } from '../catalog/catalog.ts';
import { withFields } from '../schema/field-parser.ts';
import { parseDefinition } from '../schema/index-parser.ts';
import { Words } from '../schema/words.ts';
import { Synonyms } from '../text/synonyms.ts';
import { readIndexes } from './index-reader.ts';
import { type StoredIndex, writeIndexes } from './index-writer.ts';
import { OwnState } from './own-state.ts';
import { commandsFor } from './rewrite.ts';
import { schemaDump } from './testing.ts';

const vector = 'TYPE FLOAT16 DIM 3 DISTANCE_METRIC IP';
const samples = [
  'PREFIX 2 a: b: FILTER @n>1 LANGUAGE german LANGUAGE_FIELD l SCORE 0.5 SCORE_FIELD s ' +
    'PAYLOAD_FIELD p TEMPORARY 9 STOPWORDS 2 der die NOHL MAXTEXTFIELDS INDEXALL ENABLE SCHEMA ' +
    't AS title TEXT WEIGHT 2.5 NOSTEM PHONETIC dm:en WITHSUFFIXTRIE INDEXEMPTY SORTABLE UNF ' +
    'h TEXT SORTABLE NOINDEX u TEXT g TAG SEPARATOR ; CASESENSITIVE INDEXMISSING n NUMERIC ' +
    'weight NUMERIC SORTABLE o GEO s GEOSHAPE FLAT',
  'ON JSON NOOFFSETS NOFIELDS NOFREQS SKIPINITIALSCAN STOPWORDS 0 SCHEMA $.g[*] AS g TAG ' +
    `$.v[*] AS v VECTOR HNSW 10 ${vector} M 5 EF_RUNTIME 7 $.w AS w VECTOR FLAT 6 ${vector}`,
];

function indexOf(text: string, number = 0): StoredIndex {
  const synonyms = new Synonyms();
  if (number === 0) for (const group of ['g1', 'g2']) synonyms.add('Lamp', group);
  const definition = parseDefinition(`index${number}`, new Words(text.split(' ')));
  return { definition, synonyms, aliases: new Set([`alias${number}`]) };
}

/** Returns the index definition that results from running the index's AOF rewrite commands. */
function rewritten(index: StoredIndex): StoredIndex['definition'] {
  const [[, name, ...words], ...others] = commandsFor(index);
  return others
    .filter(([command]) => command === 'FT._ALTERIFNX')
    .reduce(
      (old, more) => withFields(old, new Words(more.slice(4))),
      parseDefinition(name, new Words(words)),
    );
}

const items = (...parts: (string | bigint | number)[]): ModuleItem[] =>
  parts.map((part) => (typeof part === 'string' ? latin1Bytes(`${part}\0`) : part));
const rule = items('HASH', 1n, '', 0n, 0n, 0n, 0n, 1, 0n, 0n, 0n, 0n);

const newKeyspace = (): Keyspace => new Keyspace({ databases: 4, random: new Prng(1) });

test('definitions survive the RDB format and the commands of an AOF rewrite', () => {
  const indexes = samples.map(indexOf);
  assert.deepEqual(readIndexes(writeIndexes(indexes), 24), indexes);
  for (const index of indexes) assert.deepEqual(rewritten(index), index.definition);
});

test('the layout of newer versions has EPSILON and no capacity', () => {
  const head = items(1n, 'index0', 0x8053n, 1n, 'v', 0n, 16n, 0n, 0n, 6n, 2n, 1n, 0n);
  const graph = items(3n, 3n, 1n, 0n, 5n, 200n, 10n, 0.25);
  const { definition } = indexOf(`SCHEMA v VECTOR HNSW 10 ${vector} M 5 EPSILON 0.25`);
  for (const [version, rerank] of [
    [25, []],
    [26, []],
    [27, [1n]],
    [28, [1n, 1n, 10_240n]],
    [29, [0n, 0n, 0n]],
  ] as const) {
    const read = readIndexes([...head, ...graph, ...rerank, ...rule], version);
    assert.deepEqual((read as StoredIndex[])[0].definition, definition);
  }
});

test('an SVS-VAMANA field loads as HNSW, unless its size contradicts its layout', () => {
  const read = (bytes: bigint, tuning: ModuleItem[], algorithm = 3n) => {
    const head = items(
      1n,
      'index0',
      0x8053n,
      2n,
      'v',
      0n,
      16n,
      0n,
      0n,
      bytes,
      2n,
      algorithm,
      1024n,
    );
    const numeric = items('n', 0n, 2n, 0n, 0n);
    return readIndexes([...head, 3n, 3n, 1n, 0n, ...tuning, ...numeric, ...rule], 26);
  };
  const { definition } = indexOf(`SCHEMA v VECTOR HNSW 6 ${vector} n NUMERIC`);
  for (const tuning of [[], [8n, 32n, 200n, 0n, 10n, 0.01]]) {
    assert.deepEqual((read(6n, tuning) as StoredIndex[])[0].definition, definition);
  }
  assert.equal(read(12n, []), "field 'v' has an unknown layout of SVS-VAMANA");
  assert.equal(read(6n, [], 4n), "field 'v' uses an unknown vector algorithm");
});

slowTest('damaged definitions are refused, or can be saved and rewritten', () => {
  const prng = new Prng(7);
  const whole = writeIndexes(samples.map(indexOf));
  const odd = [
    0n,
    1n,
    2n,
    16n,
    2n ** 31n,
    2n ** 63n,
    2n ** 64n - 1n,
    Number.NaN,
    Infinity,
    new Uint8Array(0),
  ];
  let accepted = 0;
  for (let round = 0; round < 1000; round++) {
    const items = [...whole];
    for (let i = prng.below(3); i >= 0; i--) {
      const source = prng.chance(0.5) ? odd : whole;
      items.splice(
        prng.below(items.length),
        prng.chance(0.9) ? 1 : 0,
        source[prng.below(source.length)],
      );
    }
    const read = readIndexes(items, prng.chance(0.8) ? 24 : prng.below(28));
    if (typeof read === 'string') continue;
    accepted++;
    assert.deepEqual(readIndexes(writeIndexes(read), 24), read);
    for (const index of read)
      assert.equal(rewritten(index).fields.length, index.definition.fields.length);
  }
  assert.ok(accepted > 30);
});

test('FT._RESTOREIFNX refuses a truncated schema and an unknown version', () => {
  const { ask, login } = openSearch();
  const schema = schemaDump(`idx ${samples[0]}`);
  const restore = 'FT._RESTOREIFNX SCHEMA 24';
  for (let length = 0; length < schema.length; length++) {
    assert.match(errorOf(ask(restore, schema.subarray(0, length))), /^ERR Invalid schema: item/);
  }
  assert.match(errorOf(ask('FT._RESTOREIFNX SCHEMA 30', schema)), /must be from 17 to 29$/);
  assert.equal(errorOf(ask('FT._RESTOREIFNX OTHER 24', schema)), 'Unknown subcommand');
  assert.match(errorOf(login('app', 'a:*').ask(restore, schema)), /^NOPERM A TEMPORARY index/);
  assert.deepEqual(ask('FT._LIST'), []);
  assert.equal(ask(restore, schema), 'OK');
});

test('damaged arguments of FT.CREATE give a reply error or a definition that can be stored', () => {
  const prng = new Prng(8);
  const vocabulary = [...samples.join(' ').split(' '), '', '-1', 'inf', '1e30', '\0', '$['];
  for (let round = 0; round < 600; round++) {
    const words = samples[round % 2].split(' ');
    words.splice(
      prng.below(words.length),
      prng.below(3),
      vocabulary[prng.below(vocabulary.length)],
    );
    let index: StoredIndex;
    try {
      index = indexOf(words.join(' '));
    } catch (error) {
      assert.ok(error instanceof ReplyError);
      continue;
    }
    assert.deepEqual(readIndexes(writeIndexes([index]), 24), [index]);
    assert.deepEqual(rewritten(index), index.definition);
  }
});

test("Starling's own records keep other databases and EPSILON, and tolerate damage", () => {
  const source = newKeyspace();
  const index = indexOf(`SCORE 0.25 SCHEMA \xe9" VECTOR HNSW 8 ${vector} EPSILON 0.5`);
  catalogOf(source)
    .add(3, index)
    .saved.set(0, [latin1Bytes('graph\n')]);
  const records = [...new OwnState(source).save(), ...new OwnState(source).bulk()];
  const target = newKeyspace();
  assert.equal(new OwnState(target).load(records), undefined);
  const [loaded, saved] = [target, source].map((keyspace) =>
    [...catalogOf(keyspace).entries].map((entry) => ({ ...entry, resized: undefined })),
  );
  assert.deepEqual(loaded, saved);
  const small = new Keyspace({ databases: 2, random: new Prng(1) });
  assert.match(new OwnState(small).load(records)!, /database 3/);

  const prng = new Prng(9);
  const state = new OwnState(target);
  const pieces = ['', '"', ',', '0', '9', 'null', '[]', '-', '\n', '1e999'];
  for (let round = 0; round < 600; round++) {
    const record = records[prng.below(records.length)];
    const text = latin1(record, 0, record.length);
    const at = prng.below(text.length);
    state.load([
      latin1Bytes(
        text.slice(0, at) + pieces[prng.below(pieces.length)] + text.slice(at + prng.below(3)),
      ),
    ]);
    assert.equal(state.load([...state.save(), ...state.bulk()]), undefined);
  }
});

test('an index loads in any language, and an unknown language becomes English', () => {
  const saved = writeIndexes([indexOf('LANGUAGE yiddish SCHEMA t TEXT', 1)]);
  const at = saved.lastIndexOf(28n);
  const loaded = [29n, 30n, 31n, 999n].map((number) => {
    const [{ definition }] = readIndexes(saved.with(at, number), 24) as StoredIndex[];
    return definition.language;
  });
  assert.deepEqual(loaded, ['tagalog', 'malay', 'english', 'english']);
});
