/**
 * Compiles the source of a Lua chunk. `writer.ts` describes the generated code and explains why a
 * script cannot inject anything into that code.
 */
import { bindingsOf, type ScriptEnvironment } from './bindings.ts';
import { chunkName, nameLengthMax } from './chunk-name.ts';
import { FunctionCode, tooDeep } from './function-code.ts';
import { Lexer } from './lexer.ts';
import type { Linkage } from './linkage.ts';
import { parse } from './parser.ts';
import type { Chunk } from './syntax.ts';
import type { LuaTable } from './table.ts';
import type { Tracer } from './trace.ts';
import { emptyResults, type LuaFunction } from './value.ts';

export interface Compiler {
  readonly linkage: Linkage;
  /** Notified of each line that the script executes. */
  readonly tracer: Tracer | undefined;
  /** The table that holds the chunk's global variables. */
  readonly env: LuaTable;
  /** Enables the optimizations of `bindings.ts`. */
  readonly script: ScriptEnvironment | undefined;
}

/**
 * Returns the main function, or throws a Lua syntax error. No JavaScript is generated until the
 * function is called. See `chunk-name.ts` for `name`.
 */
export function compile(text: string, name: string, compiler: Compiler): LuaFunction {
  const { code } = compileChunk(text, name, compiler, undefined);
  return code.close(compiler.env, emptyResults());
}

/** Like `compile`, but returns the main function's code. See `parse` for `placeholders`. */
export function compileChunk(
  text: string,
  name: string,
  { env, linkage, script, tracer }: Compiler,
  placeholders: ReadonlySet<number> | undefined,
): { readonly code: FunctionCode; readonly pinned: Chunk['pinned'] } {
  const source = chunkName(name, nameLengthMax.syntax);
  try {
    const chunk = parse(new Lexer(text, source, linkage.R.heap), placeholders);
    const context = {
      source: chunkName(name, nameLengthMax.run),
      linkage,
      tracer,
      bindings: tracer === undefined ? bindingsOf(chunk, env, script) : undefined,
      isTemplate: placeholders !== undefined,
    };
    return { code: new FunctionCode(chunk.body, context, true), pinned: chunk.pinned };
  } catch (error) {
    if (error instanceof RangeError) throw tooDeep(source);
    throw error;
  }
}
