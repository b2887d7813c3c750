/**
 * Generates random programs for the comparison with PUC Lua. A program is a list of small
 * functions, each called by `try`, which prints its results or its error. Values are printed in
 * full, with tables in the order of `next`.
 *
 * Every program terminates quickly. The loops of a function share an iteration budget, and stop
 * when a string grows long, because each iteration can double it. Repeat counts and table insertion
 * indexes are bounded too, because large ones take seconds.
 */
import type { Prng } from '../../../src/common/base/prng.ts';

export const prelude = `
local shown = 0
local function show(v, depth)
  if type(v) == 'string' then return string.format('%q', v) end
  if type(v) ~= 'table' then
    if type(v) == 'function' or type(v) == 'thread' then return type(v) end
    if v ~= v then return 'nan' end
    return tostring(v)
  end
  if depth > 3 then return '{...}' end
  local out = {}
  for k, x in next, v do
    out[#out + 1] = '[' .. show(k, depth + 1) .. ']=' .. show(x, depth + 1)
    if #out > 40 then break end
  end
  return '#' .. #v .. '{' .. table.concat(out, ',') .. '}'
end
local turns = 0
local function over(...)
  turns = turns + 1
  for i = 1, select('#', ...) do
    local v = select(i, ...)
    if type(v) == 'string' and #v > 5000 then return true end
  end
  return turns > 200
end
local function try(name, f, ...)
  turns, G1, G2, G3 = 0, 5, 'global', {1, 2, 3}
  local r = {pcall(f, ...)}
  local out = {}
  for i = 1, 8 do out[i] = show(r[i], 0) end
  print(name, table.concat(out, ' '))
end
local mt = {}
mt.__index = function(t, k) return rawget(t, 1) end
mt.__add = function(a, b) return 'add' end
mt.__concat = function(a, b) return 'cat' end
mt.__lt = function(a, b) return true end
mt.__le = function(a, b) return false end
mt.__eq = function(a, b) return true end
mt.__call = function(self, ...) return select('#', ...), ... end
mt.__unm = function() return 'minus' end
mt.__newindex = function(t, k, v) rawset(t, k, v) end
local inherits = {__index = {x = 'inherited', f = function(self, a) return self.x, a end}}
`;

/** A Lua condition that is true when the enclosing loop must stop. */
const shouldStop = 'over(a, b, c, d, e, p, q, G1, G2)';

const numbers = [
  '0',
  '1',
  '2',
  '3',
  '-1',
  '7',
  '10',
  '0.5',
  '-2.5',
  '1e3',
  '1e15',
  '123456789012',
  '0.1',
  '1/3',
  '2^53',
  '2^63',
  '1e100',
  '-1e-7',
  '255',
  '4294967296',
  '0x1F',
  '1/0',
  '-1/0',
];
const strings = [
  "''",
  "'a'",
  "'abc'",
  "'10'",
  "' 0x10 '",
  "'1e2'",
  "'hello world'",
  "'a,b,,c'",
  "'key=value; k2=v2'",
  "'\\0x\\255'",
  "'%d+'",
  "'3.14'",
  "'-7'",
  '[[long\nstring]]',
  "'aaaa'",
  "'(x)(y)'",
];
const patterns = [
  "'a'",
  "'.'",
  "'%a+'",
  "'(%w+)=(%w+)'",
  "'%d*'",
  "'^a'",
  "'[^,]*'",
  "'()%s'",
  "'%b()'",
  "'%f[%w]%w+'",
  "'(a)(b)?'",
  "'a-b'",
  "'[a-c]+'",
  "'x$'",
  "'%'",
  "'[a'",
  "'(a'",
  "'%1'",
  "'(.)%1'",
  "'l+'",
  "''",
  "'.-'",
];
const formats = [
  "'%d'",
  "'%5d|%-5d|'",
  "'%05.1f'",
  "'%x %X %o'",
  "'%s'",
  "'%10s|%-10s|'",
  "'%q'",
  "'%g %e'",
  "'%.3f'",
  "'%.14g'",
  "'%.20g'",
  "'%c%c'",
  "'%i%%'",
  "'%+d % d'",
  "'%#x %#o'",
  "'%u'",
  "'%.0f'",
  "'%.3s'",
  "'%y'",
  "'%'",
  "'%5.2s|'",
  "'%G'",
];

const counts = ['0', '1', '3', '-1', '2.5', "'4'", "'x'", 'nil'];
const places = ['', '', '1, ', '2, ', '7, ', "'1', ", 'nil, '];

