/** Lua's basic functions, except those that access files or the console. */
import { callBack, callNested, hasRoom, postponed, runSteps, type Steps } from '../continuation.ts';
import { LuaError } from '../error.ts';
import { type Heap, objectBytes } from '../heap.ts';
import { errorValue } from '../machine.ts';
import { numberText, parseNumber } from '../number-text.ts';
import type { Operators } from '../operators.ts';
import type { State } from '../state.ts';
import { LuaTable } from '../table.ts';
import { TextBuilder } from '../text-builder.ts';
import { typeName } from '../type-name.ts';
import {
  emptyResults,
  first,
  isTrue,
  LuaFunction,
  type LuaObject,
  type LuaValue,
  nullPointer,
  type Outcome,
  pending,
  type Results,
  Userdata,
} from '../value.ts';
import {
  type Args,
  anyArg,
  functionArg,
  intArg,
  isAbsent,
  type Library,
  plain,
  resultsMax,
  stringArg,
  tableArg,
} from './arguments.ts';
import { ipairs, next, pairs } from './iterators.ts';

export interface BaseParts {
  readonly state: State;
  readonly operators: Operators;
  readonly compile: (text: string, name: string) => LuaFunction;
  readonly globals: LuaTable;
  /** Maps an error to the value that `pcall` returns for it. */
  readonly caught: (error: LuaValue) => LuaValue;
}

export function baseLibrary(parts: BaseParts): Library {
  const { state, operators, globals } = parts;
  return {
    assert: plain((...args) => assertTrue(args)),
    collectgarbage: plain((...args) => collectGarbage(args, state)),
    error: plain((...args) => raise(args)),
    gcinfo: plain(() => Math.floor(state.heap.allocated / 1024)),
    getfenv: plain((...args) => getEnvironment(args, state, globals)),
    getmetatable: plain((...args) => {
      const meta = operators.metatable(anyArg(args, 0));
      return meta?.get('__metatable') ?? meta;
    }),
    ipairs,
    load: plain((...args) => runSteps(state, load(args, parts))),
    loadstring: plain((...args) => {
      const text = stringArg(args, 0);
      return loadText(text, isAbsent(args, 1) ? text : stringArg(args, 1), parts);
    }),
    newproxy: plain((...args) => newProxy(args, state)),
    next,
    pairs,
    pcall: plain((...args) => protectedCall(args, parts)),
    rawequal: plain((...args) => anyArg(args, 0) === anyArg(args, 1)),
    rawget: plain((...args) => {
      const table = tableArg(args, 0);
      return table.get(anyArg(args, 1));
    }),
    rawset: plain((...args) => rawSet(args)),
    select: plain((...args) => select(args)),
    setfenv: plain((...args) => setEnvironment(args, state)),
    setmetatable: plain((...args) => setMetatable(args)),
    tonumber: plain((...args) => toNumber(args)),
    tostring: plain((...args) => text(args, operators, state.heap)),
    type: plain((...args) => typeName(anyArg(args, 0))),
    unpack: plain((...args) => unpack(args, state.heap)),
    xpcall: plain((...args) => runSteps(state, callWithHandler(args, parts))),
  };
}

function assertTrue(args: Args): Results {
  if (isTrue(anyArg(args, 0))) return args;
  const message = isAbsent(args, 1) ? 'assertion failed!' : stringArg(args, 1);
  throw LuaError.runtime(message.split('\0', 1)[0]);
}

function raise(args: Args): never {
  const level = isAbsent(args, 1) ? 1 : intArg(args, 1);
  throw new LuaError(args[0], Math.max(0, level));
}

const garbageOptions = [
  'stop',
  'restart',
  'collect',
  'count',
  'step',
  'setpause',
  'setstepmul',
] as const;

/** JavaScript collects the garbage, so only the option `count` is meaningful. */
function collectGarbage(args: Args, state: State): LuaValue {
  const option = isAbsent(args, 0) ? 'collect' : stringArg(args, 0);
  if (!garbageOptions.some((known) => known === option)) {
    throw LuaError.argument(1, `invalid option '${option}'`);
  }
  if (option === 'count') return state.heap.allocated / 1024;
  return option === 'step' ? true : 0;
}

