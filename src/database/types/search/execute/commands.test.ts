import assert from 'node:assert/strict';
import { test } from 'node:test';
import { genericCommands } from '../../../commands/generic/generic.ts';
import { hashCommands } from '../../../commands/hash/hash.ts';
import { User } from '../../../engine/acl/user.ts';
import { type Part, type Plain, testEngine } from '../../../engine/testing.ts';
import { commandsOf } from '../../registry.ts';
import { searchType } from '../descriptor.ts';

const searchEngine = () => testEngine([commandsOf(searchType), hashCommands, genericCommands]);

const schema = 'title TEXT WEIGHT 2 body TEXT tag TAG n NUMERIC v VECTOR FLAT 6';
const vectorType = 'TYPE INT8 DIM 1 DISTANCE_METRIC L2';
const documents = [
  ['a:1', 'Harbor lights', 'The sailor painted the old harbor wall', 'red,a-b', 3],
  ['a:2', 'Sailing', 'A harbor for sails and a wall of paint', 'Green', -1.5],
  ['b:3', 'Secret garden', 'harbor harbor harbor', 'red', 10],
] as const;

function newServer() {
  const server = searchEngine();
  server.run('FT.CREATE', 'idx', 'SCHEMA', ...`${schema} ${vectorType}`.split(' '));
  for (const [i, [key, title, body, tag, n]] of documents.entries()) {
    server.run('HSET', key, 'title', title, 'body', body, 'tag', tag, 'n', n, 'v', 'adk'[i]);
  }
  const search = (query: string, ...options: Part[]) =>
    server.run('FT.SEARCH', 'idx', query, 'DIALECT', 2, ...options);
  const keys = (query: string, ...options: Part[]) =>
    (search(query, 'NOCONTENT', ...options) as Plain[]).slice(1);
  return { server, run: server.run, search, keys };
}

function errorOf(reply: Plain): string {
  return (reply as { error?: string }).error ?? `no error: ${JSON.stringify(reply)}`;
}

test('a term has the score that the BM25 formula gives', () => {
  const { run } = searchEngine();
  run('FT.CREATE', 'idx', 'SCHEMA', 't', 'TEXT');
  run('HSET', 'x', 't', 'oak elm oak');
  run('HSET', 'y', 't', 'elm');
  const [, , score] = run('FT.SEARCH', 'idx', 'oak', 'WITHSCORES', 'NOCONTENT') as string[];
  const expected = (Math.log(1 + 1.5 / 1.5) * 2 * 2.2) / (2 + 1.2 * (0.25 + (0.75 * 3) / 2));
  assert.ok(Math.abs(Number(score) - expected) < 1e-6, score);
});

test('stems are searched unless the word is quoted or the query is VERBATIM', () => {
  const { keys } = newServer();
  assert.deepEqual(keys('paints').sort(), ['a:1', 'a:2']);
  assert.deepEqual(keys('"painted"'), ['a:1']);
  assert.deepEqual(keys('paint', 'VERBATIM'), ['a:2']);
});

test('a phrase skips stop words, and SLOP counts the other words in between', () => {
  const { keys } = newServer();
  assert.deepEqual(keys('"painted the old"'), ['a:1']);
  assert.deepEqual(keys('"old painted"'), []);
  assert.deepEqual(keys('wall old', 'SLOP', 0), []);
  assert.deepEqual(keys('wall old', 'SLOP', 1), ['a:1']);
  assert.deepEqual(keys('wall old', 'SLOP', 1, 'INORDER'), []);
});

test('INKEYS, INFIELDS and FILTER restrict the matches, also of a KNN clause', () => {
  const { keys } = newServer();
  assert.deepEqual(keys('harbor', 'INFIELDS', 1, 'title'), ['a:1']);
  assert.deepEqual(keys('harbor', 'INKEYS', 2, 'a:2', 'none'), ['a:2']);
  assert.deepEqual(keys('harbor', 'FILTER', 'n', '(3', 'inf'), ['b:3']);
  const knn = ['*=>[KNN 1 @v $v]', 'PARAMS', 2, 'v', 'a'] as const;
  assert.deepEqual(keys(...knn), ['a:1']);
  assert.deepEqual(keys(...knn, 'INKEYS', 2, 'a:2', 'b:3'), ['a:2']);
  assert.deepEqual(keys(...knn, 'FILTER', 'n', 5, 20), ['b:3']);
});

