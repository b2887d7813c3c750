/** Loads function libraries and calls their functions. All libraries live in one Lua state. */
import type { Args } from '../engine/args.ts';
import type { Context } from '../engine/context.ts';
import type { Engine } from '../engine/engine.ts';
import { payloadNeeds, valkeyLuaNeed } from '../engine/gates/replica-support.ts';
import { fail, ReplyError } from '../engine/reply-error.ts';
import { LuaError } from '../lua/error.ts';
import { JsonSettings } from '../lua/library/json.ts';
import type { Lua } from '../lua/lua.ts';
import { Stop } from '../lua/stop.ts';
import { LuaTable } from '../lua/table.ts';
import type { LuaFunction, LuaValue } from '../lua/value.ts';
import { admit, isReadOnlyVariant } from './admission.ts';
import {
  type FunctionLibrary,
  type LibraryFunction,
  readMetadata,
  registration,
} from './function-library.ts';
import { Functions } from './functions.ts';
import { requestBytes, requireHeapSpace, rethrowAsReply } from './memory-refusal.ts';
import { addConstants, guarded } from './redis-library.ts';
import { newRun } from './run.ts';
import type { ScriptRunner } from './runner.ts';
import { valkeyTable } from './script-lua.ts';
import { argumentsOf } from './scripts.ts';

type FunctionRunnerEngine = Pick<
  Engine,
  'cluster' | 'heapUse' | 'memoryLimit' | 'role' | 'stopwatch' | 'writeRefusal'
>;

const chunkName = '@user_function';
/** The heap that an empty library takes, with the code of its top level. */
const libraryBytes = 4096;
/** The text, the names and literals in the syntax tree, and the copy that is saved. */
const textCopies = 3;
/** Time limit for loading a library. */
const loadUsMax = 500_000;
/**
 * A library from Valkey may read these while it loads. They name the version whose scripting API
 * Starling has. Running scripts do not see them, so that they do not mistake the server for Valkey.
 */
const valkeyConstants = new Map<string, LuaValue>([
  ['SERVER_NAME', 'starling'],
  ['VALKEY_VERSION', '8.0.0'],
  ['VALKEY_VERSION_NUM', 0x08_00_00],
]);
const ownConstant = 'STARLING_VERSION';

export class FunctionRunner {
  functions = new Functions();
  readonly #engine: FunctionRunnerEngine;
  readonly #runner: ScriptRunner;
  readonly #json = new JsonSettings();
  #runtime: { readonly lua: Lua; readonly env: LuaTable; readonly meta: LuaTable } | undefined;
  /** The library that is being loaded. */
  #loading: FunctionLibrary | undefined;
  #libraryGlobals: LuaTable | undefined;

  constructor(engine: FunctionRunnerEngine, runner: ScriptRunner) {
    this.#engine = engine;
    this.#runner = runner;
    engine.heapUse.definitions.set('functions', () => this.functions.heapBytes);
  }

  /** The source code of all libraries, for persistence and replication. */
  get codes(): string[] {
    return [...this.functions.libraries.values()].map(({ code }) => code);
  }

