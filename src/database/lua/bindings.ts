/**
 * Tells the code generator which names in a script are constants. A script's globals are read-only,
 * and its executions (*runs*) never overlap. Some work can therefore be done once instead of in
 * every run:
 *
 * - `redis.call`, `tonumber` and other library values become constants. So do local variables that
 *   are initialized with such a value and never reassigned.
 * - A local function that the main chunk defines outside any loop becomes a constant if it captures
 *   nothing but constants.
 *
 * (1) The script never changes the environment of a function.
 */
import type { FunctionCode } from './function-code.ts';
import { inext, ipairs, next, pairs } from './library/iterators.ts';
import type { Chunk, Expression } from './syntax.ts';
import { LuaTable } from './table.ts';
import { emptyResults, type LuaFunction, type LuaObject } from './value.ts';

/** The environment of all runs of a script. */
export interface ScriptEnvironment {
  /**
   * The table in which the script's globals are found from now on. It is undefined while a function
   * library is being loaded, because the library's functions see other globals afterwards.
   */
  readonly globals: LuaTable | undefined;
  /** The script's *inputs*: the globals that the host sets before each run. */
  readonly inputs: readonly string[];
}

/** A name with more fields than this, such as `a.b.c.d`, is not looked up in the libraries. */
const libraryDepthMax = 2;

/** All the globals through which a script can reach `setfenv`. */
const reflectionNames = ['_G', 'getfenv', 'load', 'loadstring', 'setfenv'];

/**
 * Returns undefined if the chunk is not a script, or if it names a global through which it could
 * reach `setfenv` and so violate invariant (1).
 */
export function bindingsOf(
  { globalNames }: Chunk,
  env: LuaTable,
  script: ScriptEnvironment | undefined,
): Bindings | undefined {
  const reflects = reflectionNames.some((name) => globalNames.has(name));
  return script === undefined || reflects ? undefined : new Bindings(env, script);
}

export class Bindings {
  readonly #env: LuaTable;
  readonly #script: ScriptEnvironment;
  readonly #globals: LuaTable | undefined;

  constructor(env: LuaTable, script: ScriptEnvironment) {
    this.#env = env;
    this.#script = script;
    this.#globals = script.globals;
  }

  /** The bindings for a function whose code is generated now. */
  get current(): Bindings {
    return this.#script.globals === this.#globals ? this : new Bindings(this.#env, this.#script);
  }

  /** Returns the table or function that the expression always evaluates to, if any. */
  constantOf(expression: Expression, fieldsMax = libraryDepthMax): LuaObject | undefined {
    switch (expression.is) {
      case 'global':
        return this.#field(this.#globals, expression.name);
      case 'local':
        return expression.variable.constant;
      case 'index': {
        const { key, object } = expression;
        if (fieldsMax === 0 || key.is !== 'constant' || typeof key.value !== 'string') {
          return undefined;
        }
        return this.#field(this.constantOf(object, fieldsMax - 1), key.value);
      }
      default:
        return undefined;
    }
  }

  #field(table: LuaObject | undefined, name: string): LuaObject | undefined {
    if (!(table instanceof LuaTable && table.isReadOnly)) return undefined;
    if (table === this.#globals && this.#script.inputs.includes(name)) return undefined;
    const value = table.get(name);
    return typeof value === 'object' ? value : undefined;
  }

  /** Returns the iterator of a generic `for` if its values are a call of `pairs` or `ipairs`. */
  iteratorOf(values: readonly Expression[]): LuaFunction | undefined {
    const [call] = values;
    if (values.length > 1 || call.is !== 'call' || call.method !== undefined) return undefined;
    const called = this.constantOf(call.called);
    if (called === pairs) return next;
    return called === ipairs ? inext : undefined;
  }

  /** Returns a closure that all runs can share, if the function captures no variable. */
  functionOf(code: FunctionCode): LuaFunction | undefined {
    return code.upvalues.length === 0 ? code.close(this.#env, emptyResults()) : undefined;
  }

  /** Returns -1 if the global is not one of the script's inputs. */
  inputIndex(name: string): number {
    return this.#globals?.isReadOnly === true ? this.#script.inputs.indexOf(name) : -1;
  }
}