const unaryCalls = [
  'tostring',
  'tonumber',
  'type',
  'math.floor',
  'math.ceil',
  'math.abs',
  'math.modf',
  'math.frexp',
  'math.sqrt',
  'string.len',
  'string.upper',
  'string.lower',
  'string.reverse',
  'string.byte',
  'table.getn',
  'table.maxn',
  'table.concat',
  'unpack',
  'next',
  'select',
  'rawequal',
  'ipairs',
  'getmetatable',
  'loadstring',
];
const binaryCalls = [
  'string.rep',
  'string.sub',
  'string.byte',
  'math.fmod',
  'math.max',
  'math.min',
  'math.ldexp',
  'tonumber',
  'rawget',
  'rawequal',
  'select',
  'table.concat',
  'table.remove',
  'next',
  'unpack',
  'assert',
  'setmetatable',
];

/** Writes one program. Variables `a` to `e` are locals, `p` and `q` parameters. */
export class ProgramWriter {
  readonly #random: Prng;
  readonly #hasCoroutines: boolean;
  #depth = 0;

  constructor(random: Prng, hasCoroutines: boolean) {
    this.#random = random;
    this.#hasCoroutines = hasCoroutines;
  }

  program(functions: number): string {
    const parts = [prelude];
    for (let i = 1; i <= functions; i++) {
      this.#depth = 0;
      const args = `${this.#number()}, ${this.#string()}, ${this.#plain()}`;
      parts.push(`try(${i}, function(p, q, ...)\n${this.#body()}end, ${args})\n`);
    }
    return parts.join('');
  }

  #pick<T>(items: readonly T[]): T {
    return items[this.#random.below(items.length)];
  }

  #body(): string {
    const names = ['a', 'b', 'c', 'd', 'e'];
    const declarations = names.map((name) => `local ${name} = ${this.#plain()}\n`);
    const statements = Array.from({ length: 1 + this.#random.below(6) }, () => this.#guarded());
    return `${declarations.join('')}${statements.join('')}return ${this.#values()}\n`;
  }

  /** Returns an expression that cannot raise an error. */
  #plain(): string {
    switch (this.#random.below(5)) {
      case 0:
        return this.#number();
      case 1:
        return this.#string();
      case 2:
        return `{${this.#number()}, ${this.#string()}, x = ${this.#number()}}`;
      case 3:
        return `{${this.#string()}, 2, nil, ${this.#number()}, name = 'n', id = 7, [10] = 1}`;
      default:
        return this.#pick(['nil', 'true', 'false', 'setmetatable({1, 2}, mt)']);
    }
  }

  /** Returns a statement that usually catches its errors, so that the function continues. */
  #guarded(): string {
    const statement = this.#statement();
    if (this.#random.chance(0.2)) return statement;
    const call = `pcall(function(...)\n${statement}end, ...)`;
    return `do local ok, m = ${call}; if not ok then ${this.#name()} = m end end\n`;
  }

