/**
 * Runs scripts and functions. The runner sets up the context for the commands that a script calls
 * (engine/frame.ts), freezes the time that the script sees, and sends the script's reply. A slow
 * script runs in short time slices, between which the server replies BUSY to other clients.
 *
 * (1) Only one script runs at a time, and its changes are propagated to replicas and the AOF as one
 *     atomic unit.
 * (2) Every slice runs on behalf of the caller, as the first one does. Client-side caching, CLIENT
 *     NO-TOUCH, WAIT and the ACL log all depend on the client whose command is running.
 */
import { keepArgs } from '../engine/command-queue.ts';
import type { Engine } from '../engine/engine.ts';
import { frame } from '../engine/frame.ts';
import { fail } from '../engine/reply-error.ts';
import type { Session } from '../engine/session.ts';
import { LuaError } from '../lua/error.ts';
import type { Allowance } from '../lua/heap.ts';
import type { JsonSettings } from '../lua/library/json.ts';
import { Random } from '../lua/library/math.ts';
import type { Lua } from '../lua/lua.ts';
import { Stop } from '../lua/stop.ts';
import { first, type LuaFunction, type LuaValue } from '../lua/value.ts';
import { replyResult, replyScriptFailure } from './answer.ts';
import { ScriptCalls } from './calls.ts';
import type { ScriptHost } from './redis-library.ts';
import { errorTable } from './reply-value.ts';
import type { ScriptRun } from './run.ts';
import { newScriptLua } from './script-lua.ts';

/** The services that scripts need from the process: a clock, a memory budget and a scheduler. */
export interface ScriptMachine {
  readonly monotonicUs: () => number;
  readonly allowance: Allowance;
  /** Schedules `slice` to run later, as a separate event. */
  readonly scheduleSlice: (slice: () => void) => void;
}

/** Duration of one time slice of a slow script. Other clients wait this long for a BUSY reply. */
const sliceUs = 4000;

export class ScriptRunner {
  readonly random = new Random();
  /** Set by tests, to make a script check the clock at every call and loop iteration. */
  checksAlways = false;
  readonly calls: ScriptCalls;
  readonly #engine: Engine;
  readonly machine: ScriptMachine;
  /** Kills the script that the debugger is running. */
  #kill: (() => void) | undefined;
  readonly #host: ScriptHost;
  #run: ScriptRun | undefined;
  /** The Lua state of the running script. */
  #lua: Lua | undefined;
  /** The error that ended the script, if any. */
  #failure: LuaError | Stop | undefined;
  #isPaused = false;
  /** True if the caller sent CLIENT CACHING just before the slow script. */
  #isAfterClientCaching = false;
  #thresholdUs = 0;
  /** When the current slice ends. */
  #sliceEndUs = 0;

  constructor(engine: Engine, machine: ScriptMachine) {
    this.#engine = engine;
    this.machine = machine;
    this.calls = new ScriptCalls(engine);
    this.#host = new RunnerHost(engine, this);
    engine.config.watch(['busy-reply-threshold'], () => {
      this.#thresholdUs = engine.config.integer('busy-reply-threshold') * 1000;
    });
  }

  /** The running script, if any. */
  get run(): ScriptRun | undefined {
    return this.#run;
  }

  get monotonicUs(): number {
    return this.machine.monotonicUs();
  }

