import assert from 'node:assert/strict';
import { test } from 'node:test';
import { slowTest } from '../../../common/base/slow-test.conformance.ts';
import { genericCommands } from '../../commands/generic/generic.ts';
import { stringCommands } from '../../commands/string/string.ts';
import { type Plain, type TestEngine, testEngine } from '../../engine/testing.ts';
import { arrayCommands } from './commands.ts';

const last = '18446744073709551614';

function open(): TestEngine & { readonly ask: (line: string) => Plain } {
  const tested = testEngine([arrayCommands, genericCommands, stringCommands]);
  return Object.assign(tested, { ask: (line: string) => tested.run(...line.split(' ')) });
}

test('values are stored at their indexes, and the gaps are empty', () => {
  const { ask } = open();
  assert.equal(ask('ARSET a 3 x y'), 2);
  assert.equal(ask('ARMSET a 4 z 0 first 5000 far'), 2);
  assert.deepEqual(ask('ARMGET a 0 1 3 4 5000'), ['first', null, 'x', 'z', 'far']);
  assert.deepEqual(ask('ARGETRANGE a 5 2'), [null, 'z', 'x', null]);
  assert.deepEqual(ask('ARSCAN a 5000 1 LIMIT 2'), [
    [5000, 'far'],
    [4, 'z'],
  ]);
  assert.deepEqual([ask('ARLEN a'), ask('ARCOUNT a')], [5001, 4]);
  assert.equal(ask('ARDEL a 1 3 4'), 2);
  assert.equal(ask('ARDELRANGE a 9000 0'), 2);
  assert.equal(ask('EXISTS a'), 0);
});

test('the last index is 2^64 - 2, and beyond it nothing is written', () => {
  const { ask, wire } = open();
  const bad = { error: 'ERR invalid array index' };
  assert.equal(ask(`ARSET a ${last} x`), 1);
  assert.equal(wire('ARLEN', 'a'), '$20\r\n18446744073709551615\r\n');
  assert.deepEqual(ask(`ARSET a ${last} x y`), { error: 'ERR array index overflow' });
  for (const index of ['18446744073709551615', '-1', 'x']) {
    assert.deepEqual(ask(`ARSET b ${index} x`), bad);
    assert.deepEqual(ask(`ARMSET b 1 x ${index} x`), bad);
    assert.deepEqual(ask(`ARDEL a ${last} ${index}`), bad);
  }
  assert.deepEqual(ask('ARGETRANGE a 0 1000000'), {
    error: 'ERR range exceeds maximum of 1000000 items',
  });
  assert.equal(ask('EXISTS b'), 0);
  assert.equal(ask('ARCOUNT a'), 1);
  assert.equal(ask('ARSEEK a 18446744073709551615'), 1);
  assert.equal(ask('ARNEXT a'), null);
  assert.deepEqual(ask('ARINSERT a x'), { error: 'ERR insert index overflow' });
});

test('insertions continue after the last one, or at the requested index', () => {
  const { ask } = open();
  assert.deepEqual([ask('ARNEXT a'), ask('ARSEEK a 5'), ask('ARINSERT a x y')], [0, 0, 1]);
  assert.deepEqual([ask('ARSEEK a 10'), ask('ARINSERT a z'), ask('ARNEXT a')], [1, 10, 11]);
  assert.deepEqual(ask('ARLASTITEMS a 2'), [null, 'z']);
  assert.deepEqual(ask('ARLASTITEMS a -3'), []);
  assert.deepEqual(ask('ARLASTITEMS a 99 REV'), ['z', null, null]);
});

test('a ring keeps its newest values when its size changes', () => {
  const { ask } = open();
  for (let i = 0; i < 7; i++) assert.equal(ask(`ARRING r 5 v${i}`), i % 5);
  assert.deepEqual(ask('ARLASTITEMS r 5'), ['v2', 'v3', 'v4', 'v5', 'v6']);
  assert.equal(ask('ARRING r 3 v7'), 0);
  assert.deepEqual(ask('ARLASTITEMS r 9'), ['v5', 'v6', 'v7']);
  assert.equal(ask('ARRING r 4 v8'), 3);
  assert.deepEqual(ask('ARGETRANGE r 0 3'), ['v5', 'v6', 'v7', 'v8']);
  assert.deepEqual(ask('ARRING r 0 x'), { error: 'ERR size must be positive' });
});

test('elements are found by their text', () => {
  const { ask } = open();
  ask('ARMSET a 0 boot:ok 1 warn:disk 2 ERROR:cpu 4 error:net');
  assert.deepEqual(ask('ARGREP a - + MATCH error'), [4]);
  assert.deepEqual(ask('ARGREP a + - MATCH error NOCASE'), [4, 2]);
  assert.deepEqual(ask('ARGREP a - + GLOB *:* RE ^[a-z]+:(disk|net)$ AND LIMIT 1 WITHVALUES'), [
    [1, 'warn:disk'],
  ]);
  assert.deepEqual(ask('ARGREP a - + RE ('), {
    error: "ERR invalid regular expression: Missing ')'",
  });
  assert.deepEqual(ask('ARGREP none - + EXACT nocase'), []);
});

