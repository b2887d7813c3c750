/**
 * Neither a script nor the arguments of a Lua library function may overflow the stack, however they
 * are grown (`growth.ts`). The functions are found in the globals, so new ones are tested too.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Prng } from '../../src/common/base/prng.ts';
import { describeGrowth, GrowthHost, grown, growthsOf, seeds } from './growth.ts';

const times = 8000;
/** A script that is this many calls deep has filled its part of the stack at least once. */
const depthMax = 2000;

/** Ordinary inputs of the libraries: patterns, formats, JSON, MessagePack and numbers. */
const texts = ['x-(%w+)=', '[ab]*.?%b()', '%5d', '>i4', '{"a":[1]}', '\x91\x81\x01\x02', '-1e2'];

const programs = [
  'return a.b[1](a):c()',
  'return -a + (a) ^ a .. a',
  'if a == a or not (a) and a then return end',
  'while a do local b = a break end',
  'return {a, k = {a}, a()}',
  'return function() return a end',
];
/** Every operation on `a` succeeds, so that a grown program runs to its end. */
const anything = `local a, meta = {}, {}
  for event in ('index call add unm pow concat'):gmatch('%a+') do
    meta['__' .. event] = function() return a end
  end
  setmetatable(a, meta) `;

/**
 * Defines `each`, which visits the library functions, and `deep`, which runs a function ARGV[1]
 * calls deep. Any function may be a setting, so each is first called with a large number.
 */
const prelude = `
  local function each(visit)
    for name, library in pairs(_G) do
      if type(library) == 'function' then visit(library)
      elseif type(library) == 'table' and name ~= '_G' and name ~= 'server' then
        for _, f in pairs(library) do if type(f) == 'function' then visit(f) end end
      end
    end
  end
  local function deep(work, depth)
    depth = depth or tonumber(ARGV[1])
    if depth == 0 then work() else deep(work, depth - 1) end
  end
  each(function(f) pcall(f, 1e6) end)
  local function try(f, v) pcall(f, v) pcall(f, v, '') pcall(f, '', v) pcall(f, '', v, '') end `;

/** Runs Lua code after the prelude. It must reach its end, because `pcall` catches its errors. */
function run(host: GrowthHost, prng: Prng, [code, about, text = '']: readonly string[]): void {
  const script = `${prelude} deep(function() ${code} end) return 'done'`;
  const output = host.ask([['EVAL', script, '0', `${prng.below(depthMax)}`, text]], about);
  if (output !== '') assert.equal(output, '$4\r\ndone\r\n', about);
}

function generated(name: string, body: (host: GrowthHost, prng: Prng) => void): void {
  test(name, () => {
    const host = new GrowthHost();
    for (const seed of seeds) body(host, new Prng(seed));
    host.assertNoCrash();
  });
}

generated('no library function overflows the stack on a grown string', (host, prng) => {
  for (const growth of texts.flatMap(growthsOf)) {
    const code = 'each(function(f) try(f, ARGV[2]) end)';
    run(host, prng, [code, describeGrowth(growth), grown(growth, times)]);
  }
});

generated('no library function or reply overflows the stack on a nested table', (host, prng) => {
  for (const wrap of [
    '{t}',
    '{k = t}',
    '{map = {t}}',
    '{set = {[t] = 1}}',
    'setmetatable({}, t)',
  ]) {
    const build = `local t = {} for i = 1, ${times} do t = ${wrap} end`;
    run(host, prng, [`${build} each(function(f) try(f, t) end)`, wrap]);
    host.ask([['EVAL', `${build} return t`, '0']], `return ${wrap}`);
  }
});

generated('no library function overflows the stack on many arguments', (host, prng) => {
  const many = `local function many(n, v)
    if n > 0 then return ${'v, '.repeat(2000)} many(n - 1, v) end
  end`;
  // Functions that call their first argument pass the others on, so they get fewer. As a table's
  // `__call`, they would call that table until the depth limit, which takes long.
  for (const list of ['14, 1', '1, pcall']) {
    const code = `local function all(...)
      for _, f in ipairs(found) do
        pcall(f, ...)
        if f ~= pcall and f ~= xpcall then pcall(setmetatable({}, {__call = f}), ...) end
      end
    end all(many(${list}))`;
    const find = 'local found = {} each(function(f) found[#found + 1] = f end)';
    run(host, prng, [`${many} ${find} ${code}`, list]);
  }
  for (const use of ['type(#)', 'type(1, #)', 'return {#}', 'return {k = 1, #}', 'local a = #']) {
    run(host, prng, [`${many} pcall(function() ${use.replace('#', 'many(70, 1)')} end)`, use]);
  }
});

generated('no callback or metamethod overflows the stack by recursion', (host, prng) => {
  for (const args of ['v', "'x', '.', v", '{1, 2}, v', '{v, v}', 'v, v']) {
    const code = `each(function(f)
      for _, isTable in ipairs({false, true}) do
        local left, v = ${depthMax}
        local function again() left = left - 1 if left > 0 then f(${args}) end end
        v = isTable and setmetatable({}, {
          __index = again, __call = again, __lt = again, __tostring = again}) or again
        pcall(again)
      end
    end)`;
    run(host, prng, [code, args]);
  }
});

generated('no grown program overflows the stack', (host, prng) => {
  for (const growth of programs.flatMap(growthsOf)) {
    // Lua allows 200 levels, and a fragment can add one or two.
    for (const size of [95, 190]) {
      const code = 'local f = loadstring(ARGV[2]) if f then pcall(f) end';
      run(host, prng, [code, describeGrowth(growth), anything + grown(growth, size)]);
    }
  }
});
