/**
 * One debugging session (SCRIPT DEBUG, then EVAL). The client's connection is attached to the
 * debugger until the script ends, and is then closed.
 *
 *   EVAL ──▶ runs ──▶ stopped: logs to the client ◀──▶ commands of the debugger
 *             ▲ └──▶ ended: <endsession>, the reply, the end of the connection
 *             └───────────────┘ step, continue
 *
 * (1) The script runs in short time slices, between which the server handles other events. In
 *     `apart` mode (SCRIPT DEBUG YES), other clients are served and do not see the script's
 *     changes, which go to private copies of the keys (`Overlay`). In `sync` mode, other clients
 *     wait, and the changes are propagated to replicas and the AOF as one atomic unit.
 * (2) Time is frozen for the script.
 */
import type { Context } from '../../engine/context.ts';
import type { Engine } from '../../engine/engine.ts';
import { frame } from '../../engine/frame.ts';
import type { Inflow } from '../../engine/session.ts';
import { unnoticed } from '../../engine/unnoticed.ts';
import { LuaError } from '../../lua/error.ts';
import { JsonSettings } from '../../lua/library/json.ts';
import { Random } from '../../lua/library/math.ts';
import type { Lua } from '../../lua/lua.ts';
import { Stop } from '../../lua/stop.ts';
import { first } from '../../lua/value.ts';
import { replyResult, replyScriptFailure } from '../answer.ts';
import { errorTable } from '../reply-value.ts';
import type { ScriptRun } from '../run.ts';
import { busyText, type ScriptMachine } from '../runner.ts';
import { newScriptLua } from '../script-lua.ts';
import { setArguments } from '../scripts.ts';
import { CommandReader } from './command-reader.ts';
import { DebugCalls } from './debug-calls.ts';
import { Debugger } from './debugger.ts';
import { Overlay } from './overlay.ts';

/**
 * `apart` is SCRIPT DEBUG YES: the script's changes are rolled back, and other clients are served
 * meanwhile. `sync` is SCRIPT DEBUG SYNC: the changes are kept, and other clients wait.
 */
export type DebugMode = 'apart' | 'sync';

const sliceUs = 4000;
/** How long the script can run before the debugger stops it, if `busy-reply-threshold` is 0. */
const timeoutMsDefault = 5000;
const chunkName = '@user_script';

export interface DebuggedScript {
  readonly mode: DebugMode;
  /** `text` is the source code as sent, and `body` is the same code without its shebang. */
  readonly text: string;
  readonly body: string;
  readonly run: ScriptRun;
  readonly keys: readonly string[];
  readonly values: readonly string[];
}

export class DebugSession implements Inflow {
  readonly run: ScriptRun;
  readonly #engine: Engine;
  readonly #machine: ScriptMachine;
  readonly #mode: DebugMode;
  readonly #debugger: Debugger;
  readonly #overlay: Overlay | undefined;
  readonly #calls: DebugCalls;
  readonly #lua: Lua;
  readonly #input = new CommandReader();
  readonly #ended: () => void;
  readonly #wallUs: number;
  /** Sends the script's result. */
  #sendResult: () => void = () => undefined;
  #isEnded = false;
  /** When the script last resumed. */
  #resumedUs = 0;
  #sliceEndUs = 0;
  #isSliceScheduled = false;
  /** True if data has arrived since the input was last drained. */
  #hasNewInput = false;

