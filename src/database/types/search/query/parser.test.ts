import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Prng } from '../../../../common/base/prng.ts';
import { slowTest } from '../../../../common/base/slow-test.conformance.ts';
import { ReplyError } from '../../../engine/reply-error.ts';
import { explainLines } from '../plan/explain.ts';
import { nestingMax, queryBytesMax, queryTokensMax } from './limits.ts';
import { parseQuery } from './parser.ts';
import type { ParseContext } from './token-stream.ts';
import { childrenOf, type QueryNode } from './tree.ts';

const types = {
  t: 'TEXT',
  u: 'TEXT',
  g: 'TAG',
  n: 'NUMERIC',
  p: 'GEO',
  s: 'GEOSHAPE',
  v: 'VECTOR',
} as const;
const fields = new Map(Object.entries(types));

function parse(query: string, dialect = 2): QueryNode {
  const context: ParseContext = {
    dialect,
    parameters: new Map([
      ['w', 'x|y'],
      ['k', '3'],
      ['big', 'x'.repeat(queryBytesMax)],
    ]),
    field: (name) => {
      const type = fields.get(name);
      return type && { type, indexesMissing: name === 'n' };
    },
    isStopWord: (word) => word === 'the',
  };
  return parseQuery(query, context);
}

/** The tree on one line, or the error. */
function outcome(query: string, dialect = 2): string {
  try {
    const lines = explainLines(parse(query, dialect), ['t', 'u']);
    return lines.map((line) => line.trim()).join(' ');
  } catch (error) {
    if (error instanceof ReplyError) return error.text;
    throw error;
  }
}

test('the dialects differ in the precedence of OR, NOT and field prefixes', () => {
  const cases = [
    ['a "b" | c', 'INTERSECT { a UNION { b c } }', 'UNION { INTERSECT { a EXACT { b } } c }'],
    ['-a b', 'NOT{ INTERSECT { a b } }', 'INTERSECT { NOT{ a } b }'],
    ['-a -b', 'INTERSECT { NOT{ a } NOT{ b } }', 'INTERSECT { NOT{ a } NOT{ b } }'],
    ['~a|b', 'OPTIONAL{ UNION { a b } }', 'UNION { OPTIONAL{ a } b }'],
    ['@t:a b', '@t:INTERSECT { @t:a @t:b }', 'INTERSECT { @t:a b }'],
    ['@g:{a} | b', 'TAG:@g { a b }', 'UNION { TAG:@g { a } b }'],
    ['@x:a', '@NULL:a', 'SEARCH_SYNTAX Unknown field at offset 0 near x'],
    ['@t:{a}', '<empty>', 'SEARCH_SYNTAX Expected a TAG field at offset 0 near t'],
  ];
  for (const [query, old, current] of cases) {
    assert.deepEqual([outcome(query, 1), outcome(query, 2)], [old, current], query);
  }
});

test('each kind of clause is parsed', () => {
  const cases = [
    ['a\\-b -7 -info', 'INTERSECT { a-b -7 NOT{ info } }'],
    ['"a the b" -the', 'EXACT { a b }'],
    ["(ab*) (*cd) (w'e?') (%%f%%)", 'INTERSECT { PREFIX{ab*} SUFFIX{*cd} WILDCARD{e?} FUZZY{f} }'],
    ['@g:{"a-b" | $w | c*}', 'TAG:@g { a-b x|y PREFIX{c*} }'],
    ['@n:[(-$k +inf]', 'NUMERIC {-3.000000 < @n <= inf}'],
    ['@n!=2', 'NOT{ NUMERIC {2.000000 <= @n <= 2.000000} }'],
    ['@p:[1 2 3 KM]', 'GEO p:{1.000000,2.000000 --> 3.000000 km}'],
    ['ismissing(@n) ismissing', 'INTERSECT { ISMISSING{n} ismissing }'],
    ['(a b)=>{$slop: $k} c', 'INTERSECT { INTERSECT { a b } => { $slop: 3; $inorder: false; } c }'],
  ];
  for (const [query, expected] of cases) assert.equal(outcome(query), expected);
});

test('the filter of a KNN clause needs no parentheses', () => {
  assert.deepEqual(parse('@g:{a} -b =>[KNN $k @v $w]'), parse('(@g:{a} -b)=>[KNN 3 @v $w]'));
});

