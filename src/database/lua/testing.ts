/** Test helpers that run a program as the `lua` interpreter would, and return its output. */
import { type Compiler, compile, compileChunk } from './compiler.ts';
import { LuaError } from './error.ts';
import { Lexer, tokens } from './lexer.ts';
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
  readonly pauseCount: number;
}

/** How a program is run. */
export interface RunMode {
  /** True to run it as a function that a chunk has returned, as FCALL does. */
  readonly isFunction: boolean;
  /** True to pause it wherever it can pause. */
  readonly pauses: boolean;
  /** True to compile it with a placeholder for every literal that can have one. */
  readonly isTemplate?: boolean;
}

export const runModes: readonly RunMode[] = [
  ...[false, true].flatMap((isFunction) => [false, true].map((pauses) => ({ isFunction, pauses }))),
  { isFunction: false, pauses: true, isTemplate: true },
];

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
  let pauseCount = 0;
  try {
    const source = options.isFunction === true ? `return function(...) ${text}\nend` : text;
    const compiler = lua.compilerOf({ globals: lua.globals, inputs: [] });
    let main = (options.isTemplate === true ? compileTemplate : compile)(
      source,
      `@${name}`,
      compiler,
    );
    if (options.isFunction === true) {
      lua.call(main, []);
      main = first(lua.machine.results) as LuaFunction;
    }
    if (options.pauses === true) lua.state.fullBudget = 0;
    lua.machine.begin(main, []);
    while (!lua.machine.run(() => options.pauses === true)) pauseCount++;
  } catch (error) {
    if (error instanceof Stop) stopped = error.reason;
    else if (error instanceof LuaError) lines.push(`error: ${describe(error.value, lua.heap)}`);
    else throw error;
  }
  return { output: lines.map((line) => `${line}\n`).join(''), stopped, pauseCount };
}

function compileTemplate(text: string, name: string, compiler: Compiler): LuaFunction {
  // Throws the first syntax error.
  compileChunk(text, name, compiler, undefined);
  const literals: unknown[] = [];
  const lexer = new Lexer(text, name, compiler.linkage.R.heap);
  for (; lexer.token !== tokens.end; lexer.next()) {
    if (lexer.token === tokens.number || lexer.token === tokens.string) literals.push(lexer.value);
  }
  const placeholders = new Set(literals.keys());
  for (const index of compileChunk(text, name, compiler, placeholders).pinned) {
    placeholders.delete(index);
  }
  const { code } = compileChunk(text, name, compiler, placeholders);
  return code.close(compiler.env, literals).prepare();
}