  /**
   * Throws a `LuaError` if the script does not compile. `ended` is called once, when the session
   * ends.
   */
  constructor(ctx: Context, machine: ScriptMachine, script: DebuggedScript, ended: () => void) {
    const { engine } = ctx;
    const { body, keys, mode, run, text, values } = script;
    this.#engine = engine;
    this.#machine = machine;
    this.#mode = mode;
    this.#ended = ended;
    this.run = run;
    this.#wallUs = engine.time.wallUs(run.startedUs);
    this.#debugger = new Debugger(text, () => machine.monotonicUs() >= this.#deadlineUs);
    this.#overlay = mode === 'apart' ? new Overlay(engine.keyspace) : undefined;
    this.#calls = new DebugCalls(engine, this.#debugger, this.#overlay);
    this.#calls.begin(run.caller);
    const host = {
      engine,
      calls: this.#calls,
      run,
      failed: (text: string) => this.#debugger.libraryFailed(text),
    };
    const options = {
      allowance: machine.allowance,
      json: new JsonSettings(),
      random: new Random(),
      listener: this.#debugger,
    };
    this.#lua = newScriptLua(options, host, this.#debugger.library);
    this.#debugger.lua = this.#lua;
    setArguments(this.#lua, [...keys], [...values]);
    const main = this.#lua.compile(body, chunkName);
    this.#lua.machine.begin(main, []);
  }

  /** Blocks the client's command and schedules the script. */
  begin(): void {
    const { caller } = this.run;
    const engine = this.#engine;
    engine.blockWithoutKeys(caller, {
      timeoutMs: 0,
      ignoresClientUnblock: true,
      ended: () => this.#reply(),
    });
    caller.carrier.divert?.(this);
    if (this.#mode === 'sync') {
      engine.gates.busy = busyText(this.run);
      engine.gates.set('debug', true);
    }
    this.#resumedUs = this.#machine.monotonicUs();
    this.#scheduleSlice();
  }

  received(bytes: Uint8Array): void {
    this.#input.add(bytes);
    this.#hasNewInput = true;
    if (this.#debugger.isStopped) this.#scheduleSlice();
  }

  /**
   * Called when the client disconnects. A `sync` script runs to completion, and an `apart` script
   * is discarded.
   */
  closed(): void {
    if (this.#isEnded) return;
    this.#debugger.leave();
    if (this.#mode === 'apart') this.#end();
    else this.#scheduleSlice();
  }

  kill(): void {
    this.#raise('Script killed by user with SCRIPT KILL...');
  }

  get #deadlineUs(): number {
    const ms = this.#engine.config.integer('busy-reply-threshold');
    return this.#resumedUs + (ms === 0 ? timeoutMsDefault : ms) * 1000;
  }

  #scheduleSlice(): void {
    if (this.#isSliceScheduled) return;
    this.#isSliceScheduled = true;
    this.#machine.scheduleSlice(this.#slice);
  }

  readonly #slice = (): void => {
    const engine = this.#engine;
    this.#isSliceScheduled = false;
    if (this.#isEnded) return;
    // Wait while another script is busy or a data set is being loaded.
    if (this.#mode === 'apart' && (engine.gates.busy !== undefined || engine.isLoading)) {
      this.#scheduleSlice();
      return;
    }
    this.#sliceEndUs = this.#machine.monotonicUs() + sliceUs;
    const hasEnded = this.#mode === 'apart' ? this.#workAsync() : this.#workInSync();
    if (hasEnded) {
      this.#end();
      return;
    }
    if (this.#debugger.isStopped) this.#flushLogs();
    if (!this.#debugger.isStopped || this.#hasNewInput) this.#scheduleSlice();
  };

  #workAsync(): boolean {
    let hasEnded = false;
    unnoticed(this.#engine, () => {
      this.#overlay?.exchange();
      try {
        hasEnded = this.#work();
      } finally {
        this.#overlay?.exchange();
      }
    });
    return hasEnded;
  }

  #workInSync(): boolean {
    const engine = this.#engine;
    engine.feed?.resumeUnit();
    const hasEnded = this.#work();
    if (!hasEnded) engine.feed?.holdUnit();
    engine.propagation.settle();
    return hasEnded;
  }

  /**
   * Processes debugger commands and runs the script for one time slice. Returns true if the script
   * has ended.
   */
  #work(): boolean {
    const engine = this.#engine;
    const { keyspace } = engine;
    const { nowMs } = keyspace;
    const { session } = this.#calls;
    let hasEnded = false;
    keyspace.setTime(this.run.startedMs);
    engine.time.holdForScript(this.#wallUs, Infinity);
    engine.running = session;
    frame(engine, session, () => {
      hasEnded = this.#advance();
    });
    engine.running = undefined;
    keyspace.setTime(nowMs);
    return hasEnded;
  }

  #advance(): boolean {
    if (this.#debugger.isStopped) this.#executeCommands();
    if (this.#debugger.isStopped) return false;
    const { machine } = this.#lua;
    try {
      if (!machine.run(() => this.#shouldStop())) return false;
      this.#sendResult = () => {
        const { resp } = this.#calls.session.reply;
        replyResult(this.#engine, this.run, first(machine.results), resp);
      };
    } catch (error) {
      if (!(error instanceof LuaError || error instanceof Stop)) throw error;
      this.#sendResult = () => replyScriptFailure(this.#engine, this.run, this.#lua, error);
    }
    return true;
  }

  /** Executes debugger commands, each with its own reply, until the script resumes. */
  #executeCommands(): void {
    while (this.#debugger.isStopped) {
      const words = this.#input.next();
      if (words === undefined) {
        this.#hasNewInput = false;
        return;
      }
      if (typeof words === 'string') {
        this.#raise(words);
        return;
      }
      this.#resumedUs = this.#machine.monotonicUs();
      const outcome = this.#debugger.execute(words);
      if (outcome === 'abort') this.#raise('script aborted for user request');
      else if (outcome === 'paused') this.#flushLogs();
    }
  }

  /** Resumes the script and raises an error inside it. */
  #raise(text: string): void {
    const error = new LuaError(errorTable(this.#lua, `ERR ${text}`, false), 0);
    // The current line has not started to run, so set the error's location explicitly.
    error.line = this.#debugger.listing.line;
    error.source = chunkName.slice(1);
    this.#lua.machine.raise(error);
    this.#debugger.isStopped = false;
    this.#scheduleSlice();
  }

  #shouldStop(): boolean {
    if (this.#debugger.isStopped) return true;
    const nowUs = this.#machine.monotonicUs();
    if (nowUs < this.#sliceEndUs) return false;
    if (nowUs < this.#deadlineUs) return true;
    if (this.run.caller.isClosed) {
      this.#raise('timeout during Lua debugging with client closing connection');
    } else this.#debugger.stop('timeout reached, infinite loop?');
    return true;
  }

  /** Sends the log lines as an array of simple strings. */
  #flushLogs(): void {
    const { caller } = this.run;
    const logs = this.#debugger.listing.takeLogs();
    if (caller.isClosed || logs.length === 0) return;
    caller.reply.array(logs.length);
    for (const line of logs) caller.reply.simple(line.replace(/[\r\n]/g, ' '));
    caller.carrier.wake();
  }

  #end(): void {
    const engine = this.#engine;
    const { caller } = this.run;
    this.#isEnded = true;
    if (this.#mode === 'sync') {
      engine.gates.busy = undefined;
      engine.gates.set('debug', false);
    }
    this.#overlay?.drop();
    caller.carrier.divert?.(undefined);
    if (caller.blocked !== undefined) {
      engine.unblock(caller, undefined);
      caller.carrier.close('afterReplies');
    }
    this.#ended();
    engine.commandEnds();
    if (this.#mode === 'sync') engine.waits.retry('debugger');
    if (engine.blocking.hasReady) engine.blocking.serve();
  }

  /** Sends the remaining log lines, then the reply of EVAL. */
  #reply(): void {
    this.#debugger.listing.logAlways('<endsession>');
    this.#flushLogs();
    this.#sendResult();
  }
}
