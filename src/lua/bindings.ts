/**
 * Records what the compiler knows about the names in a script. A script's globals are read-only,
 * its executions (*runs*) never overlap, and no state survives a run. Some work can therefore be
 * done once instead of in every run:
 *
 * - `redis.call`, `tonumber` and other library values become constants. So do local variables that
 *   are initialized with such a value and never reassigned.
 * - If the main chunk defines a function outside any loop, that function is created only once, when
 *   the chunk is compiled. This helps because V8 can specialize a function only if it has a single
 *   closure. The variables that the function captures are *static*: like the function itself, they
 *   are declared outside the chunk's main function.
 *
 * (1) Static variables are cleared when a run ends, so that they keep no values alive.
 * (2) The script never changes the environment of a function.
 */
import type { Chunk, Expression, Variable } from './syntax.ts';
import { LuaTable } from './table.ts';
import { LuaFunction, type LuaObject } from './value.ts';

/** The environment of all runs of a script. */
export interface ScriptEnvironment {
  readonly globals: LuaTable;
  /** The script's *inputs*: the globals that the host sets before each run. */
  readonly inputs: readonly string[];
}

/** All the globals through which a script can reach `setfenv`. */
const reflectionNames = ['_G', 'getfenv', 'load', 'loadstring', 'setfenv'];

/**
 * Returns undefined if the chunk is not a script, or if it names a global through which it could
 * reach `setfenv` and so violate invariant (2).
 */
export function bindingsOf(
  { globalNames }: Chunk,
  script: ScriptEnvironment | undefined,
): Bindings | undefined {
  const reflects = reflectionNames.some((name) => globalNames.has(name));
  return script === undefined || reflects ? undefined : new Bindings(script);
}

export class Bindings {
  readonly globals: LuaTable;
  /** Maps each input that the script uses to the static variable that holds its value. */
  readonly usedInputs = new Map<string, string>();
  readonly #inputs: readonly string[];
  readonly #values = new Map<Variable, LuaObject>();
  readonly #functions = new Set<Variable>();
  readonly #statics: string[] = [];
  readonly #definitions: string[] = [];

  constructor({ globals, inputs }: ScriptEnvironment) {
    this.globals = globals;
    this.#inputs = inputs;
  }

  /** Returns the library table or function that the expression always evaluates to, if any. */
  constantOf(expression: Expression): LuaObject | undefined {
    switch (expression.is) {
      case 'global':
        return this.#field(this.globals, expression.name);
      case 'local':
        return this.#values.get(expression.variable);
      case 'index': {
        const { key, object } = expression;
        const isNamed = key.is === 'constant' && typeof key.value === 'string';
        return isNamed ? this.#field(this.constantOf(object), key.value as string) : undefined;
      }
      default:
        return undefined;
    }
  }

  #field(table: LuaObject | undefined, name: string): LuaObject | undefined {
    if (!(table instanceof LuaTable && table.isReadOnly)) return undefined;
    if (table === this.globals && this.#inputs.includes(name)) return undefined;
    const value = table.get(name);
    return typeof value === 'object' ? value : undefined;
  }

  /** Returns true if the expression always evaluates to a function. */
  isFunction(expression: Expression): boolean {
    if (expression.is === 'local' && this.#functions.has(expression.variable)) return true;
    return this.constantOf(expression) instanceof LuaFunction;
  }

  /** Records the initial value of a variable. */
  declare(variable: Variable, initial: Expression): void {
    const value = variable.isAssigned ? undefined : this.constantOf(initial);
    if (value !== undefined) this.#values.set(variable, value);
  }

  /** Returns true if all uses of the variable are replaced by a constant. */
  isConstant(variable: Variable): boolean {
    return this.#values.has(variable);
  }

  /** Records that a variable always holds a function. */
  declareFunction(variable: Variable): void {
    this.#functions.add(variable);
  }

  /**
   * Returns the static variable that holds the global `name`, or undefined if that global is not
   * one of the script's inputs.
   */
  input(name: string): string | undefined {
    const index = this.globals.isReadOnly ? this.#inputs.indexOf(name) : -1;
    if (index < 0) return undefined;
    const code = `g${index}`;
    if (!this.usedInputs.has(name)) this.addStatic(code);
    this.usedInputs.set(name, code);
    return code;
  }

  addStatic(name: string): void {
    this.#statics.push(name);
  }

  /** Defines a value that is created once, when the chunk is compiled. Returns the value's name. */
  define(code: string, name = `c${this.#definitions.length}`): string {
    this.#definitions.push(`var ${name}=${code};`);
    return name;
  }

  /** Generates the declarations that precede the main function. */
  declarations(): string {
    return this.#statics.map((name) => `var ${name};`).join('') + this.#definitions.join('');
  }

  /** Generates the code that clears the static variables (1). */
  resetCode(): string {
    return this.#statics.map((name) => `${name}=void 0;`).join('');
  }
}
