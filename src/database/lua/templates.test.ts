import assert from 'node:assert/strict';
import { test } from 'node:test';
import { LuaError } from './error.ts';
import type { Lua } from './lua.ts';
import { Templates } from './templates.ts';
import { newLua } from './testing.ts';
import { allResults, type LuaFunction } from './value.ts';

function setUp() {
  const lua = newLua({});
  const script = { globals: lua.globals, inputs: [] };
  return { lua, templates: new Templates('@t', lua.compilerOf(script)) };
}

function outcomeOf(lua: Lua, compile: () => LuaFunction): unknown {
  try {
    lua.call(compile(), []);
    return allResults(lua.machine.results);
  } catch (error) {
    assert.ok(error instanceof LuaError);
    return error.finalize().value;
  }
}

test('scripts that differ in literals or comments share code, and keep their own values', () => {
  const { lua, templates } = setUp();
  const mains = [1, 2, 3, 4].map((i) =>
    templates.compile(`local function f() return 'v${i}' end return f(), -${i} * 10, 7 -- ${i}`),
  );
  assert.equal(new Set(mains.slice(1).map(({ code }) => code)).size, 1);
  for (const i of [3, 1, 4, 2]) {
    assert.deepEqual(
      outcomeOf(lua, () => mains[i - 1]),
      [`v${i}`, -10 * i, 7],
    );
  }
});

const families: readonly (readonly string[])[] = [
  ['return 1, 1', 'return 2, 1', 'return 2, 3', 'return 1, 1', "return '2', 3"],
  ['a', 'b', 'c'].map((key) => `local t = {} return t['${key}'].x`),
  ['a', 'b', 'c'].map((key) => `local t = {} return t[('${key}')]()`),
  [1, 2, 3].map((n) => `local x return (-${n} + 1 and x).y`),
  ['1', '-1', '-2', '0.5'].map((step) => `local n = 0 for i = 1, 3, ${step} do n = i end return n`),
  ['[[a]]', '[[b]]', '[[\n\n]]', '"\\\n"'].map((text) => `local s = ${text} error(s)`),
  ['error("a")', '\nerror("b")', 'error("c")', '--[[\n]] error("d")'],
  ['return 1 +', 'return 2 +', 'return ) "', 'return 3x', 'return < number >', 'return 4'],
  [1, 2, 3].map((n) => `local old = x setfenv(1, {x = ${n}}) return old, x`),
  [1, 2, 3].map((n) => `return loadstring('return 9')(), ${n}`),
  [1, 2, 3].map((n) => `local function f() return ${n}${' + 1'.repeat(700)} end return f()`),
];

test('each script of a shape has the results and errors that it has alone', () => {
  for (const texts of families) {
    const { lua, templates } = setUp();
    for (const text of texts) {
      const expected = outcomeOf(lua, () => lua.compile(text, '@t'));
      assert.deepEqual(
        outcomeOf(lua, () => templates.compile(text)),
        expected,
        text,
      );
    }
  }
});

test('old shapes are forgotten', () => {
  const { templates } = setUp();
  const { code } = templates.compile('return first');
  assert.equal(templates.compile('return first').code, code);
  for (let i = 0; i < 100; i++) templates.compile(`return name${i}`);
  assert.notEqual(templates.compile('return first').code, code);
});
