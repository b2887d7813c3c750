import assert from 'node:assert/strict';
import { test } from 'node:test';
import { getHeapStatistics } from 'node:v8';
import { LuaError } from './error.ts';
import { newLua, type Printed, print, runModes } from './testing.ts';

/** Lua programs, each with the output that PUC Lua 5.1 prints for it. */
const programs: readonly (readonly [program: string, output: string])[] = [
  [
    'print(1/3, 1e15, 2^53, 123456789012345, 1e100, 0.1, 3.0)',
    '0.33333333333333\t1e+15\t9.007199254741e+15\t1.2345678901234e+14\t1e+100\t0.1\t3',
  ],
  ['print(-7 % 3, 7 % -3, -2 ^ 2, "10" + 5, 10 .. 20, #"abc")', '2\t-2\t-4\t15\t1020\t3'],
  [
    'print(tonumber("0x10"), tonumber(" 12 "), tonumber("1e1"), tonumber("z", 36), tonumber("1 2"))',
    '16\t12\t10\t35\tnil',
  ],
  ['local t = {1, 2, nil, 4} print(#t, #{1, nil, 3}, #{nil, nil}, #{n = 1})', '4\t3\t0\t0'],
  [
    'for k, v in pairs({10, 20, x = 1, y = 2, z = 3, [1.5] = 4}) do s = (s or "") .. tostring(k) end print(s)',
    '12yx1.5z',
  ],
  ['local s = 0 for i = 10, 1, -3 do s = s * 10 + i end print(s)', '10741'],
  [
    'local function f(...) return select("#", ...), ... end print((f(nil, nil)), f(1, nil))',
    '2\t2\t1\tnil',
  ],
  ['local function f(...) return arg.n, arg[1] end print(f(7, 8, 9))', '3\t7'],
  [
    'print(string.format("%5.1f|%-5d|%05d|%x|%q|%s|%g", 3.14159, 42, -42, 255, "a\\nb", "s", 1e20))',
    '  3.1|42   |-0042|ff|"a\\\nb"|s|1e+20',
  ],
  ['print(string.format("%c%c%c%c", 65, 123456789012, 2^31, 322))', 'AB'],
  [
    'print(string.format("%d %d %.3f", 2^53, -2^63, 0.0005), string.format("%.0f %.0f", 0.5, 2.5))',
    '9007199254740992 -9223372036854775808 0.001\t0 2',
  ],
  ['print(("key = value"):match("^(%w+)%s*=%s*(%w+)$"))', 'key\tvalue'],
  [
    'print(("hello world"):gsub("o", "0", 1), ("abc"):gsub("%w", "%0%0"), ("x"):gsub("", "-"))',
    'hell0 world\taabbcc\t-x-\t2',
  ],
  ['print(("THE (quick) fox"):find("%((%a+)%)"), ("f(a(b)c)d"):match("%b()"))', '5\t(a(b)c)'],
  ['print(("THE (quick) fox"):find("%((%a+)%)"))', '5\t11\tquick'],
  [
    'local t = {5, 2, 8, 1} table.sort(t, function(a, b) return a > b end) print(table.concat(t, ","))',
    '8,5,2,1',
  ],
  [
    'local t = setmetatable({}, {__index = function(_, k) return k .. "!" end}) print(t.x, rawget(t, "x"))',
    'x!\tnil',
  ],
  [
    'print(pcall(error, {code = 1}) , pcall(error), select(2, pcall(error, "m", 0)))',
    'false\tfalse\tm',
  ],
  [
    'local ok, m = pcall(function() local t t.x = 1 end) print(m)',
    "test.lua:1: attempt to index local 't' (a nil value)",
  ],
  [
    'print(pcall(function() return undefined.field end))',
    "false\ttest.lua:1: attempt to index global 'undefined' (a nil value)",
  ],
  [
    // The error reports the line on which the value is looked up, which is the next token's line.
    'print(pcall(function() return print(\nundefined.field\n) end))',
    "false\ttest.lua:3: attempt to index global 'undefined' (a nil value)",
  ],
  [
    'x = "x" print(pcall(function() return ((1 + 2) and x) * 2 end))',
    "false\ttest.lua:1: attempt to perform arithmetic on global 'x' (a string value)",
  ],
  [
    'local function f(a, b) return (a and 1 or b) * 2, (a or b) * 2 end print(pcall(f, false, "x"))',
    "false\ttest.lua:1: attempt to perform arithmetic on local 'b' (a string value)",
  ],
  [
    'local t = setmetatable({}, {__newindex = print}) print(pcall(function()\nt[nil] = 1 end))',
    'false\ttest.lua:2: table index is nil',
  ],
  [
    'print(pcall(function() return ("x"):rep({}) end))',
    "false\ttest.lua:1: bad argument #1 to 'rep' (number expected, got table)",
  ],
  ['print(pcall(string.rep))', "false\tbad argument #1 to '?' (string expected, got no value)"],
  [
    'print(pcall(function() return 1 < "2" end))',
    'false\ttest.lua:1: attempt to compare number with string',
  ],
  [
    'print(pcall(function() return {} .. "x" end))',
    'false\ttest.lua:1: attempt to concatenate a table value',
  ],
  [
    'local function f() error("deep", 2) end\nprint(pcall(function()\n f()\nend))',
    'false\ttest.lua:3: deep',
  ],
  ['print(loadstring("x ="))', 'nil\t[string "x ="]:1: unexpected symbol near \'<eof>\''],
  [
    'print(loadstring("for i = 1 do end"))',
    "nil\t[string \"for i = 1 do end\"]:1: ',' expected near 'do'",
  ],
  [
    'print(loadstring("\\27Lua"))',
    'nil\t[string "\x1bLua"]:1: unexpected symbol near \'char(27)\'',
  ],
  [
    "print(pcall(function() local e = 'x' return 1 * ((10 and nil) or e) end))",
    "false\ttest.lua:1: attempt to perform arithmetic on local 'e' (a string value)",
  ],
  [
    "print(not nil, not 0, pcall(function() local e = 'x' return 1 * ((not nil) and e) end))",
    "true\tfalse\tfalse\ttest.lua:1: attempt to perform arithmetic on local 'e' (a string value)",
  ],
  [
    'local function g(n) error("up", n) end local function f(n) return g(n) end\n' +
      'for n = 2, 3 do print(pcall(function() f(n) end)) end',
    'false\tup\nfalse\ttest.lua:2: up',
  ],
  [
    'local a = 1 local function f() a = a + 1 return 10 end print(a + f(), a .. f(), a, f(), a)',
    '12\t210\t3\t10\t4',
  ],
  [
    `local function f(x) return x end local t = {${'f(1), 2, '.repeat(300)}f(3)}\n` +
      `print(#t, t[599], t[600], t[601], select('#', ${'f(1), '.repeat(100)}unpack(t)))`,
    '601\t1\t2\t3\t701',
  ],
  [
    'local m = {__lt = function(a, b) return a[1] < b[1] and 1 end, __eq = function(a) return a[1] end}\n' +
      'local a, b = setmetatable({1}, m), setmetatable({2}, m) print(a < b, a <= b, b <= a, a == b, a ~= b)',
    'true\ttrue\tfalse\ttrue\tfalse',
  ],
  ['print(loadstring("\\0"))', 'nil\t[string ""]:1: unexpected symbol'],
  ['print(unpack({1, 2, 3}, 2), (pcall(unpack, {}, 1, 8000)))', '2\tfalse'],
  [
    'print(pcall(function()\nfor k, v in {} do end end))',
    'false\ttest.lua:2: attempt to call a table value',
  ],
  [
    'print(pcall(function() for k in next, 5 do end end))',
    "false\ttest.lua:1: bad argument #1 to '(for generator)' (table expected, got number)",
  ],
  [
    'print(math.floor(-2.5), math.fmod(-7, 3), math.modf(3.7), math.huge, -math.huge)',
    '-3\t-1\t3\tinf\t-inf',
  ],
  ['print(math.ldexp(1, -1074) == 5e-324, math.ldexp(5e-324, 2090) == 2^1016)', 'true\ttrue'],
];

