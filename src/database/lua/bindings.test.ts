import assert from 'node:assert/strict';
import { test } from 'node:test';
import { LuaError } from './error.ts';
import { LuaTable } from './table.ts';
import { newLua } from './testing.ts';
import { first, type LuaValue } from './value.ts';

/** Runs a script with each input, and returns its results or errors. */
function runs(text: string, inputs: readonly LuaValue[], isScript: boolean): LuaValue[] {
  const lua = newLua({});
  const { globals } = lua;
  for (let position = globals.seek(0); position >= 0; position = globals.seek(position + 1)) {
    const value = globals.valueAt(position);
    if (value instanceof LuaTable) value.isReadOnly = true;
  }
  globals.set('INPUT', lua.newTable(0, 0));
  const main = isScript
    ? lua.compileScript(text, '=test', { globals, inputs: ['INPUT'] })
    : lua.compile(text, '=test');
  return inputs.map((input) => {
    globals.set('INPUT', input);
    try {
      lua.call(main, []);
      return first(lua.machine.results);
    } catch (error) {
      assert.ok(error instanceof LuaError);
      return error.value;
    }
  });
}

function check(text: string, expected: readonly LuaValue[]): void {
  for (const isScript of [false, true]) {
    assert.deepEqual(runs(text, [1, 2, 3], isScript), expected, text);
  }
}

test('each run of a script has its own variables and inputs', () => {
  check('local n = 0 local function add() n = n + INPUT end add() add() return n', [2, 4, 6]);
  check('local a, b local function f() a = a or INPUT return a end return f()', [1, 2, 3]);
  check('local t = {} local f = function() t[#t + 1] = 1 end f() return #t', [1, 1, 1]);
  check(
    'local n local function f() return n end if INPUT == 1 then n = 7 error("x", 0) end return f()',
    ['x', undefined, undefined],
  );
});

test('functions that are created more than once have their own variables', () => {
  const sum = 'return t[1]() + 10 * t[2]()';
  check(`local t = {} for i = 1, 2 do t[i] = function() return i end end ${sum}`, [21, 21, 21]);
  check(
    `local t = {} repeat local n = #t + INPUT t[#t + 1] = function() return n end until t[2] ${sum}`,
    [21, 32, 43],
  );
  check(
    `local function f(n) return function() return n end end local t = {f(1), f(INPUT)} ${sum}`,
    [11, 21, 31],
  );
  check('local t = {} while table.insert(t, function() end) or #t < 2 do end return t[1] == t[2]', [
    false,
    false,
    false,
  ]);
});

test('a variable that is assigned is not a constant', () => {
  check('local f = math.max if INPUT == 2 then f = math.min end return f(1, 5)', [5, 1, 5]);
  check(
    'local function f() return 0 end local function g() return f() end if INPUT == 2 then function f() return 9 end end return g()',
    [0, 9, 0],
  );
  check('local math = {max = math.min} return math.max(INPUT, 2)', [1, 2, 2]);
});

test('errors name the variables that were replaced by constants', () => {
  const failures = {
    'local r = string.rep r()': "bad argument #1 to 'r' (string expected, got no value)",
    'local m = math m()': "attempt to call local 'm' (a table value)",
    'local m = math return (function() return m + 1 end)()':
      "attempt to perform arithmetic on upvalue 'm' (a table value)",
    'return math.max.x': "attempt to index field 'max' (a function value)",
    'return INPUT.x': "attempt to index global 'INPUT' (a number value)",
    'local m = math m.max = 1': 'Attempt to modify a readonly table',
  };
  for (const [text, error] of Object.entries(failures)) {
    check(text, new Array(3).fill(`test:1: ${error}`));
  }
});

test('a function environment set in one run does not leak into the next', () => {
  const cases = [
    'setfenv',
    '_G.setfenv',
    'getfenv().setfenv',
    'loadstring("return setfenv")()',
    'load(string.gmatch("return setfenv", ".+"))()',
  ];
  for (const variant of cases) {
    const change = `if INPUT == 2 then ${variant}(f, {INPUT = 9}) end`;
    check(`local function f() return INPUT end ${change} return f()`, [1, 9, 3]);
  }
});