test('numbers are summed, compared and combined bitwise', () => {
  const { ask } = open();
  ask('ARMSET a 0 0.1 1 0.2 2 text 3 12 4 -7.9 5 1e3');
  assert.equal(ask('AROP a 0 9 SUM'), '1004.4');
  assert.deepEqual([ask('AROP a 9 0 MIN'), ask('AROP a 0 9 MAX')], ['-7.9', '1000']);
  assert.deepEqual([ask('AROP a 3 4 AND'), ask('AROP a 3 4 XOR')], [8, -11]);
  assert.deepEqual([ask('AROP a 0 9 USED'), ask('AROP a 0 9 MATCH text')], [6, 1]);
  assert.deepEqual([ask('AROP a 2 2 SUM'), ask('AROP none 0 1 USED')], [null, 0]);
});

test('AROP reads a short element as a number only if it is one', () => {
  const { run } = open();
  for (let length = 1; length <= 9; length++) {
    const digits = '918273645'.slice(0, length);
    run('ARSET', 'a', 0, digits);
    assert.equal(run('AROP', 'a', 0, 0, 'SUM'), digits);
    for (let at = 0; at < length; at++) {
      const spoiled = [...'/:\0\xf9\xff'].map(
        (c) => digits.slice(0, at) + c + digits.slice(at + 1),
      );
      run('ARSET', 'a', 0, '', ...spoiled);
      assert.equal(run('AROP', 'a', 0, spoiled.length, 'MAX'), null);
      run('DEL', 'a');
    }
  }
});

test('AROP sums and compares decimals exactly', () => {
  const { ask } = open();
  const results = (values: string) => {
    ask('DEL a');
    ask(`ARSET a 0 ${values}`);
    return ['SUM', 'MIN', 'MAX'].map((operation) => ask(`AROP a 0 99 ${operation}`)).join(' ');
  };
  assert.equal(results('007 1.50 -2.5'), '6 -2.5 7');
  assert.equal(results('0.00001 0.00009'), '0.0001 1e-05 9e-05');
  assert.equal(results('0.5 -0.5 0.000'), '0 -0.5 0.5');
  assert.equal(results('1e1 9.5 0x20'), '51.5 9.5 32');
  const large = '2251799813685247';
  assert.equal(results(`${`${large} `.repeat(9)}0.25`), `20266198323167223 0.25 ${large}`);
});

test('AROP covers a range of dense and sparse slices in both directions', () => {
  const { ask, run } = open();
  run('ARSET', 'a', 3800, ...Array.from({ length: 600 }, (_, i) => (i === 400 ? 'text' : i)));
  ask('ARDEL a 3810 4100');
  ask('ARMSET a 9000 1000000 12000 2000000 20000 5');
  const sum = (599 * 600) / 2 - 400 - 10 - 300 - 1 + 3_000_000;
  for (const range of ['3802 19999', '19999 3802']) {
    assert.deepEqual([ask(`AROP a ${range} SUM`), ask(`AROP a ${range} USED`)], [`${sum}`, 598]);
  }
});

test('changes to an array publish events, and are propagated verbatim', () => {
  const tested = open();
  const { ask } = tested;
  for (const line of [
    'ARSET a 0 x',
    'ARRING a 4 y',
    'ARSEEK a 0',
    'ARDEL a 7',
    'ARDELRANGE a 0 9',
  ]) {
    ask(line);
  }
  assert.deepEqual(tested.events(), ['arset a', 'arring a', 'arseek a', 'ardelrange a', 'del a']);
  assert.deepEqual(tested.feed(), [
    ...['ARSET a 0 x', 'ARRING a 4 y', 'ARSEEK a 0', 'ARDELRANGE a 0 9'],
  ]);
  ask('SET s 1');
  assert.match(JSON.stringify(ask('ARGET s 0')), /WRONGTYPE/);
});

test('ARINFO reports slices', () => {
  const { ask } = open();
  ask('ARMSET a 0 x 1 y 100 z 9000 far');
  const facts = (ask('ARINFO a FULL') as readonly Plain[]).map(String);
  const fact = (name: string) => facts[facts.indexOf(name) + 1];
  assert.deepEqual(['count', 'len', 'slices', 'dense-slices', 'sparse-slices'].map(fact), [
    ...['4', '9001', '2', '1', '1'],
  ]);
  assert.deepEqual(ask('ARINFO none'), { error: 'ERR no such key' });
  assert.deepEqual([ask('TYPE a'), ask('OBJECT ENCODING a')], ['array', 'sliced-array']);
});

slowTest('consecutive values cross slices, replace sparse ones and wrap around a ring', () => {
  const { ask } = open();
  const values = Array.from({ length: 4300 }, (_, i) => (i % 3 === 0 ? `long-text-${i}` : `${i}`));
  ask('ARMSET a 7 kept 4010 old-long-text 6000 old 8000 old');
  assert.equal(ask(`ARSET a 4000 ${values.join(' ')}`), 4297);
  assert.deepEqual(ask('ARGETRANGE a 4000 8299'), values);
  assert.deepEqual([ask('ARCOUNT a'), ask('ARGET a 7')], [4301, 'kept']);
  assert.equal(ask(`ARRING r 4100 ${values.join(' ')}`), 199);
  assert.deepEqual(ask('ARLASTITEMS r 4100'), values.slice(200));
});
