/**
 * Compiles and runs EVAL scripts.
 *
 * (1) No state passes from one script to the next, because globals are read-only.
 */

import { latin1, latin1Words } from '../../common/base/bytes.ts';
import { sha1OfText } from '../../common/base/sha1.ts';
import type { Args } from '../engine/args.ts';
import type { Context } from '../engine/context.ts';
import type { Engine } from '../engine/engine.ts';
import { requireDefinitionRoom } from '../engine/large-requests/heap-guard.ts';
import { fail } from '../engine/reply-error.ts';
import { LuaError } from '../lua/error.ts';
import { JsonSettings } from '../lua/library/json.ts';
import type { Lua } from '../lua/lua.ts';
import { hashOfString, LuaTable } from '../lua/table.ts';
import { Templates } from '../lua/templates.ts';
import { emptyResults, type LuaFunction } from '../lua/value.ts';
import { admit, isReadOnlyVariant } from './admission.ts';
import { requireHeapSpace, rethrowAsReply } from './memory-refusal.ts';
import { newRun, type ScriptRun } from './run.ts';
import type { ScriptRunner } from './runner.ts';
import { cachedBytes, type Script, ScriptCache } from './script-cache.ts';
import { readShebang } from './shebang.ts';

type ScriptsEngine = Pick<
  Engine,
  'cluster' | 'heapUse' | 'memoryLimit' | 'role' | 'stopwatch' | 'writeRefusal'
>;

const chunkName = '@user_script';
const inputs = ['KEYS', 'ARGV'];
/** With more scripts than this, a client is probably writing its values into their text. */
const usualScriptsMax = 100;
/** The share of the heap for the text of scripts that were only sent with EVAL. */
const evalTextShareMax = 1 / 16;

export class Scripts {
  readonly #engine: ScriptsEngine;
  readonly #runner: ScriptRunner;
  readonly cache = new ScriptCache();
  #state: Lua | undefined;
  #templates: Templates | undefined;

  constructor(engine: ScriptsEngine, runner: ScriptRunner) {
    this.#engine = engine;
    this.#runner = runner;
    engine.heapUse.definitions.set('scripts', () => this.cache.keptBytes);
    engine.heapUse.dropCode = () => {
      const hadTemplates = this.#templates !== undefined;
      this.#templates = undefined;
      return this.cache.compiled.drop() || hadTemplates;
    };
  }

  /** Returns the argument that holds the script's source code. */
  textOf(args: Args, index: number): string {
    requireHeapSpace(this.#runner.machine.allowance, args);
    return args.longText(index);
  }

  /** Like `load`, for a client, whose script can be refused. */
  loadFor(ctx: Context, text: string): Script {
    const script = this.take(text);
    if (this.cache.isEvictable(script)) {
      this.cache.use(script);
      this.#trim();
      requireDefinitionRoom(ctx, cachedBytes(text), 'scripts');
    }
    this.cache.keep(script);
    return script;
  }

  /** Only clients cause this, because the members of a Raft group must have the same scripts. */
  #trim(): void {
    this.cache.trim(this.#engine.heapUse.limitBytes * evalTextShareMax);
  }

  /** Returns the cached script, compiling it if necessary, and keeps it until SCRIPT FLUSH. */
  load(text: string): Script {
    const script = this.take(text);
    this.cache.keep(script);
    return script;
  }

  /**
   * Returns the cached script for EVAL, compiling it if necessary. Unlike `load`, this does not
   * protect the script from being evicted from the cache.
   */
  take(text: string): Script {
    const recent = this.cache.findText(text);
    if (recent !== undefined) return recent;
    const script = this.#takeBySha(text);
    this.cache.noteText(script);
    return script;
  }

  #takeBySha(text: string): Script {
    const sha = sha1OfText(text);
    const known = this.cache.find(sha);
    if (known !== undefined) return known;
    const { body, flags } = readShebang(text);
    const main = this.#compile(body);
    const script: Script = {
      sha,
      shaWords: latin1Words(sha),
      text,
      body,
      flags,
      main: undefined,
      runs: 0,
      lastUse: 0,
    };
    this.#keepCode(script, main);
    this.cache.add(script);
    return script;
  }

