/**
 * Compiles the source of a Lua chunk to a JavaScript function. `writer.ts` describes the generated
 * code and explains why a script cannot inject anything into that code.
 */
import { bindingsOf, type ScriptEnvironment } from './bindings.ts';
import { chunkName, nameLengthMax } from './chunk-name.ts';
import { loadCode } from './code-loader.ts';
import { LuaError } from './error.ts';
import { writeMain } from './function-writer.ts';
import type { Heap } from './heap.ts';
import { type Linkage, recordUnwind } from './linkage.ts';
import { parse } from './parser.ts';
import type { LuaTable } from './table.ts';
import { ChunkTrace, type Tracer } from './trace.ts';
import { LuaFunction, type Run } from './value.ts';
import { ChunkWriter } from './writer.ts';

/** A chunk's code, before it is bound to an environment. */
export interface CompiledChunk {
  readonly run: Run;
  readonly suspends: boolean;
}

export interface Compiler {
  readonly linkage: Linkage;
  /** True to generate code that can pause. False to generate faster code that cannot. */
  readonly canPause: boolean;
  /** Notified of each line that the script executes. Tracing requires `canPause`. */
  readonly tracer: Tracer | undefined;
  /** Enables the optimizations of `bindings.ts`. */
  readonly script?: ScriptEnvironment;
}

export interface ChunkCode {
  readonly code: string;
  readonly writer: ChunkWriter;
}

interface TranslateOptions {
  readonly canPause: boolean;
  readonly traces: boolean;
  readonly heap: Heap;
  readonly script?: ScriptEnvironment | undefined;
}

/**
 * Translates a chunk to JavaScript, or throws a Lua syntax error. See `chunk-name.ts` for `name`.
 */
export function translate(text: string, name: string, options: TranslateOptions): ChunkCode {
  const { canPause, heap, script, traces } = options;
  const source = chunkName(name, nameLengthMax.syntax);
  try {
    const chunk = parse(text, source, heap);
    const writer = new ChunkWriter(
      canPause,
      traces,
      canPause ? undefined : bindingsOf(chunk, script),
    );
    // Sites are the source positions that errors report. Site 0 is a function's initial position.
    writer.site(1, undefined);
    const main = writeMain(writer, chunk.body);
    return { code: `'use strict';${writer.declarations()}return [${main}];`, writer };
  } catch (error) {
    // Code within Lua's own nesting limits may still overflow the JavaScript stack.
    if (error instanceof RangeError) throw tooDeep(source);
    throw error;
  }
}

/** Compiles a chunk and binds it to the functions in `linkage`. */
export function compile(text: string, name: string, compiler: Compiler): CompiledChunk {
  const { canPause, linkage, script, tracer } = compiler;
  const { code, writer } = translate(text, name, {
    canPause,
    traces: tracer !== undefined,
    heap: linkage.R.heap,
    script,
  });
  const source = chunkName(name, nameLengthMax.run);
  const { scopes, sites } = writer;
  const trace = tracer === undefined ? undefined : new ChunkTrace(tracer, source, sites, scopes);
  const pass = (thrown: unknown, site: number): unknown =>
    recordUnwind(thrown, source, sites[site]);
  const names = Object.keys(linkage);
  const values: unknown[] = Object.values(linkage);
  try {
    const build = loadCode(code, ['K', 'H', 'D', 'pass', ...names]);
    if (build === undefined) throw new LuaError('this process may not generate code', 0);
    const [run, suspends] = build(writer.constants, writer.hashes, trace, pass, ...values);
    return { run, suspends };
  } catch (error) {
    if (error instanceof RangeError) throw tooDeep(source);
    throw error;
  }
}

/** Returns the chunk as a function whose global variables are in `env`. */
export function functionOf({ run, suspends }: CompiledChunk, env: LuaTable): LuaFunction {
  return new LuaFunction(run, suspends, env, false);
}

function tooDeep(source: string): LuaError {
  return new LuaError(`${source}:1: chunk has too many syntax levels`, 0);
}
