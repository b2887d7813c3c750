/**
 * A self-contained Lua 5.1: globals with the standard libraries, a compiler, and a machine that
 * runs one script at a time.
 *
 *   source ──▶ lexer ──▶ parser ──▶ tree ──▶ writer ──▶ JavaScript ──▶ machine
 *
 * This module knows nothing about its host, the program that embeds it. The host adds its functions
 * to `globals`, limits memory, and decides when a script must pause.
 */
import type { ScriptEnvironment } from './bindings.ts';
import { type Compiler, compile } from './compiler.ts';
import { type Allowance, Heap } from './heap.ts';
import type { Library } from './library/arguments.ts';
import { baseLibrary } from './library/base.ts';
import { bitLibrary } from './library/bit.ts';
import { coroutineLibrary } from './library/coroutine.ts';
import { type JsonSettings, jsonPinnedInstances, jsonTable } from './library/json.ts';
import { mathLibrary, type Random } from './library/math.ts';
import { messagePackLibrary } from './library/message-pack.ts';
import { stringLibrary } from './library/string.ts';
import { structLibrary } from './library/struct.ts';
import { tableLibrary } from './library/table.ts';
import { type Linkage, linkageOf } from './linkage.ts';
import { Machine } from './machine.ts';
import { Operators } from './operators.ts';
import { RecordBuilder } from './record.ts';
import { State } from './state.ts';
import { LuaTable } from './table.ts';
import { type LineListener, Tracer } from './trace.ts';
import type { LuaFunction, LuaValue } from './value.ts';

export interface LuaOptions {
  /** Notified at the start of each line. */
  readonly listener?: LineListener;
  readonly allowance: Allowance;
  readonly json: JsonSettings;
  readonly random: Random;
  /** Maps an error to the value that `pcall` returns for it. */
  readonly caught: (error: LuaValue) => LuaValue;
}

export class Lua {
  readonly globals: LuaTable;
  readonly heap: Heap;
  readonly operators: Operators;
  readonly machine: Machine;
  readonly tracer: Tracer | undefined;
  readonly state: State;
  readonly #linkage: Linkage;

  constructor({ allowance, json, caught, listener, random }: LuaOptions) {
    this.heap = new Heap(allowance);
    this.state = new State(this.heap);
    this.operators = new Operators(this.state);
    this.machine = new Machine(this.state);
    this.globals = new LuaTable(this.heap, 0, 0);
    const { globals, heap, machine, operators, state } = this;
    this.#linkage = linkageOf(state, operators);
    this.tracer = listener === undefined ? undefined : new Tracer(machine, state, listener);
    const compile = (text: string, name: string): LuaFunction => this.compile(text, name);
    globals.set('_G', globals);
    globals.set('_VERSION', 'Lua 5.1');
    this.#add(globals, baseLibrary({ state, operators, compile, globals, caught }));
    this.addLibrary('coroutine', coroutineLibrary(machine, state));
    this.addLibrary('table', tableLibrary(state, operators));
    const strings = this.addLibrary('string', stringLibrary(state, operators));
    state.stringMeta = new LuaTable(heap, 0, 1);
    state.stringMeta.set('__index', strings);
    const math = this.addLibrary('math', mathLibrary(random));
    math.set('pi', Math.PI);
    math.set('huge', Infinity);
    this.#addRedisLibraries(json);
  }

  /** Adds the libraries that Redis provides in addition to Lua's own. */
  #addRedisLibraries(json: JsonSettings): void {
    const { heap } = this;
    heap.pinnedInstances.push(new RecordBuilder(heap), ...jsonPinnedInstances(json, heap));
    this.globals.set('cjson', jsonTable(json, heap));
    const cmsgpack = this.addLibrary('cmsgpack', messagePackLibrary(heap));
    cmsgpack.set('_NAME', 'cmsgpack');
    cmsgpack.set('_VERSION', 'lua-cmsgpack 0.4.0');
    this.addLibrary('struct', structLibrary(heap));
    this.addLibrary('bit', bitLibrary);
  }

  /** Registers a library as a global table. */
  addLibrary(name: string, library: Library): LuaTable {
    const table = new LuaTable(this.heap, 0, Object.keys(library).length);
    this.#add(table, library);
    this.globals.set(name, table);
    return table;
  }

  #add(table: LuaTable, library: Library): void {
    for (const [name, value] of Object.entries(library)) table.set(name, value);
  }

  /**
   * Counts work that the host did for the script as `loops` loop iterations, so that the script's
   * next clock check comes sooner.
   */
  spend(loops: number): void {
    this.state.budget -= loops;
  }

  newTable(arraySize: number, hashSize: number): LuaTable {
    return new LuaTable(this.heap, arraySize, hashSize);
  }

  /**
   * Throws a `LuaError` on a syntax error. `name` identifies the chunk in error messages; see
   * `chunk-name.ts` for its format.
   */
  compile(text: string, name: string): LuaFunction {
    return this.compileScript(text, name, undefined);
  }

  /**
   * Compiles a chunk that only the host calls. Apart from setting the script's inputs, the host
   * must not change any read-only table. `env` holds the chunk's global variables.
   */
  compileScript(
    text: string,
    name: string,
    script: ScriptEnvironment | undefined,
    env = this.globals,
  ): LuaFunction {
    return compile(text, name, this.compilerOf(script, env));
  }

  compilerOf(script: ScriptEnvironment | undefined, env = this.globals): Compiler {
    return { linkage: this.#linkage, tracer: this.tracer, env, script };
  }

  /** Runs a function to its end, however long that takes. */
  call(called: LuaFunction, args: readonly LuaValue[]): void {
    this.machine.begin(called, args);
    this.machine.run(() => false);
  }
}