test("a syntax error has Redis's text and the likely cause", () => {
  const cases = [
    ['@g:{ab-cd}', "offset 6 near ab (escape '-' in a tag as '\\-')"],
    ['@g:{a@b.c}', "offset 5 near b (escape '@' in a tag as '\\@')"],
    ['http://a', "offset 4 near http (to search for ':', escape it as '\\:')"],
    ['(a', "offset 1 near a (a '(' is not closed)"],
    ['"a', 'offset 0 near  (the phrase has no closing quotation mark)'],
  ];
  for (const [query, expected] of cases)
    assert.equal(outcome(query), `SEARCH_SYNTAX Syntax error at ${expected}`);
  assert.match(outcome('*=>[KNN 1 @v $w]', 1), /offset 1 near >\[ \(KNN requires DIALECT 2\)/);
  assert.match(outcome('@g:{$w}', 1), /parameters require DIALECT 2/);
});

test('a query beyond a limit is refused', () => {
  for (const dialect of [1, 2]) {
    for (const opening of ['(', '-', '~', '(a|', '-(a ']) {
      assert.match(outcome(`${opening.repeat(20_000)}a`, dialect), /nested more than 256/);
    }
  }
  assert.match(outcome('a'.repeat(queryBytesMax + 1)), /longer than 1048576 bytes/);
  assert.match(outcome('a '.repeat(queryTokensMax + 1)), /more than 131072 terms/);
  assert.match(outcome(`"${'a '.repeat(queryTokensMax + 1)}"`), /more than 131072 terms/);
  assert.match(outcome('$big '.repeat(17)), /with its parameters/);
});

slowTest('long lists and long words within the limits are parsed', () => {
  for (const item of ['a ', '1 ', 'ab* ', 'a|', '@n:[1 2] ']) {
    assert.equal(childrenOf(parse(`${item.repeat(10_000)}a`)).length, 10_001, item);
  }
  const nested = `${'('.repeat(nestingMax - 1)}a${')'.repeat(nestingMax - 1)}`;
  assert.equal(outcome(nested), 'a');
  assert.equal(outcome('\\-a'.repeat(300_000)).length, 600_000);
  assert.match(outcome(`@n:[$big 1]`), /^SEARCH_PARSE_ARGS Bad lower range: x{128}$/);
});

const pieces = [
  ...'( ) ( ) { } [ ] | | - ~ : ; % * " \' \\ , . = ! < > => =>[ =>{ @ $ + \0 \xff \n'.split(' '),
  ..."a b the 1 -2 .5 1e inf km KNN AS WITHIN VECTOR_RANGE ismissing( w' $w $k $weight: $slop:".split(
    ' ',
  ),
  ...'@t: @t|u: @g:{ @n:[ @p:[ @s:[ @v:[ @v @n @x'.split(' '),
];

const valid = [
  '(@t:(a|"b c") -@g:{x y|z*})=>[KNN $k @v $w EF_RUNTIME 5 AS d]',
  '@n:[(1 inf] | ~%a% @p:[1 2 3 m] (a b)=>{$slop: 1; $inorder: true}',
  "@v:[VECTOR_RANGE 1 $w]=>{$yield_distance_as: d} @s:[WITHIN $w] @n>=2 w'a?'",
];

slowTest('random and damaged queries give a tree or an error on one line', () => {
  const random = new Prng(1);
  const piece = () => pieces[random.below(pieces.length)] + (random.chance(0.4) ? ' ' : '');
  let trees = 0;
  for (let i = 0; i < 20_000; i++) {
    let query = Array.from({ length: 1 + random.below(8) }, piece).join('');
    if (i % 2 === 0) {
      const base = valid[random.below(valid.length)];
      const at = random.below(base.length);
      query = base.slice(0, at) + piece() + base.slice(at + random.below(4));
    }
    try {
      explainLines(parse(query, 1 + random.below(3)), ['t', 'u']);
      trees++;
    } catch (error) {
      assert.ok(error instanceof ReplyError, `${query}: ${error}`);
      assert.doesNotMatch(error.text, /[\r\n]|undefined/, query);
    }
  }
  assert.ok(trees > 1000 && trees < 19_000, `${trees} queries were valid`);
});

test('any text is one term or one tag when its punctuation is escaped', () => {
  const random = new Prng(2);
  for (let i = 0; i < 2000; i++) {
    const characters = Array.from({ length: 1 + random.below(6) }, () => 32 + random.below(95));
    const text = `x${String.fromCharCode(...characters)}`;
    const escaped = text.replace(/\W/g, '\\$&');
    const dialect = 1 + random.below(3);
    assert.equal(outcome(`${escaped}z`, dialect), `${text}z`);
    assert.equal(outcome(`@g:{${escaped}z}`, dialect), `TAG:@g { ${text}z }`);
  }
});