/**
 * Resolves the first argument of `getfenv` or `setfenv`, which is a function or a stack level.
 * Level 1 means the calling function. Returns undefined for level 0.
 */
function functionAt(args: Args, state: State): LuaFunction | undefined {
  const given = args[0];
  if (given instanceof LuaFunction) return given;
  const level = isAbsent(args, 0) ? 1 : intArg(args, 0);
  if (level < 0) throw LuaError.argument(1, 'level must be non-negative');
  if (level > 1) throw LuaError.argument(1, 'invalid level');
  return level === 0 ? undefined : state.caller;
}

function getEnvironment(args: Args, state: State, globals: LuaTable): LuaValue {
  const target = functionAt(args, state);
  return target === undefined || target.isNative ? globals : target.env;
}

function setEnvironment(args: Args, state: State): Results {
  const env = tableArg(args, 1);
  const target = functionAt(args, state);
  if (target === undefined || target.isNative) {
    throw LuaError.runtime("'setfenv' cannot change environment of given object");
  }
  target.env = env;
  return target;
}

function loadText(text: string, name: string, { compile, state }: BaseParts): Results {
  try {
    return compile(text, name);
  } catch (error) {
    return [undefined, errorValue(error, state.heap)];
  }
}

function* load(args: Args, parts: BaseParts): Steps {
  const name = isAbsent(args, 1) ? '=(load)' : stringArg(args, 1);
  const reader = functionArg(args, 0);
  const text = new TextBuilder(parts.state.heap);
  for (;;) {
    const results = callBack(parts.state, reader);
    const piece = first(results === pending ? yield : results);
    if (piece === undefined || piece === '') break;
    if (typeof piece !== 'string' && typeof piece !== 'number') {
      throw LuaError.runtime('reader function must return a string');
    }
    text.add(typeof piece === 'string' ? piece : numberText(piece));
  }
  return loadText(text.finish(), name, parts);
}

function newProxy(args: Args, { heap }: State): LuaValue {
  const given = args[0];
  if (!isTrue(given)) return new Userdata(false, undefined);
  if (given === true) return new Userdata(false, new LuaTable(heap, 0, 0));
  if (given instanceof Userdata && given.meta !== undefined) return new Userdata(false, given.meta);
  throw LuaError.argument(1, 'boolean or proxy expected');
}

function protectedCall(args: Args, parts: BaseParts): Outcome {
  const { operators, state } = parts;
  const called = anyArg(args, 0);
  const { slots } = state;
  let results: Outcome;
  try {
    const target = operators.callable(called);
    const rest = args.slice(1);
    results = hasRoom(state, rest.length) ? target.run(...rest) : postponed(state, target, rest);
    state.slots = slots;
  } catch (error) {
    // Calls that end with an error do not release their slots.
    state.slots = slots;
    return failure(error, parts);
  }
  if (results !== pending) return success(results);
  return state.suspend({ resume: success, raise: (error) => failure(error, parts) });
}

function success(results: Results): Results {
  return Array.isArray(results) ? [true, ...results] : [true, results as LuaValue];
}

function failure(error: unknown, { caught, state }: BaseParts): Results {
  return [false, caught(errorValue(error, state.heap))];
}

function* callWithHandler(args: Args, { operators, state }: BaseParts): Steps {
  anyArg(args, 1);
  const { slots } = state;
  try {
    const results = callNested(state, operators.callable(args[0]), []);
    return success(results === pending ? yield : results);
  } catch (error) {
    state.slots = slots;
    return yield* handle(errorValue(error, state.heap), args[1], state);
  }
}

/** An error in an `xpcall` handler is passed to the handler again, up to this many times. */
const handlersMax = 200;

function* handle(error: LuaValue, handler: LuaValue, state: State): Steps {
  let value = error;
  for (let i = 0; i < handlersMax && handler instanceof LuaFunction; i++) {
    try {
      const results = callNested(state, handler, [value]);
      return [false, first(results === pending ? yield : results)];
    } catch (thrown) {
      value = errorValue(thrown, state.heap);
    }
  }
  return [false, 'error in error handling'];
}

