import assert from 'node:assert/strict';
import { test } from 'node:test';
import { formatGeneral } from '../../../../common/base/digits/decimal.ts';
import { fc } from '../../../../common/base/fast-check.conformance.ts';
import { ReplyError } from '../../../engine/reply-error.ts';
import { Expression } from './expression.ts';
import { functions, resultBytesMax } from './functions.ts';
import { expressionBytesMax, expressionDepthMax } from './parser.ts';
import { numberText, type Value } from './value.ts';

const fields: Record<string, Value> = {
  n: 7.5,
  s: 'red, green ,blue',
  'odd name': 'x',
  long: 'a'.repeat(resultBytesMax / 2),
};

/** Returns the value, or the text of the error. */
function run(text: string): Value {
  try {
    return new Expression(text).evaluate((name) => fields[name]);
  } catch (error) {
    if (error instanceof ReplyError) return `-${error.text}`;
    throw error;
  }
}

function check(cases: Record<string, Value | RegExp>): void {
  for (const [text, expected] of Object.entries(cases)) {
    if (expected instanceof RegExp) assert.match(String(run(text)), expected, text.slice(0, 80));
    else assert.deepEqual(run(text), expected, text.slice(0, 80));
  }
}

test('operators have the precedence and conversions of Redis', () => {
  check({
    '1 + 2 * 3 ^ 2 ^ 0': 7,
    '9 - 3 - 1': 5,
    '!0 + 1': 0,
    '1 || 0 && 0': 1,
    '0 && @missing': 0,
    '"4" * @n': 30,
    '"10" < "9"': 1,
    '"10" < 9': 0,
    '@s == 1': 0,
    '1 ^ +inf': 1,
    'NULL < -inf': 1,
    '@odd\\ name': 'x',
    '@s > 1': /^-SEARCH_NUMERIC_VALUE_INVALID Error converting string 'red/,
    '@s + 1': '-SEARCH_NUMERIC_VALUE_INVALID Could not convert value to a number',
    '@missing + 1': /consider using EXISTS if applicable for missing$/,
  });
});

test('syntax errors name their likely cause', () => {
  check({
    '@n-1': "-SEARCH_EXPR Syntax error at offset 2 near '-1' (put a space after '-')",
    '@n = 1': /did you mean '=='/,
    '"open': /no closing quote/,
    '1 < 2 < 3': /^-SEARCH_EXPR Syntax error at offset 6/,
    'constructor(1)': "-SEARCH_EXPR Unknown function name 'constructor'",
    'split()': "-SEARCH_EXPR Function 'split' expects between 1 and 3 arguments, but got 0",
  });
});

test('string, geo and conditional functions compute their results', () => {
  check({
    'upper(substr(@s, -4, 2))': 'BL',
    'substr(@s, 1, -12)': 'ed,',
    'split(@s)': ['red', 'green', 'blue'],
    'format("%s%% of %s", @n, NULL)': '7.5% of (null)',
    'case(exists(@missing), @missing, to_number(" 3"))': 3,
    'geodistance("13.361389,38.115556", 15.087269, 37.502669)': 166274.26,
    'geodistance(13.361389, 38.115556, "15.087269 37.502669")': 166274.26,
    'matched_terms()': null,
  });
});

test('contains counts overlapping occurrences of needles of any length', async () => {
  const word = (maxLength: number) =>
    fc.array(fc.constantFrom('aaaaaaa', 'a', 'b'), { maxLength }).map((parts) => parts.join(''));
  const property = fc.property(word(40), word(6), (text, needle) => {
    const starts = Array.from({ length: text.length + 1 }, (_, at) => text.startsWith(needle, at));
    assert.equal(run(`contains("${text}", "${needle}")`), starts.filter(Boolean).length);
  });
  await fc.assert(property, { numRuns: 500 });
});

test('times are formatted and parsed as Date does it', async () => {
  const property = fc.property(fc.integer({ min: 0, max: 2 ** 32 }), (seconds) => {
    const date = new Date(seconds * 1000);
    assert.equal(run(`timefmt(${seconds})`), date.toISOString().replace('.000', ''));
    assert.equal(run(`timefmt(${seconds}, "%a, %d %b %Y %T %Z")`), date.toUTCString());
    for (const pattern of ['%c', '%Y %j %r', '%s', '%B %-d %C%y %T%z']) {
      assert.equal(run(`parsetime(timefmt(${seconds}, "${pattern}"), "${pattern}")`), seconds);
    }
  });
  await fc.assert(property, { numRuns: 200 });
  check({
    'timefmt(1609459200, "%G-W%V")': '2020-W53',
    'parsetime("1970-01-01 02:00 +02:00", "%F %R %z")': 0,
    'parsetime("2021-13-01", "%F")': null,
    'month(1709251199.9)': 1706745600,
    'year(-1)': null,
  });
});

test('fractions are printed with 12 significant digits', async () => {
  const fraction = fc.double({ min: 1e-30, max: 1e15, noNaN: true, noInteger: true });
  const property = fc.property(fraction, (value) => {
    assert.equal(numberText(-value), `-${formatGeneral(value, 12, false)}`);
  });
  await fc.assert(property, { numRuns: 500 });
  assert.equal(numberText(2 ** 62), '4611686018427387904');
});

test('size, nesting, string growth and work are limited, and long chains are not', () => {
  check({
    [`${'1 + '.repeat(15_000)}1`]: 15_001,
    [`${'('.repeat(expressionDepthMax - 1)}1${')'.repeat(expressionDepthMax - 1)}`]: 1,
    ['1'.repeat(expressionBytesMax + 1)]: /longer than/,
    ['('.repeat(60_000)]: /nested more than/,
    ['!'.repeat(60_000)]: /nested more than/,
    ['1^'.repeat(30_000)]: /nested more than/,
    'format("%s%s!", @long, @long)': /result of format is longer/,
    [`${'strlen(@long) + '.repeat(20)}1`]: /processes more than/,
  });
});

test('any sequence of tokens gives a value or a reply error', async () => {
  const operand = fc.constantFrom('@n', '@s', '@x', '-1', '1e300', '+inf', 'NULL', '"%s%"', "''");
  const { tree } = fc.letrec<{ tree: string }>((tie) => ({
    tree: fc.oneof(
      { maxDepth: 3 },
      operand,
      fc
        .tuple(fc.constantFrom(...functions.keys()), fc.array(tie('tree'), { maxLength: 3 }))
        .map(([name, operands]) => `${name}(${operands.join()})`),
      fc
        .tuple(tie('tree'), fc.constantFrom(...'+^%<(\\"', '==', '&&'), tie('tree'))
        .map((parts) => parts.join(' ')),
    ),
  }));
  const property = fc.property(fc.oneof(tree, fc.string()), (text) => run(text) !== undefined);
  await fc.assert(property, { numRuns: 3000 });
});