  clear(): void {
    this.functions.clear();
    Object.assign(this.#json, new JsonSettings());
  }

  /** Replaces all libraries with those of `others`. */
  become(others: Functions): void {
    this.clear();
    this.functions.join(others, false);
  }

  /**
   * Compiles a library and adds it to `into`. Used while a data set is being loaded. If `replaces`
   * is set, the new library replaces an existing one of the same name. Returns an error message on
   * failure.
   */
  take(code: string, replaces: boolean, into = this.functions): string | undefined {
    try {
      const library = this.compile(code, true);
      if (!replaces && into.libraries.has(library.name)) {
        return `ERR Library '${library.name}' already exists`;
      }
      into.add(library);
      return undefined;
    } catch (error) {
      if (error instanceof ReplyError) return error.text;
      throw error;
    }
  }

  /**
   * Returns an argument as a string. Fails if the request's arguments, taken together, do not fit
   * in the heap.
   */
  textOf(args: Args, index: number): string {
    requireHeapSpace(this.#runner.machine.allowance, args);
    return args.longText(index);
  }

  /**
   * Compiles a library and runs its top-level code, without adding the library to `functions`.
   * `isBound` means that the server must accept the library, because it comes from the primary or
   * from stored data. The time limit for loading does not apply to such a library.
   */
  compile(code: string, isBound: boolean): FunctionLibrary {
    const { name, body } = readMetadata(code);
    const { env, lua, meta } = this.#lua;
    const script = { globals: undefined as LuaTable | undefined, inputs: [] };
    // Clients load their library again on each connection. Its code keeps no state.
    const known = this.functions.libraries.get(name);
    let main: LuaFunction;
    const reservedBefore = lua.heap.reserved;
    try {
      lua.heap.reserve(textCopies * code.length);
      main = known?.code === code ? known.main : lua.compileScript(body, chunkName, script, env);
    } catch (error) {
      if (!(error instanceof LuaError)) rethrowAsReply(error);
      return fail(`ERR Error compiling function: ${String(error.value)}`);
    }
    const heapBytes = libraryBytes + lua.heap.reserved - reservedBefore;
    const allocatedBefore = lua.heap.allocated;
    const needs = new Map(main === known?.main ? known.needs : []);
    const library: FunctionLibrary = { name, code, main, functions: new Map(), needs, heapBytes };
    this.#loading = library;
    meta.set('__index', this.#libraryGlobals);
    try {
      this.#register(lua, main, isBound);
    } finally {
      this.#loading = undefined;
      meta.set('__index', lua.globals);
    }
    script.globals = lua.globals;
    library.heapBytes += lua.heap.allocated - allocatedBefore;
    if (main === known?.main) library.heapBytes = known.heapBytes;
    if (library.functions.size === 0) fail('ERR No functions registered');
    return library;
  }

  #register(lua: Lua, main: LuaFunction, isBound: boolean): void {
    const { machine } = lua;
    const endUs = isBound ? Infinity : this.#runner.monotonicUs + loadUsMax;
    try {
      machine.begin(main, []);
      if (machine.run(() => this.#runner.monotonicUs > endUs)) return;
      machine.discard();
    } catch (error) {
      machine.discard();
      if (error instanceof Stop) fail('ERR Error registering functions: not enough memory');
      if (!(error instanceof LuaError)) throw error;
      fail(`ERR Error registering functions: ${messageOf(error.value)}`);
    }
    fail('ERR Error registering functions: ERR FUNCTION LOAD timeout');
  }

  /** Calls the function `found` on behalf of the client in `ctx`, and replies to that client. */
  call(ctx: Context, found: LibraryFunction, keyCount: number): void {
    const isReadOnlyCommand = isReadOnlyVariant(ctx.command);
    admit(this.#engine, ctx.session, found.flags, isReadOnlyCommand);
    const { lua } = this.#lua;
    let args: LuaTable[];
    try {
      // Unlike a script, a library can keep its arguments.
      lua.heap.reserve(requestBytes(ctx.args));
      const lists = argumentsOf(ctx, keyCount);
      args = [LuaTable.ofList(lua.heap, lists[0]), LuaTable.ofList(lua.heap, lists[1])];
    } catch (error) {
      rethrowAsReply(error);
    }
    const run = newRun(ctx, {
      name: found.name,
      isFunction: true,
      flags: found.flags,
      isReadOnlyCommand,
      startedUs: this.#engine.stopwatch.lastUs,
    });
    this.#runner.start(run, lua, found.run, args);
  }

  /**
   * The Lua state of all libraries, created on first use. Library code reads global variables
   * through `env`, a separate read-only table that forwards lookups to the script globals. While a
   * library is being loaded, lookups go to `#libraryGlobals` instead.
   */
  get #lua(): { readonly lua: Lua; readonly env: LuaTable; readonly meta: LuaTable } {
    if (this.#runtime !== undefined) return this.#runtime;
    const lua = this.#runner.newLua(this.#json);
    const env = lua.newTable(0, 0);
    const meta = lua.newTable(0, 1);
    meta.set('__index', lua.globals);
    meta.isReadOnly = true;
    env.meta = meta;
    env.isReadOnly = true;
    const redis = lua.newTable(0, 0);
    redis.set(
      'register_function',
      registration(lua, () => this.#loading),
    );
    redis.set('log', (lua.globals.get('redis') as LuaTable).get('log'));
    addConstants(redis);
    // The names that Redis lacks are not stored in the tables, so that their use is noticed.
    const version = redis.get(ownConstant);
    redis.set(ownConstant, undefined);
    const shown = guarded(lua, redis, (name) =>
      name === ownConstant
        ? this.#used(payloadNeeds.starling, name, version)
        : this.#used(valkeyLuaNeed, name, valkeyConstants.get(name)),
    );
    const globals = lua.newTable(0, 1);
    globals.set('redis', shown);
    this.#libraryGlobals = guarded(lua, globals, (name) =>
      name === valkeyTable ? this.#used(valkeyLuaNeed, name, shown) : undefined,
    );
    this.#runtime = { lua, env, meta };
    return this.#runtime;
  }

  #used(need: string, name: string, value: LuaValue): LuaValue {
    if (value !== undefined) this.#loading?.needs.set(need, name);
    return value;
  }
}

function messageOf(value: LuaValue): string {
  const text = value instanceof LuaTable ? value.get('err') : undefined;
  return text === undefined ? `ERR ${String(value)}` : String(text);
}