  /** Creates a Lua state. `json` holds the `cjson` settings for its scripts. */
  newLua(json: JsonSettings): Lua {
    const { allowance } = this.machine;
    return newScriptLua({ allowance, json, random: this.random }, this.#host);
  }

  /** Runs a script or a function. If it is slow, it continues in time slices. */
  start(run: ScriptRun, lua: Lua, called: LuaFunction, args: readonly LuaValue[]): void {
    const { caller } = run;
    this.#lua = lua;
    if (this.checksAlways) lua.state.fullBudget = 0;
    lua.machine.begin(called, args);
    this.#run = run;
    this.calls.begin(caller);
    const { time } = this.#engine;
    const busyFromUs = this.#thresholdUs > 0 ? run.startedUs + this.#thresholdUs : Infinity;
    time.holdForScript(time.wallUs(run.startedUs), busyFromUs);
    // A script in a transaction or in the replication stream cannot pause, because the commands
    // after it do not wait.
    this.#sliceEndUs = caller.deniesBlocking || caller.isPrimary ? Infinity : busyFromUs;
    this.#isPaused = false;
    try {
      frame(this.#engine, this.calls.session, this.#advance);
    } finally {
      if (!this.#isPaused) this.#ended();
    }
    if (this.#isPaused) this.#becomeBusy(run);
  }

  /** Registers the script being debugged as the running script. `kill` terminates that script. */
  attachDebugged(run: ScriptRun, kill: () => void): void {
    this.#run = run;
    this.#kill = kill;
  }

  detachDebugged(): void {
    this.#run = undefined;
    this.#kill = undefined;
  }

  #ended(): void {
    this.#run = undefined;
    this.#lua?.machine.takeResults();
    this.#lua = undefined;
    this.#failure = undefined;
  }

  /** Runs the script until it ends or must pause. A slow script replies when it is unblocked. */
  readonly #advance = (): void => {
    const lua = this.#lua as Lua;
    this.#isPaused = false;
    try {
      if (this.#run?.isKilled === true) this.#killed(lua);
      this.#isPaused = !lua.machine.run(this.#shouldStop);
    } catch (error) {
      if (!(error instanceof LuaError || error instanceof Stop)) throw error;
      this.#failure = error;
    }
    if (!this.#isPaused && this.#engine.gates.busy === undefined) this.#reply();
  };

  /** Blocks the caller, makes other clients get BUSY, and continues the script in slices. */
  #becomeBusy(run: ScriptRun): void {
    const engine = this.#engine;
    const { caller, isFunction, name, startedUs } = run;
    const ms = Math.floor((this.machine.monotonicUs() - startedUs) / 1000);
    engine.log(
      'warning',
      `Slow script detected: still in execution after ${ms} milliseconds. You can try killing ` +
        `the script using the ${isFunction ? 'FUNCTION' : 'SCRIPT'} KILL command. Script name ` +
        `is: ${name}.`,
    );
    if (isFunction) run.request = keepArgs(run.command, engine.context.args);
    this.#isAfterClientCaching = caller.tracking?.isAfterClientCaching === true;
    engine.gates.busy = busyText(run);
    engine.feed?.holdUnit();
    engine.blockWithoutKeys(caller, {
      timeoutMs: 0,
      ignoresClientUnblock: true,
      ended: () => {
        const { errorReplies } = engine.stats;
        if (!this.#isPaused) this.#reply();
        if (engine.stats.errorReplies > errorReplies)
          engine.stats.commands.failed[run.command.id]++;
      },
    });
    this.machine.scheduleSlice(this.#slice);
  }

  readonly #slice = (): void => {
    const engine = this.#engine;
    const run = this.#run;
    if (run === undefined || engine.gates.busy === undefined) return;
    const { keyspace } = engine;
    const { nowMs } = keyspace;
    const startUs = this.machine.monotonicUs();
    this.#sliceEndUs = startUs + sliceUs;
    engine.feed?.resumeUnit();
    // Time is frozen for a script.
    keyspace.setTime(run.startedMs);
    this.#advanceFor(run.caller);
    run.caller.blockedUs += this.machine.monotonicUs() - startUs;
    keyspace.setTime(nowMs);
    if (this.#isPaused) {
      engine.feed?.holdUnit();
      engine.propagation.settle();
      this.machine.scheduleSlice(this.#slice);
      return;
    }
    engine.gates.busy = undefined;
    // Other clients' commands have replaced the context. The unit belongs to the caller, whose WAIT
    // must include it.
    engine.context.session = run.caller;
    engine.context.command = run.command;
    engine.propagation.settle();
    // The client may have disconnected in the meantime.
    if (run.caller.blocked !== undefined) {
      const { caller, hasWritten } = run;
      const mark = caller.isMuted ? -1 : caller.reply.mark();
      if (hasWritten) engine.writeWatch?.wrote(caller, mark, true);
      engine.unblock(caller, undefined);
    }
    this.#ended();
    engine.commandEnds();
    if (engine.blocking.hasReady) engine.blocking.serve();
  };

  /** See (2). */
  #advanceFor(caller: Session): void {
    const engine = this.#engine;
    const { tracking } = caller;
    // The effect of CLIENT CACHING ended when the command's handler returned.
    if (tracking !== undefined) tracking.isAfterClientCaching = this.#isAfterClientCaching;
    // A client that has disconnected is no longer blocked, and nothing may be charged to it.
    engine.running = caller.blocked === undefined ? this.calls.session : caller;
    frame(engine, this.calls.session, this.#advance);
    engine.running = undefined;
    if (tracking !== undefined) tracking.isAfterClientCaching = false;
  }

  #killed(lua: Lua): never {
    this.#engine.log('notice', 'Lua script killed by user with SCRIPT KILL.');
    const text = 'ERR Script killed by user with SCRIPT KILL...';
    const error = new LuaError(errorTable(lua, text, false), 0);
    lua.machine.abort(error);
    throw error;
  }

  /** Kills the running script. `isFunction` is true for FUNCTION KILL. */
  kill(isFunction: boolean): void {
    const run = this.#run;
    if (run === undefined) {
      fail('NOTBUSY No scripts in execution right now.');
      return;
    }
    if (run.hasWritten) {
      fail(
        'UNKILLABLE Sorry the script already executed write commands against the dataset. You ' +
          'can either wait the script termination or kill the server in a hard way using the ' +
          'SHUTDOWN NOSAVE command.',
      );
    }
    if (run.isFunction !== isFunction) fail(busyText(run));
    run.isKilled = true;
    this.#kill?.();
  }

  /** Ends a slow script at once, even if it has written. The caller must discard the data set. */
  abort(): void {
    if (this.#run === undefined) return;
    this.#run.isKilled = true;
    this.#slice();
  }

  readonly #shouldStop = (): boolean =>
    this.#sliceEndUs !== Infinity && this.machine.monotonicUs() >= this.#sliceEndUs;

  #reply(): void {
    const lua = this.#lua as Lua;
    const run = this.#run as ScriptRun;
    if (this.#failure !== undefined) replyScriptFailure(this.#engine, run, lua, this.#failure);
    else replyResult(this.#engine, run, first(lua.machine.results), this.calls.session.reply.resp);
  }
}

/** A class, because V8 stores an object literal with a getter as a slow dictionary. */
class RunnerHost implements ScriptHost {
  readonly engine: Engine;
  readonly calls: ScriptCalls;
  readonly #runner: ScriptRunner;

  constructor(engine: Engine, runner: ScriptRunner) {
    this.engine = engine;
    this.calls = runner.calls;
    this.#runner = runner;
  }

  get run(): ScriptRun {
    return this.#runner.run as ScriptRun;
  }
}

/** Returns the error that other clients get while a slow script runs. */
export function busyText({ isFunction }: ScriptRun): string {
  return isFunction
    ? `BUSY Redis is busy running a script. You can only call FUNCTION KILL or SHUTDOWN NOSAVE.`
    : `BUSY Redis is busy running a script. You can only call SCRIPT KILL or SHUTDOWN NOSAVE.`;
}
