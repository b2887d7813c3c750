/** Compares the estimated cost of regular expressions with the programs that RE2 compiles. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Prng } from '../../../common/base/prng.ts';
import { slowTest } from '../../../common/base/slow-test.conformance.ts';
import { stepsBase } from './limits.ts';
import { compilePattern } from './pattern.ts';
import { compileSteps } from './pattern-cost.ts';

const tokens =
  String.raw`a . \d \( \x{41} [(] []{] [[:alpha:])] \Q()\E \Q\E (?i) ( ( (?: ) ) ) | * +? ?
  {9} {2,12} {0,} {7,}`.split(/\s+/);

slowTest('the estimate is at least 16 steps for each compiled instruction', () => {
  const prng = new Prng(1);
  let valid = 0;
  for (let i = 0; i < 5000; i++) {
    const source = Array.from({ length: 8 }, () => tokens[prng.below(tokens.length)]).join('');
    const pattern = compilePattern(source);
    if (pattern === undefined) continue;
    valid++;
    assert.ok(compileSteps(source) >= 16 * pattern.instructions, source);
  }
  assert.ok(valid > 200);
});

test('ordinary patterns take a small part of the limit', () => {
  for (const source of ['^[\\w.+-]{1,64}@[a-z\\d-]{1,255}$', '(?i)^\\pL[\\x{c0}-\\x{24f}]+']) {
    assert.ok(compileSteps(source) < stepsBase / 100, source);
  }
});

test('each expensive construct exceeds the limit if it is repeated often enough', () => {
  const sources = [
    'a{1000}'.repeat(200),
    `(?x)(${'a'.repeat(200)}) {1 000}`,
    `(?i)${'[B-\\x{1e942}]'.repeat(40)}`,
    `${'('.repeat(200)}a${'){999}'.repeat(200)}{1}`,
  ];
  for (const source of sources) assert.ok(compileSteps(source) > stepsBase, source);
});