function inAllModes(program: string): readonly Printed[] {
  return runModes.map((mode) => print(program, 'test.lua', mode));
}

test('programs print what PUC Lua prints, with and without pauses', () => {
  for (const [program, expected] of programs) {
    for (const { output, stopped } of inAllModes(program)) {
      assert.equal(stopped, undefined);
      assert.equal(output, `${expected}\n`, program);
    }
  }
});

const coroutines = `
local co = coroutine.create(function(a, b)
  local c = coroutine.yield(a + b)
  local ok, d = pcall(function() return coroutine.yield(c * 2) end)
  error('end ' .. d)
end)
print(coroutine.resume(co, 1, 2))
print(coroutine.resume(co, 10))
print(coroutine.resume(co, 'x'))
print(coroutine.resume(co))
print(coroutine.status(co))
for n in coroutine.wrap(function() for i = 1, 3 do coroutine.yield(i) end end) do print(n) end
`;

test('coroutines pass values and errors to each other', () => {
  const expected = [
    'true\t3',
    'true\t20',
    'false\ttest.lua:5: end x',
    'false\tcannot resume dead coroutine',
    'dead',
    '1',
    '2',
    '3',
  ];
  for (const { output } of inAllModes(coroutines)) {
    assert.deepEqual(output.trim().split('\n'), expected);
  }
});