  #name(): string {
    return this.#pick(['a', 'b', 'c', 'd', 'e', 'p', 'q', 'G1', 'G2', 'G3']);
  }

  #values(): string {
    return Array.from({ length: 1 + this.#random.below(4) }, () => this.#value()).join(', ');
  }

  #block(): string {
    const length = 1 + this.#random.below(2);
    return Array.from({ length }, () => this.#statement()).join('');
  }

  #statement(): string {
    if (this.#depth > 3) return `${this.#name()} = ${this.#value()}\n`;
    this.#depth++;
    const statement = this.#anyStatement();
    this.#depth--;
    return statement;
  }

  #anyStatement(): string {
    const name = this.#name();
    switch (this.#random.below(15)) {
      case 0:
        return `if ${this.#value()} then\n${this.#block()}else\n${this.#block()}end\n`;
      case 1:
        return `for i = ${this.#number()}, 8, ${this.#pick(['1', '2', '0.5', '-1'])} do\n${name} = i; if i > 20 or i < -20 or ${shouldStop} then break end\n${this.#block()}end\n`;
      case 2:
        return `for k, v in pairs(${this.#table()}) do\n${name} = k; ${this.#name()} = v\nend\n`;
      case 3:
        return `for i, v in ipairs(${this.#table()}) do\n${name} = v .. i\nend\n`;
      case 4:
        return `do local n = 0; while n < 3 and not ${shouldStop} do n = n + 1\n${this.#block()}end end\n`;
      case 5:
        return `do local n = 0; repeat n = n + 1; local z = n\n${this.#block()}until z >= 2 or ${shouldStop} end\n`;
      case 6:
        return `${name}, ${this.#name()} = ${this.#values()}\n`;
      case 7:
        return `if type(${name}) == 'table' then ${name}[ ${this.#value()} ] = ${this.#value()} end\n`;
      case 8:
        return `do local f = function(x, ...) ${this.#name()} = x; return ${this.#value()}, ... end\n${name} = f(${this.#values()}) end\n`;
      case 9:
        return `${name} = {${this.#values()}}; table.insert(${name}, ${this.#pick(places)}(${this.#value()}))\n`;
      case 10:
        return `do local t = ${this.#table()}; t[#t + 1] = 1; t[#t] = nil; ${name} = t end\n`;
      case 11:
        return `do local t = {${this.#number()}, ${this.#number()}, ${this.#number()}, 4, 2}; table.sort(t, ${this.#pick(['nil', 'function(x, y) return x > y end'])}); ${name} = t end\n`;
      case 12:
        return `${name} = ${this.#value()}\n`;
      case 13:
        if (!this.#hasCoroutines) return `${name} = ${this.#value()}\n`;
        return `do local co = coroutine.wrap(function(x, ...) local y = coroutine.yield(x); ${this.#block()} return y end); ${name} = {co(1), co(${this.#value()})} end\n`;
      default:
        return `for w in string.gmatch(${this.#string()}, ${this.#pick(patterns)}) do ${name} = w end\n`;
    }
  }

  #value(): string {
    if (this.#depth > 5) return this.#pick([this.#name(), this.#pick(numbers), 'nil', 'true']);
    this.#depth++;
    const value = this.#anyValue();
    this.#depth--;
    return value;
  }

  #anyValue(): string {
    switch (this.#random.below(17)) {
      case 0:
      case 1:
        return this.#name();
      case 2:
        return this.#number();
      case 3:
        return this.#string();
      case 4:
        return this.#table();
      case 5:
        return this.#pick(['nil', 'true', 'false', '...', "(select('#', ...))"]);
      case 6:
        return `(${this.#value()} ${this.#pick(['and', 'or'])} ${this.#value()})`;
      case 7:
        return `(${this.#value()} ${this.#pick(['==', '~=', '<', '<=', '>', '>='])} ${this.#value()})`;
      case 8:
        return `(${this.#value()} ${this.#pick(['+', '-', '*', '/', '%', '^', '..'])} ${this.#value()})`;
      case 9:
        return `(${this.#pick(['not ', '- ', '#'])}${this.#value()})`;
      case 10:
        return `${this.#pick(unaryCalls)}(${this.#value()})`;
      case 11:
        return this.#binaryCall();
      case 12:
        return this.#stringCall();
      case 13:
        return `${this.#name()}${this.#pick(['.x', '[1]', '.x.y', '[2].z', ':f(1)', '(2)', ':len()'])}`;
      case 14:
        return `string.format(${this.#pick(formats)}, ${this.#value()}, ${this.#value()})`;
      case 15:
        return `error(${this.#value()}, ${this.#pick(['0', '1', '2'])})`;
      default:
        return `setmetatable(${this.#table()}, ${this.#pick(['mt', 'inherits'])})`;
    }
  }

  #binaryCall(): string {
    const name = this.#pick(binaryCalls);
    const second = name === 'string.rep' ? this.#pick(counts) : this.#value();
    return `${name}(${this.#value()}, ${second})`;
  }

  #stringCall(): string {
    const text = this.#string();
    const pattern = this.#pick(patterns);
    switch (this.#random.below(5)) {
      case 0:
        return `string.find(${text}, ${pattern}, ${this.#pick(['1', '2', '-1', 'nil', '10'])})`;
      case 1:
        return `string.match(${text}, ${pattern})`;
      case 2: {
        const by = this.#pick(["'<%0>'", "'%1'", "''", "{a = 'A', l = 5}", 'string.upper', "'%2'"]);
        return `string.gsub(${text}, ${pattern}, ${by}, ${this.#pick(['nil', '1', '2'])})`;
      }
      case 3:
        return `(${text}):sub(${this.#number()}, ${this.#number()})`;
      default:
        return `string.find(${text}, ${text}, 1, true)`;
    }
  }

  /** Never a literal -0, because PUC Lua merges the constants 0 and -0 within a function. */
  #number(): string {
    if (this.#random.chance(0.7)) return this.#pick(numbers);
    const [a, b] = [this.#pick(numbers.slice(1)), this.#pick(numbers.slice(1))];
    return `(${a} ${this.#pick(['+', '-', '*', '/', '%'])} ${b})`;
  }

  #string(): string {
    const text = this.#pick(strings);
    return this.#random.chance(0.8) ? text : `(${text} .. ${this.#number()})`;
  }

  #table(): string {
    const items = Array.from({ length: this.#random.below(7) }, () => {
      switch (this.#random.below(5)) {
        case 0:
          return `${this.#pick(['x', 'y', 'name', 'id', 'foo', 'bar'])} = ${this.#value()}`;
        case 1:
          return `[ ${this.#pick([this.#number(), this.#string(), 'true'])} ] = ${this.#value()}`;
        default:
          return this.#value();
      }
    });
    return `{${items.join(', ')}}`;
  }
}