function rawSet(args: Args): Results {
  const table = tableArg(args, 0);
  anyArg(args, 1);
  anyArg(args, 2);
  if (table.isReadOnly) throw new LuaError('Attempt to modify a readonly table', 0);
  table.set(args[1], args[2]);
  return table;
}

function select(args: Args): Results {
  const which = args[0];
  if (typeof which === 'string' && which[0] === '#') return args.length - 1;
  const index = intArg(args, 0);
  const from = index < 0 ? args.length + index : Math.min(index, args.length);
  if (from < 1) throw LuaError.argument(1, 'index out of range');
  return args.slice(from);
}

function setMetatable(args: Args): Results {
  const table = tableArg(args, 0);
  const meta = args[1];
  if (args.length < 2 || (meta !== undefined && !(meta instanceof LuaTable))) {
    throw LuaError.argument(2, 'nil or table expected');
  }
  if (table.meta?.get('__metatable') !== undefined) {
    throw LuaError.runtime('cannot change a protected metatable');
  }
  if (table.isReadOnly) throw new LuaError('Attempt to modify a readonly table', 0);
  table.meta = meta;
  return table;
}

function toNumber(args: Args): LuaValue {
  const base = isAbsent(args, 1) ? 10 : intArg(args, 1);
  if (base === 10) {
    const value = anyArg(args, 0);
    if (typeof value === 'number') return value;
    return typeof value === 'string' ? parseNumber(value) : undefined;
  }
  const text = stringArg(args, 0);
  if (base < 2 || base > 36) throw LuaError.argument(2, 'base out of range');
  return integerOf(text, base);
}

/** Parses a whole string like C's strtoul: a 64-bit integer in any base up to 36. */
function integerOf(text: string, base: number): number | undefined {
  const found =
    /^[ \t\n\v\f\r]*([+-]?)(0[xX](?=[\da-fA-F]))?([\dA-Za-z]+)[ \t\n\v\f\r]*(?:\0|$)/.exec(text);
  if (found === null) return undefined;
  const [, sign, prefix = '', rest] = found;
  const digits = base === 16 ? rest : prefix + rest;
  const largest = 2n ** 64n - 1n;
  let value = 0n;
  for (const digit of digits) {
    const number = Number.parseInt(digit, 36);
    if (number >= base) return undefined;
    // Beyond 64 bits only the validity of the digits matters.
    if (value <= largest) value = value * BigInt(base) + BigInt(number);
  }
  if (value > largest) return Number(largest);
  return Number(BigInt.asUintN(64, sign === '-' ? -value : value));
}

function text(args: Args, operators: Operators, heap: Heap): Outcome {
  const value = anyArg(args, 0);
  const handler = operators.metatable(value)?.get('__tostring');
  return handler === undefined ? describe(value, heap) : operators.invoke(handler, value);
}

export function describe(value: LuaValue, heap: Heap): string {
  if (typeof value === 'string') return value;
  if (typeof value === 'number') return numberText(value);
  if (value === undefined) return 'nil';
  if (typeof value === 'boolean') return value ? 'true' : 'false';
  // Matches C's output for a null pointer, because scripts use this text to detect cjson.null.
  if (value === nullPointer) return 'userdata: (nil)';
  const address = 0x7f00_0000_0000 + heap.addressOf(value as LuaObject) * 64;
  return `${typeName(value)}: 0x${address.toString(16)}`;
}

function unpack(args: Args, heap: Heap): Results {
  const table = tableArg(args, 0);
  const from = isAbsent(args, 1) ? 1 : intArg(args, 1);
  const to = isAbsent(args, 2) ? table.length : intArg(args, 2);
  if (from > to) return emptyResults();
  const count = to - from + 1;
  if (count + args.length > resultsMax) throw LuaError.runtime('too many results to unpack');
  heap.reserve(count * objectBytes.slot);
  const values = new Array<LuaValue>(count);
  for (let i = 0; i < count; i++) values[i] = table.getNumber(from + i);
  return values;
}