  #keepCode(script: Script, main: LuaFunction): void {
    this.cache.compiled.add(script, main, this.#engine.heapUse.codeBytesMax);
  }

  flush(): void {
    this.cache.clear();
    this.#state = undefined;
    this.#templates = undefined;
  }

  /** Created on first use, because most servers never run a script. */
  get #lua(): Lua {
    this.#state ??= this.#runner.newLua(new JsonSettings());
    return this.#state;
  }

  #compile(body: string): LuaFunction {
    try {
      const lua = this.#lua;
      // The cache keeps the text, and the syntax tree copies names and literals.
      lua.heap.reserve(2 * body.length);
      const script = { globals: lua.globals, inputs };
      if (this.cache.size <= usualScriptsMax) return lua.compileScript(body, chunkName, script);
      this.#templates ??= new Templates(chunkName, lua.compilerOf(script));
      return this.#templates.compile(body);
    } catch (error) {
      if (!(error instanceof LuaError)) rethrowAsReply(error);
      return fail(`ERR Error compiling script (new function): ${String(error.value)}`);
    }
  }

  /**
   * Compiles a script that the debugger will run, and checks that the script is allowed to start.
   */
  prepare(ctx: Context, text: string): { readonly body: string; readonly run: ScriptRun } {
    const script = this.take(text);
    return { body: script.body, run: this.#admit(ctx, script) };
  }

  #admit(ctx: Context, { flags, sha }: Script): ScriptRun {
    const isReadOnlyCommand = isReadOnlyVariant(ctx.command);
    admit(this.#engine, ctx.session, flags, isReadOnlyCommand);
    const startedUs = this.#engine.stopwatch.lastUs;
    return newRun(ctx, { name: sha, isFunction: false, flags, isReadOnlyCommand, startedUs });
  }

  /** Runs a script on behalf of the client in `ctx`, and replies to that client. */
  eval(ctx: Context, script: Script, keyCount: number): void {
    this.cache.use(script);
    const lua = this.#lua;
    const main = script.main ?? this.#compile(script.body);
    if (script.main === undefined) this.#keepCode(script, main);
    if (script.runs++ === 0) this.#trim();
    const run = this.#admit(ctx, script);
    requireHeapSpace(this.#runner.machine.allowance, ctx.args);
    try {
      const [keys, values] = argumentsOf(ctx, keyCount);
      setArguments(lua, keys, values);
    } catch (error) {
      rethrowAsReply(error);
    }
    this.#runner.start(run, lua, main, emptyResults());
  }
}

/** Index of the first key argument of EVAL and FCALL. */
const firstKey = 3;
/**
 * A request up to this size is converted to a single string, and each argument is then taken as a
 * substring.
 */
const sharedBytesMax = 8192;
/** Fewer arguments are converted faster one by one. */
const sharedCountMin = 3;

/** Splits the script's arguments into keys and other arguments. */
export function argumentsOf({ args }: Context, keyCount: number): [string[], string[]] {
  const start = args.start(Math.min(firstKey, args.count - 1));
  const end = args.end(args.count - 1);
  const isShared = args.count - firstKey >= sharedCountMin && end - start <= sharedBytesMax;
  const whole = isShared ? latin1(args.bytes, start, end) : undefined;
  const keys = new Array<string>(keyCount);
  const values = new Array<string>(args.count - firstKey - keyCount);
  for (let i = firstKey; i < args.count; i++) {
    const text = whole?.slice(args.start(i) - start, args.end(i) - start) ?? args.longText(i);
    if (i < firstKey + keyCount) keys[i - firstKey] = text;
    else values[i - firstKey - keyCount] = text;
  }
  return [keys, values];
}

const keysHash = hashOfString('KEYS');
const valuesHash = hashOfString('ARGV');

/** Sets the global variables KEYS and ARGV. The tables take ownership of the arrays. */
export function setArguments({ globals, heap }: Lua, keys: string[], values: string[]): void {
  globals.setString('KEYS', keysHash, LuaTable.ofList(heap, keys));
  globals.setString('ARGV', valuesHash, LuaTable.ofList(heap, values));
}
