/** Test helpers that run a program as the `lua` interpreter would, and return its output. */
import { LuaError } from './error.ts';
import { plain } from './library/arguments.ts';
import { describe } from './library/base.ts';
import { JsonSettings } from './library/json.ts';
import { Random } from './library/math.ts';
import { Lua, type LuaOptions } from './lua.ts';
import { Stop } from './stop.ts';
import { emptyResults, first, type LuaFunction } from './value.ts';

const largeAllowance = 2 ** 30;

export function newLua(options: Partial<LuaOptions>): Lua {
  const json = new JsonSettings();
  return new Lua({
    allowance: () => largeAllowance,
    json,
    random: new Random(),
    caught: (error) => error,
    ...options,
  });
}

export interface Printed {
  readonly output: string;
  /** The reason why the script was terminated early (`stop.ts`), or undefined if it was not. */
  readonly stopped: Stop['reason'] | undefined;
}

/** How a program is run. */
export interface RunMode {
  /** True to run it as a function that a chunk has returned, as FCALL does. */
  readonly isFunction: boolean;
  /** True to pause it wherever it can pause. */
  readonly pauses: boolean;
}

export const runModes: readonly RunMode[] = [false, true].flatMap((isFunction) =>
  [false, true].map((pauses) => ({ isFunction, pauses })),
);

/**
 * Runs a program and returns its output, including any uncaught error. `name` is the file name for
 * error messages.
 */
export function print(text: string, name: string, options: Partial<LuaOptions & RunMode>): Printed {
  const lua = newLua(options);
  const lines: string[] = [];
  const show = plain((...args) => {
    lines.push(args.map((value) => describe(value, lua.heap)).join('\t'));
    return emptyResults();
  });
  lua.globals.set('print', show);
  let stopped: Stop['reason'] | undefined;
  try {
    const source = options.isFunction === true ? `return function(...) ${text}\nend` : text;
    let main = lua.compileScript(source, `@${name}`, { globals: lua.globals, inputs: [] });
    if (options.isFunction === true) {
      lua.call(main, []);
      main = first(lua.machine.results) as LuaFunction;
    }
    if (options.pauses === true) lua.state.fullBudget = 0;
    lua.machine.begin(main, []);
    let isDone = false;
    while (!isDone) isDone = lua.machine.run(() => options.pauses === true);
  } catch (error) {
    if (error instanceof Stop) stopped = error.reason;
    else if (error instanceof LuaError) lines.push(`error: ${describe(error.value, lua.heap)}`);
    else throw error;
  }
  return { output: lines.map((line) => `${line}\n`).join(''), stopped };
}
