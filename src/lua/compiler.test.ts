import assert from 'node:assert/strict';
import { test } from 'node:test';
import { translate } from './compiler.ts';
import { newLua } from './testing.ts';

const { globals, heap } = newLua({});
globals.isReadOnly = true;
const script = { globals, inputs: ['x'] };

/** Every word that the compiler's code templates contain, except numbered names such as `l5`. */
const words = new Set(
  (
    'const var new return function try catch throw finally let if else while for break void typeof ' +
    'instanceof true false yield this number T S V K H e a b c f s p run suspends isNative env ' +
    'steps budget slots caller setString push valueAt keyAt getNumber use strict pass ' +
    'O R F B Q W Z one all yes floor pow isList close table list arg count tick deep seek next ' +
    'G D J line site begins sees enter leave follows ' +
    'inext callable field index setField setIndex arithmetic concat concatInner length equal less lessEqual ' +
    '__add __sub __mul __div __mod __pow __unm'
  ).split(' '),
);
const numbered = /^[cghklt]\d+$/;

/** Returns the parts of the code that are not template words, numbered names or punctuation. */
function unexpectedTokens(code: string): string[] {
  const found = code.match(/[\w$]+/g) ?? [];
  const others = code.replace(/[\w$]+/g, '').match(/[^(){}[\]\s.,;:?=!<>&|+\-*/%']/g) ?? [];
  const isKnown = (word: string): boolean =>
    words.has(word) || numbered.test(word) || /^\d{1,5}$/.test(word);
  return [...found.filter((word) => !isKnown(word)), ...others];
}

const names = [
  'constructor',
  '__proto__',
  'prototype',
  'eval',
  'globalThis',
  'process',
  'require',
  'arguments',
  'await',
  'class',
  'T1',
  'l1',
  'Function',
];

const programs: readonly string[] = [
  ...names.map((name) => `local ${name} = ${name}; function ${name}.x(a) return ${name}:y(a) end`),
  ...names.map((name) => `return {${name} = 1, ['${name}'] = "${name}"}, ${name} .. '${name}'`),
  String.raw`return "'\"\\);process.exit();//", '\'+eval("1")+\'', [[${'`'}\${'$'}{x}${'`'}]]`,
  'return 123456789, 0xdeadbeef, 3.14159, -7.5e300, 1/3',
  'for constructor = 1234567, 7654321, 98765 do print(constructor) end',
  'for k, v, w in pairs(x) do while k do repeat if v then break end until not w end end',
  'local a, b, c = f(), ...; a.x, b[c], c = 1, 2, a; x = #a + -b * c ^ 2 % 3 / 4 - 5',
  'return a < b, a <= b, a > b, a >= b, a == b, a ~= b, a and b or c, not a, (...)',
  'local function f(...) return arg, getfenv(1), setfenv(f, {}) end return f(f(...))',
  'local t, a = type, x local function f() return t(a) end return f(function() end)',
];

test('generated code contains no text from the script', () => {
  for (const program of programs) {
    for (const [canPause, traces] of [
      [false, false],
      [true, false],
      [true, true],
    ]) {
      for (const form of [{}, { script }]) {
        const { code } = translate(program, '=test', { canPause, traces, heap, ...form });
        assert.deepEqual(unexpectedTokens(code), [], `${program}\n${code}`);
      }
    }
  }
});

test('the token check detects injected text', () => {
  assert.deepEqual(unexpectedTokens('return process.exit(1234567)'), [
    'process',
    'exit',
    '1234567',
  ]);
  assert.deepEqual(unexpectedTokens('l1=`x`'), ['x', '`', '`']);
});