test('documents without the sort field come last in both directions', () => {
  const { keys, run } = newServer();
  run('HSET', 'c:4', 'body', 'harbor');
  run('HSET', 'c:5', 'title', 'Zoo', 'n', '-inf');
  assert.deepEqual(keys('*', 'SORTBY', 'n'), ['c:5', 'a:2', 'a:1', 'b:3', 'c:4']);
  assert.deepEqual(keys('*', 'SORTBY', 'n', 'DESC'), ['b:3', 'a:1', 'a:2', 'c:5', 'c:4']);
  assert.deepEqual(keys('*', 'SORTBY', 'title', 'DESC', 'LIMIT', 3, 2), ['a:1', 'c:4']);
  assert.deepEqual(keys('*', 'SORTBY', 'title', 'LIMIT', 0, 1), ['a:1']);
});

test('RESP3 returns each row as a map', () => {
  const client = newServer().server.session(3);
  const options = 'WITHSORTKEYS SORTBY n RETURN 3 tag AS t'.split(' ');
  const row = '%4 +id $3 a:2 +sortkey $5 #-1.5 +extra_attributes %1 $1 t $5 Green +values *0';
  assert.equal(
    client.wire('FT.SEARCH', 'idx', '@tag:{green}', ...options).replaceAll('\r\n', ' '),
    `%5 +attributes *0 +format +STRING +results *1 ${row} +total_results :1 +warning *0 `,
  );
});

test('HIGHLIGHT marks stemmed matches, and SUMMARIZE returns fragments around them', () => {
  const { search } = newServer();
  const body = (...options: Part[]) =>
    (search('paints -sails', 'RETURN', 1, 'body', ...options) as Plain[][])[2][1];
  assert.equal(body('HIGHLIGHT', 'TAGS', '[', ']'), 'The sailor [painted] the old harbor wall');
  assert.equal(body('HIGHLIGHT', 'SUMMARIZE', 'LEN', 4), 'sailor <b>painted</b> the old... ');
});

