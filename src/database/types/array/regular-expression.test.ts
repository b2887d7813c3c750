import assert from 'node:assert/strict';
import { test } from 'node:test';
import { latin1Bytes } from '../../../common/base/bytes.ts';
import { Prng } from '../../../common/base/prng.ts';
import { slowTest } from '../../../common/base/slow-test.conformance.ts';
import { TextFinder } from '../../../common/base/text-finder.ts';
import { Budget, RegularExpression, rememberedMax } from './regular-expression.ts';

function compiled(source: string, ignoresCase = false, budget = new Budget()): RegularExpression {
  return new RegularExpression(latin1Bytes(source), ignoresCase, budget);
}

/** Returns the words in which the regular expression `source` finds a match. */
function found(source: string, words: string, ignoresCase = false): string {
  const expression = compiled(source, ignoresCase);
  const isFound = (word: string) => expression.matches(latin1Bytes(word), 0, word.length);
  return words.split(' ').filter(isFound).join(' ');
}

test('expressions match what they match in Redis 8.8', () => {
  const words = 'foo Foo foobar bar-12 12 a.b x_ ]x aab';
  const cases: readonly (readonly [string, string])[] = [
    ['^foo', 'foo foobar'],
    ['(foo|12)$', 'foo bar-12 12'],
    ['o{2}b|a{2}', 'foobar aab'],
    ['^[^a-z]+$', '12'],
    ['[]_]', 'x_ ]x'],
    ['\\bbar\\b|^\\d\\d$', 'bar-12 12'],
    ['\\w\\W\\w', 'bar-12 a.b'],
    ['a\\.b|\\x78_', 'a.b x_'],
    ['\\x{61}\\x{61}|\\x{10061}', 'aab'],
    ['(?i)FOO$', 'foo Foo'],
    ['\\Qa.\\Eb', 'a.b'],
    ['[[:alpha:]]{4,}', 'foobar'],
    ['x*', words],
    ['^(a|b)*$', 'aab'],
  ];
  for (const [source, expected] of cases) assert.equal(found(source, words), expected, source);
  assert.equal(found('^FOO$', words, true), 'foo Foo');
});

test("an invalid expression gets Redis's error message", () => {
  const mistakes: readonly (readonly [string, string])[] = [
    ['(', "Missing ')'"],
    ['[a', "Missing ']'"],
    ['a{2,1}', 'Invalid contents of {}'],
    ['a{300}', 'Maximum repetition in {} larger than 255'],
    ['a**', 'Invalid use of repetition operators'],
    ['[b-a]', 'Invalid character range'],
    ['[[:x:]]', 'Unknown character class name'],
    ['\\', 'Trailing backslash'],
    ['\\1', 'Invalid back reference'],
    [`${'('.repeat(600)}`, 'Out of memory'],
    [`${'('.repeat(5)}a${'{255})'.repeat(5)}`, 'Out of memory'],
    [`${'('.repeat(5)}${'{255})'.repeat(5)}`, 'Out of memory'],
  ];
  for (const [source, what] of mistakes) {
    assert.throws(() => compiled(source), { message: `invalid regular expression: ${what}` });
  }
  assert.throws(() => compiled('(a)\\1'), /backreferences are not supported/);
});

slowTest('expressions with exponential backtracking are fast, or are aborted', () => {
  const text = latin1Bytes('a'.repeat(5000));
  assert.equal(compiled('^(a*)*(a|aa)+b$').matches(text, 0, text.length), false);
  const budget = new Budget(10_000_000);
  const hard = compiled(`(${'[ab]?'.repeat(200)}a[ab]{200}){2,9}c`, false, budget);
  const random = new Prng(1);
  const mixed = Uint8Array.from({ length: 100_000 }, () => 0x61 + random.below(2));
  assert.equal(hard.matches(mixed, 0, mixed.length), false);
  assert(budget.isExhausted);
  assert(budget.remembered <= rememberedMax);
});

test('many expressions share the budget of one', () => {
  const budget = new Budget(100);
  const [first, second] = ['a[ab]{9}c', 'b'].map((source) => compiled(source, false, budget));
  const text = latin1Bytes('abbaababbbaabab');
  assert.equal(second.matches(text, 0, text.length), true);
  assert.equal(first.matches(text, 0, text.length), false);
  assert(budget.isExhausted);
  assert.equal(second.matches(text, 0, text.length), false);
});

test('a substring is found at any position', () => {
  const find = (text: string, needle: string, ignoresCase = false) =>
    new TextFinder(latin1Bytes(needle), 0, needle.length, ignoresCase).isIn(
      latin1Bytes(text),
      0,
      text.length,
    );
  assert.deepEqual(
    ['', 'aab', 'abab', 'ababc', 'bc'].map((needle) => find('aababababc', needle)),
    [true, true, true, true, true],
  );
  assert.equal(find('aababab', 'abb'), false);
  assert.deepEqual([find('XaB', 'xAb'), find('XaB', 'xAb', true)], [false, true]);
});