test('calls may be as deep as in PUC Lua, and tail calls are unlimited', () => {
  const tail = 'local function f(n) if n == 0 then return "done" end return f(n - 1) end';
  const expected = {
    'local function f(n) if n == 0 then return 0 end return 1 + f(n - 1) end print(f(19000))':
      '19000',
    [`${tail} print(f(1e5))`]: 'done',
    'local function f()\nreturn 1 + f() end print(pcall(f))': 'false\ttest.lua:2: stack overflow',
    'local t = {} for i = 1, 7000 do t[i] = i end local n = 0\nlocal function f() n = n + 1 if n < 300 then f(unpack(t)) end end f() print(n)':
      '300',
    'local t = {} for i = 1, 3000 do t[i] = pcall end t[3001] = type print(select("#", pcall(unpack(t))))':
      '3002',
  };
  for (const [program, printed] of Object.entries(expected)) {
    for (const { output } of inAllModes(program)) assert.equal(output, `${printed}\n`, program);
  }
});

test('no kind of recursion overflows the JavaScript stack', () => {
  const recursions = [
    'local function f() return (("x"):gsub(".", f)) end f()',
    'local function f() table.sort({1, 2, 3}, f) end f()',
    'local t = {} t[t] = table.foreach table.foreach(t, table.foreach)',
    'tostring(setmetatable({}, {__tostring = tostring}))',
    'local t = setmetatable({}, {__index = function(t, k) return t[k] + 1 end}) return t.x',
    `local function f() f(${'1, '.repeat(200)}1) end f()`,
  ];
  for (const program of recursions) {
    assert.match(print(program, 'test.lua', {}).output, /^error: .*stack overflow\n$/, program);
  }
});

const endless: readonly string[] = [
  'while true do end',
  'repeat until false',
  'for i = 1, 1 / 0 do end',
  'local function f() return f() end f()',
  'while true do pcall(error) end',
  'while true do pcall(function() while true do end end) end',
  'pcall(function() while true do end end)',
  'table.sort({3, 2, 1}, function() while true do end end)',
  '("x"):gsub(".", function() while true do end end)',
  'local t = setmetatable({}, {__index = function() while true do end end}) return t.x',
  'local t = setmetatable({}, {__lt = function() while true do end end}) return t < t',
  'coroutine.wrap(function() while true do end end)()',
  'for _ in function() return 1 end do end',
  'setmetatable({}, {__call = pcall})()',
];

