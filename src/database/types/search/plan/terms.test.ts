/** Tests how the words, patterns and parameters of a query select terms. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { byteText } from '../../../../common/base/byte-text.ts';
import { errorOf, openSearch } from '../aggregate/testing.ts';

function indexed(definition: string, documents: Record<string, string>) {
  const { run } = openSearch().tested;
  // The line is split before it is encoded, because UTF-8 contains the bytes of « and ».
  const ask = (line: string) =>
    run(...[...line.matchAll(/«([^»]*)»|[^ ]+/g)].map(([all, inner]) => byteText(inner ?? all)));
  assert.equal(ask(`FT.CREATE idx ${definition}`), 'OK');
  for (const [key, fields] of Object.entries(documents)) ask(`HSET ${key} ${fields}`);
  const keys = (query: string, options = '') => {
    const reply = ask(`FT.SEARCH idx «${query}» NOCONTENT DIALECT 2 ${options}`);
    return errorOf(reply) || (reply as string[]).slice(1).sort().join();
  };
  return { ask, keys };
}

// The runtime's dictionary splits 数据库 (database) into 数据 (data) and 库 (store).
const chinese = {
  database: 'l chinese t «我们的 数据库 系统 很快»',
  apart: 'l chinese t «库 里 有 数据»',
  other: 'l chinese t «天气 很好»',
};

for (const language of ['LANGUAGE chinese', 'LANGUAGE_FIELD l']) {
  test(`a Chinese word that is indexed in parts matches in every form: ${language}`, () => {
    const { keys } = indexed(`${language} SCHEMA t TEXT u TEXT`, chinese);
    assert.equal(keys('数据库'), 'apart,database');
    assert.equal(keys('数据库', 'VERBATIM'), 'database');
    const queries = [
      '"数据库"',
      '"数据库 系统"',
      '"数据库系统"',
      '数据库*',
      '数据库系*',
      '*数据库',
      '*据库系*',
    ];
    for (const query of [...queries, "w'数据库*'", '@t:"数据库"', '"数据库，"']) {
      assert.equal(keys(query), 'database', query);
    }
    assert.equal(keys('我们的 数据库 系统', 'SLOP 0 INORDER'), 'database');
    assert.equal(keys('-"数据库"'), 'apart,other');
    for (const query of ['"系统 数据库"', '@u:数据库*', '@u:"数据库"'])
      assert.equal(keys(query), '');
  });
}

test('a Chinese word is highlighted as a whole, has synonyms and is not misspelled', () => {
  const { ask, keys } = indexed('LANGUAGE chinese SCHEMA t TEXT', chinese);
  const marked = byteText('我们的 <b>数据库</b> 系统 很快');
  assert.deepEqual(ask('FT.SEARCH idx "数据库" HIGHLIGHT RETURN 1 t'), [
    1,
    'database',
    ['t', marked],
  ]);
  assert.deepEqual(ask('FT.SPELLCHECK idx 数据库'), []);
  ask('FT.SYNUPDATE idx group 数据库 资料库 db');
  assert.equal(keys('资料库'), 'database');
  assert.equal(keys('db'), 'database');
});

test('a quoted string can be a prefix, suffix or infix', () => {
  const documents = { a: 'sku eu-west-1 t hello', b: 'sku «us-east 2» t world' };
  const { keys } = indexed('SCHEMA sku TAG t TEXT', documents);
  for (const query of ['@sku:{"eu-we"*}', "@sku:{'EU-'*}", '@sku:{*"t-1"}', '@sku:{*"-we"*}']) {
    assert.equal(keys(query), 'a', query);
  }
  assert.equal(keys('@sku:{"eu-"* | *"east 2"}'), 'a,b');
  assert.equal(keys('"hel"* | *"orl"*'), 'a,b');
  assert.equal(keys('@sku:{"-we"*}'), '');
});

test('escapes in a parameter are removed, as in the query itself', () => {
  const { keys } = indexed('SCHEMA t TEXT g TAG', { a: 't «new\\ york» g «a-b c»', b: 't york' });
  for (const [query, value] of [
    ['@t:$p', 'New\\ York'],
    ['$p*', 'new\\ y'],
    ['*$p', 'w\\ york'],
    ['%$p%', 'new\\ yorc'],
    ['@g:{$p}', 'a\\-b\\ c'],
    ['@g:{$p}', 'a-b c'],
    ['@g:{$p*}', 'a\\-'],
  ]) {
    assert.equal(keys(query, `PARAMS 2 p «${value}»`), 'a', `${query} ${value}`);
  }
});

test('Malay is stemmed, and Tagalog is accepted', () => {
  assert.equal(indexed('LANGUAGE malay SCHEMA t TEXT', { a: 't bukunya' }).keys('buku'), 'a');
  assert.equal(indexed('LANGUAGE tagalog SCHEMA t TEXT', { a: 't kumain' }).keys('kumain'), 'a');
});
