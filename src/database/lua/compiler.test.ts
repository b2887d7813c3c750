import assert from 'node:assert/strict';
import { test } from 'node:test';
import { FunctionCode } from './function-code.ts';
import { linkageNames } from './linkage.ts';
import { newLua } from './testing.ts';
import { LuaFunction } from './value.ts';

/** Every word that the compiler's code templates contain, except numbered names such as `r5`. */
const words = new Set([
  ...linkageNames,
  ...(
    'var return function try catch throw if else for break continue switch case void typeof null ' +
    'instanceof true false this number use strict A C G K P S T U V d e f o v run isReady env ' +
    'upvalues literals budget slots saved mustPause caller set setString push pop valueAt keyAt getNumber ' +
    'pass line site begins scope registers calls enter leave hasJumped hasLeft ' +
    'callable field index setField setIndex arithmetic concat concatInner length equal less lessEqual ' +
    '__add __sub __mul __div __mod __pow __unm'
  ).split(' '),
]);
const numbered = /^[bghkrx]\d+$/;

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
  'r1',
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

/** Returns the JavaScript of both entries of a function and of all its inner functions. */
function allCode(code: FunctionCode): string[] {
  assert.equal(typeof code.start, 'function');
  const { out, text } = code.translate('start');
  const inner = out.constants
    .map((value) => (value instanceof LuaFunction ? value.code : value))
    .filter((value) => value instanceof FunctionCode && value !== code) as FunctionCode[];
  return [text, code.translate('resume').text, ...inner.flatMap(allCode)];
}

function codeOf(program: string, form: 'chunk' | 'script' | 'traced'): string[] {
  const lua = newLua(form === 'traced' ? { listener: { lineBegins: () => false } } : {});
  const { globals } = lua;
  globals.isReadOnly = true;
  const script = form === 'script' ? { globals, inputs: ['x'] } : undefined;
  return allCode(lua.compileScript(program, '=test', script).code as FunctionCode);
}

test('generated code contains no text from the script', () => {
  for (const program of programs) {
    for (const form of ['chunk', 'script', 'traced'] as const) {
      for (const code of codeOf(program, form)) {
        assert.deepEqual(unexpectedTokens(code), [], `${program}\n${code}`);
      }
    }
  }
});

test('a function has the same code wherever it is, and whatever its names and constants are', () => {
  const one = codeOf('local function f(a) return a.y + 1 end return f', 'script');
  const other = codeOf('local b = {}\n\nlocal function g(c) return c.z + 2 end return g', 'script');
  assert.notEqual(one[0], other[0]);
  assert.deepEqual(one.slice(2), other.slice(2));
  assert.equal(one.length, 4);
});

test('the token check detects injected text', () => {
  assert.deepEqual(unexpectedTokens('return process.exit(1234567)'), [
    'process',
    'exit',
    '1234567',
  ]);
  assert.deepEqual(unexpectedTokens('r1=`x`'), ['x', '`', '`']);
});