test('a script can be paused at any loop or call, resumed, and discarded', () => {
  for (const program of endless) {
    const lua = newLua({});
    const run = lua.compile(program, '=test');
    lua.machine.begin(run, []);
    for (let i = 0; i < 3; i++)
      assert.equal(
        lua.machine.run(() => true),
        false,
        program,
      );
    lua.machine.discard();
    lua.call(lua.compile('return 42', '=test'), []);
    assert.equal(lua.machine.results, 42);
  }
});

/** Programs with the results that Redis 7.2 returns for them. */
const packing: readonly (readonly [program: string, printed: string])[] = [
  ['print(cjson.null, cjson.decode("[null]")[1])', 'userdata: (nil)\tuserdata: (nil)'],
  [
    'local own = cjson.new() own.encode_sparse_array(true, 1, 1)\n' +
      'print(own.encode({[3] = 1}), cjson.encode({[3] = 1}), own.null == cjson.null)',
    '{"3":1}\t[null,null,1]\ttrue',
  ],
  ['print(math.random(1000), math.random(1000), math.random(1000))', '397\t841\t354'],
  ['print(#cmsgpack.pack(-2^63), cmsgpack.unpack(cmsgpack.pack(-2^63)) == -2^63)', '9\ttrue'],
  ['print(struct.unpack("l", struct.pack("L", 0 / 0)))', '-9.2233720368548e+18\t9'],
  [
    'print(pcall(function() struct.pack("lb", 1) end))',
    "false\ttest.lua:1: bad argument #3 to 'pack' (number expected, got nil)",
  ],
];

test('random numbers and packed values are those of Redis', () => {
  for (const [program, expected] of packing) {
    for (const { output } of inAllModes(program)) {
      assert.equal(output, `${expected}\n`, program);
    }
  }
});

test('powers, logarithms and the header of a dump are those of Redis', () => {
  const expected = {
    'local n = -4 print(10000 * 10^-4 == 1, 10^n == 1e-4, math.pow(10, n) == 1e-4, "10"^n == 1e-4)':
      'true\ttrue\ttrue\ttrue',
    'print(("%.17g %.17g"):format(math.exp(1), math.log(3)))':
      '2.7182818284590451 1.0986122886681098',
    'print(string.dump(function() end):byte(1, 12))': '27 76 117 97 81 0 1 4 8 4 8 0'.replaceAll(
      ' ',
      '\t',
    ),
    'print(pcall(string.dump, type))': 'false\tunable to dump given function',
  };
  for (const [program, printed] of Object.entries(expected)) {
    for (const { output } of inAllModes(program)) assert.equal(output, `${printed}\n`, program);
  }
});

test('a script that is killed at a pause reports its line', () => {
  const lines: readonly (readonly [program: string, line: number])[] = [
    ['local i = 0\nwhile true do\n  i = i + 1\nend', 2],
    ['\n\nrepeat local a = 1\nuntil false', 3],
    ['\nfor i = 1, 1 / 0 do\nend', 2],
    ['\n\nfor _ in function() return 1 end do\nend', 3],
    ['local function f()\n  while true do end\nend\n\nf()', 2],
    ['local f\nfunction f() return f() end\n\nf()', 2],
  ];
  for (const [program, line] of lines) {
    const lua = newLua({});
    lua.machine.begin(lua.compile(program, '=test'), []);
    assert.equal(
      lua.machine.run(() => true),
      false,
    );
    const end = new LuaError('the end', 0);
    lua.machine.abort(end);
    assert.deepEqual([end.source, end.line], ['test', line], program);
  }
});

