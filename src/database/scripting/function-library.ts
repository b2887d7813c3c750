/**
 * Function libraries: their source code and the functions that the code registers.
 *
 * A library is loaded by running its code once, with access only to `redis.register_function`,
 * logging and version constants. The library's functions see the same API as scripts, and the
 * variables that the functions share persist between calls.
 */
import { asciiLower } from '../../common/base/ascii.ts';
import { splitArgs } from '../engine/config/split-args.ts';
import { fail } from '../engine/reply-error.ts';
import { LuaError } from '../lua/error.ts';
import { type Args, plain } from '../lua/library/arguments.ts';
import type { Lua } from '../lua/lua.ts';
import { LuaTable } from '../lua/table.ts';
import { emptyResults, LuaFunction, type LuaValue } from '../lua/value.ts';
import { errorTable } from './reply-value.ts';
import { flagOf } from './shebang.ts';

export interface LibraryFunction {
  readonly name: string;
  readonly description: string | undefined;
  readonly flags: number;
  readonly run: LuaFunction;
}

export interface FunctionLibrary {
  readonly name: string;
  /** The complete source code, including the shebang line. */
  readonly code: string;
  /** The compiled top-level code. */
  readonly main: LuaFunction;
  readonly functions: Map<string, LibraryFunction>;
  /** What a replica needs to run the top-level code, with the name that the code has used. */
  readonly needs: Map<string, string>;
  /** The library's share of the definitions (`heap-use.ts`), which is known once it is loaded. */
  heapBytes: number;
}

const badName =
  'Library names can only contain letters, numbers, or underscores(_) and must be at least one ' +
  'character long';

interface Metadata {
  readonly name: string;
  /** The code to compile. It keeps the shebang's line ending, which preserves line numbers. */
  readonly body: string;
}

/** Reads the first line, `#!lua name=…`. */
export function readMetadata(code: string): Metadata {
  if (!code.startsWith('#!')) fail('ERR Missing library metadata');
  const end = code.indexOf('\n');
  const words = end < 0 ? undefined : splitArgs(code.slice(0, end));
  if (words === undefined || words.length === 0) return fail('ERR Invalid library metadata');
  const [engine, ...options] = words;
  let name: string | undefined;
  for (const option of options) {
    if (!/^name=/i.test(option)) fail(`ERR Invalid metadata value given: ${option}`);
    if (name !== undefined) {
      fail('ERR Invalid metadata value, name argument was given multiple times');
    }
    name = option.slice('name='.length);
  }
  if (name === undefined) return fail('ERR Library name was not given');
  if (!/^\w+$/.test(name)) fail(`ERR ${badName}`);
  const engineName = engine.slice(2);
  if (asciiLower(engineName) !== 'lua') fail(`ERR Engine '${engineName}' not found`);
  return { name, body: code.slice(end) };
}

/** Creates `redis.register_function`, which adds a function to the library being loaded. */
export function registration(lua: Lua, library: () => FunctionLibrary | undefined): LuaFunction {
  const raise = (text: string): never => {
    throw new LuaError(errorTable(lua, `ERR ${text}`, false), 0);
  };
  return plain((...args) => {
    const target = library();
    if (target === undefined) {
      return raise('redis.register_function can only be called on FUNCTION LOAD command');
    }
    if (args.length < 1 || args.length > 2) {
      raise('wrong number of arguments to redis.register_function');
    }
    const found = args.length === 1 ? named(args[0], raise) : positional(args, raise);
    if (!/^\w+$/.test(found.name)) raise(badName);
    if (target.functions.has(found.name)) raise('Function already exists in the library');
    target.functions.set(found.name, found);
    return emptyResults();
  });
}

type Raise = (text: string) => never;

function positional([name, run]: Args, raise: Raise): LibraryFunction {
  if (typeof name !== 'string' && typeof name !== 'number') {
    return raise('first argument to redis.register_function must be a string');
  }
  if (!(run instanceof LuaFunction)) {
    return raise('second argument to redis.register_function must be a function');
  }
  return { name: String(name), description: undefined, flags: 0, run };
}

function named(table: LuaValue, raise: Raise): LibraryFunction {
  if (!(table instanceof LuaTable)) {
    return raise(
      'calling redis.register_function with a single argument is only applicable to Lua table ' +
        '(representing named arguments).',
    );
  }
  let name: string | undefined;
  let description: string | undefined;
  let run: LuaFunction | undefined;
  let flags = 0;
  for (let position = table.seek(0); position >= 0; position = table.seek(position + 1)) {
    const key = table.keyAt(position);
    const value = table.valueAt(position);
    if (typeof key !== 'string' && typeof key !== 'number') {
      return raise('named argument key given to redis.register_function is not a string');
    }
    switch (asciiLower(String(key))) {
      case 'function_name':
        name = textOf(value, 'function_name', raise);
        break;
      case 'description':
        description = textOf(value, 'description', raise);
        break;
      case 'callback':
        if (!(value instanceof LuaFunction)) {
          return raise('callback argument given to redis.register_function must be a function');
        }
        run = value;
        break;
      case 'flags':
        flags = flagsOf(value, raise);
        break;
      default:
        raise('unknown argument given to redis.register_function');
    }
  }
  if (name === undefined) return raise('redis.register_function must get a function name argument');
  if (run === undefined) return raise('redis.register_function must get a callback argument');
  return { name, description, flags, run };
}

function textOf(value: LuaValue, what: string, raise: Raise): string {
  if (typeof value === 'string' || typeof value === 'number') return String(value);
  return raise(`${what} argument given to redis.register_function must be a string`);
}

function flagsOf(list: LuaValue, raise: Raise): number {
  if (!(list instanceof LuaTable)) {
    return raise(
      'flags argument to redis.register_function must be a table representing function flags',
    );
  }
  let flags = 0;
  for (let i = 1; list.getNumber(i) !== undefined; i++) {
    const word = list.getNumber(i);
    const flag = typeof word === 'string' ? flagOf(asciiLower(word)) : undefined;
    flags |= flag ?? raise('unknown flag given');
  }
  return flags;
}