test('a pattern with too many expansions is an error unless partial results are allowed', () => {
  const { keys, run, search, server } = newServer();
  run('FT.CONFIG', 'SET', 'MAXEXPANSIONS', 2);
  assert.match(
    errorOf(search('sai*')),
    /^SEARCH_LIMIT_OVER Max prefix expansions limit was reached \('sai'/,
  );
  assert.deepEqual(keys('sai*', 'PARTIAL').sort(), ['a:1', 'a:2']);
  for (const policy of ['return', 'return-strict']) {
    assert.equal(run('FT.CONFIG', 'SET', 'ON_TIMEOUT', policy), 'OK');
  }
  const reply = server.session(3).wire('FT.SEARCH', 'idx', 'sai*');
  assert.match(reply, /\+warning\r\n\*1\r\n\+Max prefix expansions limit was reached\r\n$/);
});

test('a timeout is an error unless partial results are allowed', () => {
  const { search, server } = newServer();
  // Each pattern reads the test's clock, and each read advances the clock by a microsecond.
  const slow = Array.from({ length: 2000 }, () => 'har*').join('|');
  assert.deepEqual(search(slow, 'LIMIT', 0, 0, 'TIMEOUT', 100), [3]);
  assert.match(errorOf(search(slow, 'TIMEOUT', 1)), /^SEARCH_TIMEOUT Timeout limit was reached/);
  const reply = server.session(3).wire('FT.SEARCH', 'idx', slow, 'TIMEOUT', 1, 'PARTIAL');
  assert.match(reply, /\+warning\r\n\*1\r\n\+Timeout limit was reached\r\n$/);
});

test('a result beyond the size limit is refused before it is built', () => {
  const { run, search } = newServer();
  run('HSET', 'a:1', 'body', 'oak '.repeat(1000));
  const tag = 'x'.repeat(1_000_000);
  assert.match(
    errorOf(search('oak', 'HIGHLIGHT', 'TAGS', tag, tag)),
    /^SEARCH_LIMIT_OVER Result is larger than/,
  );
});

test('a very long pattern is refused, but a long prefix is not', () => {
  const { keys, run, search } = newServer();
  const word = 'x'.repeat(600);
  run('HSET', 'a:1', 'body', `${word}y`);
  assert.deepEqual(keys(`${word}*`), ['a:1']);
  assert.equal(errorOf(search(`*${word}*`)), 'SEARCH_LIMIT_OVER Pattern is longer than 512 bytes');
});

test('a deeply nested query runs, with explanations and a profile', () => {
  const { wire } = newServer().server;
  const query = `${'(harbor|(harbor '.repeat(63)}wall${'))'.repeat(63)}`;
  const options = ['WITHSCORES', 'EXPLAINSCORE', 'SCORER', 'TFIDF', 'SLOP', 9, 'HIGHLIGHT'];
  const result = wire('FT.SEARCH', 'idx', query, 'DIALECT', 2, ...options);
  assert.match(result, /^\*10\r\n:3\r\n/);
  const profile = wire('FT.PROFILE', 'idx', 'SEARCH', 'QUERY', query, 'DIALECT', 2, ...options);
  assert.ok(profile.startsWith(`*2\r\n${result}`));
});

test("counts, neighbors and spelling suggestions respect the user's key patterns", () => {
  const { server } = newServer();
  const { run, session } = server.session();
  const search = (...parts: Part[]) => run('FT.SEARCH', 'idx', ...parts, 'DIALECT', 2);
  assert.deepEqual(run('FT.SPELLCHECK', 'idx', 'secret'), []);
  assert.deepEqual(run('FT.SPELLCHECK', 'idx', 'secrat', 'FULLSCOREINFO'), [
    3,
    ['TERM', 'secrat', [['1', 'secret']]],
  ]);
  const user = new User('u', server.engine.acl.users);
  for (const rule of ['on', '+@all', '~a:*', '%W~b:*']) user.set(rule);
  session.user = user;
  assert.deepEqual(search('harbor', 'LIMIT', 0, 0), [2]);
  assert.deepEqual(search('*=>[KNN 1 @v $v]', 'NOCONTENT', 'PARAMS', 2, 'v', 'k'), [1, 'a:2']);
  assert.deepEqual(search('@v:[VECTOR_RANGE 1 $v]', 'PARAMS', 2, 'v', 'k'), [0]);
  assert.deepEqual(run('FT.SPELLCHECK', 'idx', 'secrat secret', 'FULLSCOREINFO'), [
    2,
    ['TERM', 'secrat', []],
    ['TERM', 'secret', []],
  ]);
  const profile = run('FT.PROFILE', 'idx', 'SEARCH', 'QUERY', 'secret');
  assert.match(errorOf(profile), /^NOPERM/);
});

test('an expired key neither appears nor counts', () => {
  const { keys, run, search, server } = newServer();
  run('PEXPIRE', 'b:3', 10);
  server.nowMs += 11;
  assert.deepEqual(search('harbor', 'LIMIT', 0, 0), [2]);
  assert.deepEqual(keys('*=>[KNN 1 @v $v]', 'PARAMS', 2, 'v', 'k'), ['a:2']);
  assert.deepEqual(run('FT.SPELLCHECK', 'idx', 'secrat'), [['TERM', 'secrat', []]]);
});

test('FT.EXPLAIN shows the expanded query', () => {
  const { run } = newServer();
  assert.deepEqual(run('FT.EXPLAINCLI', 'idx', '@title:Sails -@n:[1 (2]', 'DIALECT', 2), [
    'INTERSECT {',
    '  @title:UNION {',
    '    @title:sails',
    '    @title:+sail(expanded)',
    '    @title:sail(expanded)',
    '  }',
    '  NOT{',
    '    NUMERIC {1.000000 <= @n < 2.000000}',
    '  }',
    '}',
    '',
  ]);
});