test('large tables keep their entries when the array or hash part grows', () => {
  const program = `
    local function filled(first, last, step)
      local t = {}
      for i = first, last, step do t[i] = i end
      return t
    end
    local function told(t)
      local n, sum = 0, 0
      for k, v in pairs(t) do n, sum = n + 1, sum + v end
      return n .. " " .. sum .. " " .. #t
    end
    for i = 1, 3 do print(told(filled(2, 40000, 2)), told(filled(3, 60000 / i, 3))) end
    local t = filled(20000, 2, -2)
    for i = 3, 20000, 3 do t[i] = i end
    t[19000] = nil
    print(told(t), t[19001], t[19002], t[20001])
    t[20001] = 1
    print(t[20001], t[20002], told(t))`;
  const expected = [
    '20000 400020000 0\t20000 600030000 0',
    '20000 400020000 0\t10000 150015000 0',
    '20000 400020000 0\t6666 66663333 0',
    '13332 133317667 0\tnil\t19002\tnil',
    '1\tnil\t13333 133317668 0',
  ];
  for (const { output } of inAllModes(program)) {
    assert.deepEqual(output.trim().split('\n'), expected);
  }
});

test('repeated pausing does not change the result of a script', () => {
  const program = `
    local function fib(n) if n < 2 then return n end return fib(n - 1) + fib(n - 2) end
    local t = {}
    for i = 1, 20000 do t[i] = (i * 7919) % 10007 end
    table.sort(t, function(a, b) return a < b end)
    return fib(21) + t[500]`;
  const lua = newLua({});
  lua.machine.begin(lua.compile(program, '=test'), []);
  let pauses = 0;
  while (!lua.machine.run(() => true)) pauses++;
  assert.ok(pauses > 5);
  assert.equal(lua.machine.results, 10946 + 250);
});

test('a script that fills memory is stopped long before it runs out', () => {
  const memoryHogs = [
    'local t = {} while true do t[#t + 1] = {} end',
    'local t = {} for i = 1, 1e9 do t[i] = i end',
    'local s = "x" while true do s = s .. s end',
    'return ("x"):rep(1e9)',
    'local t = {} while true do t[#t + 1] = ("x"):rep(1e6) .. #t end',
    'local t = {} for i = 1, 1e9 do t[i] = function() return i end end',
    'pcall(string.rep, "abc", 5e8) pcall(string.rep, "abc", 5e8)',
  ];
  for (const program of memoryHogs) {
    for (const isFunction of [false, true]) {
      let left = 50_000_000;
      const allowance = (): number => {
        const given = Math.min(left, 1_000_000);
        left -= given;
        return given;
      };
      assert.equal(
        print(program, 'test.lua', { isFunction, allowance }).stopped,
        'memory',
        program,
      );
    }
  }
});

test('concatenated strings are charged when the engine flattens them', () => {
  for (const length of [500_000, 2_000_000]) {
    const program = `
      local a, t = ("x"):rep(${length}), {}
      for i = 1, 5e8 / ${length} do t[i] = a .. i end
      for i = 1, #t do t[i]:byte(9) end`;
    const limit = getHeapStatistics().used_heap_size + 2e8;
    const allowance = (wanted: number): number => {
      const room = Math.max(0, limit - getHeapStatistics().used_heap_size);
      return wanted <= room ? Math.max(wanted, Math.min(1e7, room / 4)) : 0;
    };
    assert.equal(print(program, 'test.lua', { allowance }).stopped, 'memory', program);
  }
});

test('syntax errors name the line and the token', () => {
  const lua = newLua({});
  const compile = (): unknown => lua.compile('local a = 1\nlocal b = = 2', '@user_script');
  assert.throws(compile, (error: unknown) => {
    assert.ok(error instanceof LuaError);
    assert.equal(error.value, "user_script:2: unexpected symbol near '='");
    return true;
  });
});
