import assert from 'node:assert/strict';
import { test } from 'node:test';
import { print } from './testing.ts';

/** Each expression must print what it prints in Redis 8.8, also on a stack that is nearly full. */
function check(prelude: string, expected: Readonly<Record<string, string>>): void {
  for (const [expression, printed] of Object.entries(expected)) {
    const program = `${prelude}
      local function deep(n) if n == 0 then print(${expression}) else deep(n - 1) end end
      deep(800)`;
    assert.equal(print(program, 'test.lua', {}).output, `${printed}\n`, expression);
  }
}

test('a pattern can have any number of items', () => {
  check('local many = function(s) return s:rep(20000) end', {
    "('hello'):find(many('x-'))": '1\t0',
    "many('a'):find(many('a?'))": '1\t20000',
    "('xxy'):match('^(x-)' .. many('z*') .. '(x)()y')": 'x\tx\t3',
    "('b'):find('^' .. many('a-') .. 'c')": 'nil',
  });
});

test('cjson and cmsgpack nest as deeply as in Redis', () => {
  const prelude = `cjson.decode_max_depth(1e6) cjson.encode_max_depth(1e6)
    local function arrays(n) return ('['):rep(n) .. 1 .. (']'):rep(n) end
    local function objects(n) return ('{"a":'):rep(n) .. 1 .. ('}'):rep(n) end
    local function same(text) return cjson.encode(cjson.decode(text)) == text end`;
  const tooMany = 'false\tFound too many nested data structures';
  check(prelude, {
    'same(arrays(7997)), same(objects(3999))': 'true\ttrue',
    'pcall(cjson.decode, arrays(7999))': `${tooMany} (7999) at character 7999`,
    'pcall(cjson.decode, objects(4000))': `${tooMany} (4000) at character 19996`,
    'pcall(cjson.encode, cjson.decode(arrays(7998)))':
      'false\tCannot serialise, excessive nesting (7998)',
    'pcall(cjson.encode, {a = cjson.decode(objects(3999))})':
      'false\tCannot serialise, excessive nesting (4000)',
    "cjson.encode(cmsgpack.unpack(('\\145'):rep(3999) .. '\\1')) == arrays(3999)": 'true',
    "pcall(cmsgpack.unpack, ('\\145'):rep(4000) .. '\\1')":
      'false\tstack overflow (in function mp_decode_to_lua_array)',
  });
});

test('a chain of operators, fields or calls can have any length', () => {
  const prelude = `local a = {} a.a = a setmetatable(a, {__call = function() return a end})
    local function chain(start, link, rest)
      return loadstring('local a, n = ... ' .. start .. link:rep(5000) .. rest)(a, 1)
    end`;
  check(prelude, {
    "chain('return n', ' + n', '')": '5001',
    "chain('return a', '.a', ' == a')": 'true',
    "chain('return a', '()', ' == a')": 'true',
    "chain('return a.b', ' or a.b', ' or n')": '1',
    "chain('if n == 0', ' or n == 0', ' or n == 1 then return 7 end')": '7',
  });
});
