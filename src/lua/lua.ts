/**
 * A self-contained Lua 5.1: globals with the standard libraries, a compiler, and a machine that
 * runs one script at a time.
 *
 *   source ──▶ lexer ──▶ parser ──▶ tree ──▶ writer ──▶ JavaScript ──▶ machine
 *
 * This module knows nothing about its host, the program that embeds it. The host adds its functions
 * to `globals`, limits memory, and decides when a script must pause.
 */
import { type CompiledChunk, type Compiler, compile, functionOf } from './compiler.ts';
import { type Allowance, Heap } from './heap.ts';
import type { Library } from './library/arguments.ts';
import { baseLibrary, inext, next } from './library/base.ts';
import { bitLibrary } from './library/bit.ts';
import { coroutineLibrary } from './library/coroutine.ts';
import { type JsonSettings, jsonPinnedInstances, jsonTable } from './library/json.ts';
import { mathLibrary, type Random } from './library/math.ts';
import { messagePackLibrary } from './library/message-pack.ts';
import { stringLibrary } from './library/string.ts';
import { structLibrary } from './library/struct.ts';
import { tableLibrary } from './library/table.ts';
import { linkageOf } from './linkage.ts';
import { budgetMax, Machine, runToCompletion } from './machine.ts';
import { Operators, power } from './operators.ts';
import { RecordBuilder } from './record.ts';
import type { State } from './state.ts';
import { Stop } from './stop.ts';
import { LuaTable } from './table.ts';
import { type LineListener, Tracer } from './trace.ts';
import type { LuaFunction, LuaValue } from './value.ts';

export interface LuaOptions {
  /** Makes scripts pausable, at the cost of speed. See `writer.ts`. */
  readonly canPause: boolean;
  /** Notified at the start of each line. Requires `canPause`. */
  readonly listener?: LineListener;
  readonly allowance: Allowance;
  /** Polled while a script that cannot pause is running. Returns true to stop the script. */
  readonly shouldStop: () => boolean;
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
  readonly #canPause: boolean;
  readonly #state: State;
  readonly #compiler: Compiler;

  constructor({ canPause, allowance, shouldStop, json, caught, listener, random }: LuaOptions) {
    this.#canPause = canPause;
    this.heap = new Heap(allowance);
    const { heap } = this;
    this.#state = {
      budget: 0,
      slots: 0,
      steps: undefined,
      heap,
      stringMeta: undefined,
      caller: undefined,
    };
    const state = this.#state;
    this.operators = new Operators(state);
    const { operators } = this;
    this.machine = new Machine(state);
    this.globals = new LuaTable(heap, 0, 0);
    const { globals } = this;
    const tick = (): void => {
      heap.chargeTick();
      if (shouldStop()) throw new Stop('time');
      state.budget = budgetMax;
    };
    const linkage = linkageOf({ state, operators, power, tick, next, inext });
    this.tracer = listener === undefined ? undefined : new Tracer(this.machine, listener);
    this.#compiler = { canPause, linkage, tracer: this.tracer };
    const compiler = (): Compiler => this.#compiler;
    globals.set('_G', globals);
    globals.set('_VERSION', 'Lua 5.1');
    this.#add(
      globals,
      baseLibrary({ canPause, state, operators, next, inext, compiler, globals, caught }),
    );
    this.addLibrary(
      'coroutine',
      coroutineLibrary(() => this.machine, canPause, heap),
    );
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
    for (const [name, value] of Object.entries(library)) {
      table.set(name, this.#canPause ? value : runToCompletion(value));
    }
  }

  /**
   * Counts work that the host did for the script as `loops` loop iterations, so that the script's
   * next clock check comes sooner.
   */
  spend(loops: number): void {
    this.#state.budget -= loops;
  }

  newTable(arraySize: number, hashSize: number): LuaTable {
    return new LuaTable(this.heap, arraySize, hashSize);
  }

  /**
   * Throws a `LuaError` on a syntax error. `name` identifies the chunk in error messages; see
   * `chunk-name.ts` for its format.
   */
  compile(text: string, name: string): CompiledChunk {
    return compile(text, name, this.#compiler);
  }

  /**
   * Compiles a chunk that only the host calls and that keeps no state between runs. `inputs` are
   * the globals that the host sets before each run. Apart from setting those globals, the host must
   * not change any read-only table.
   */
  compileScript(text: string, name: string, inputs: readonly string[]): LuaFunction {
    const script = { globals: this.globals, inputs };
    return this.functionOf(compile(text, name, { ...this.#compiler, script }));
  }

  functionOf(chunk: CompiledChunk): LuaFunction {
    return functionOf(chunk, this.globals);
  }

  /** Runs a function to its end, however long that takes. */
  call(called: LuaFunction, args: readonly LuaValue[]): void {
    const { machine } = this;
    if (!machine.begin(called, args)) machine.run(() => false);
  }
}
