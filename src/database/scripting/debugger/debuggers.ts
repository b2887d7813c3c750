/** Tracks each client's debug mode (SCRIPT DEBUG) and the running debugging sessions. */
import type { Context } from '../../engine/context.ts';
import type { Engine } from '../../engine/engine.ts';
import { replyError } from '../../engine/execute.ts';
import { fail, ReplyError } from '../../engine/reply-error.ts';
import type { Session } from '../../engine/session.ts';
import { LuaError } from '../../lua/error.ts';
import { rethrowAsReply } from '../memory-refusal.ts';
import type { ScriptRunner } from '../runner.ts';
import { argumentsOf, type Scripts } from '../scripts.ts';
import { type DebuggedScript, type DebugMode, DebugSession } from './debug-session.ts';

/** The number of debugging sessions is limited, because each needs its own Lua state. */
const sessionsMax = 16;

export class Debuggers {
  readonly #engine: Engine;
  readonly #runner: ScriptRunner;
  readonly #scripts: Scripts;
  readonly #modes = new WeakMap<Session, DebugMode>();
  /** Number of times debugging was enabled. While it is 0, `modeOf` skips its lookup. */
  #enabledCount = 0;
  #running = 0;

  constructor(engine: Engine, runner: ScriptRunner, scripts: Scripts) {
    this.#engine = engine;
    this.#runner = runner;
    this.#scripts = scripts;
  }

  /** Returns the debug mode for the client's next EVAL, or undefined if debugging is off. */
  modeOf(session: Session): DebugMode | undefined {
    return this.#enabledCount === 0 ? undefined : this.#modes.get(session);
  }

  setMode(session: Session, mode: DebugMode | undefined): void {
    if (mode === undefined) this.#modes.delete(session);
    else {
      this.#modes.set(session, mode);
      this.#enabledCount++;
    }
  }

  /**
   * Handles EVAL in debug mode. The connection is closed when the debugging session ends or fails
   * to start.
   */
  begin(ctx: Context, text: string, keyCountOf: (ctx: Context) => number): void {
    const { reply, session } = ctx;
    const mode = this.modeOf(session) ?? 'apart';
    if (session.deniesBlocking) fail('ERR Scripts cannot be debugged inside a transaction');
    if (this.#running === sessionsMax) fail('ERR Too many scripts are being debugged');
    try {
      this.#start(ctx, mode, text, keyCountOf(ctx));
    } catch (error) {
      if (!(error instanceof ReplyError)) throw error;
      reply.array(1);
      reply.simple('<endsession>');
      replyError(this.#engine, session, error.text);
      session.carrier.close('afterReplies');
    }
  }

  #start(ctx: Context, mode: DebugMode, text: string, keyCount: number): void {
    const engine = this.#engine;
    const [keys, values] = argumentsOf(ctx, keyCount);
    const { body, run } = this.#scripts.prepare(ctx, text);
    const script = { body, keys, mode, run, text, values };
    const session = this.#createSession(ctx, script);
    this.#running++;
    if (mode === 'sync') this.#runner.attachDebugged(run, () => session.kill());
    const how = mode === 'sync' ? 'synchronous debugging' : 'debugging';
    engine.log('notice', `Redis ${how} eval session started`);
    session.begin();
  }

  #createSession(ctx: Context, script: DebuggedScript): DebugSession {
    try {
      return new DebugSession(ctx, this.#runner.machine, script, () => this.#ended(script.mode));
    } catch (error) {
      if (!(error instanceof LuaError)) rethrowAsReply(error);
      return fail(`ERR Error compiling script (new function): ${String(error.value)}`);
    }
  }

  #ended(mode: DebugMode): void {
    this.#running--;
    if (mode === 'sync') this.#runner.detachDebugged();
    const how = mode === 'sync' ? 'synchronous debugging' : 'debugging';
    this.#engine.log('notice', `Redis ${how} eval session ended`);
  }
}
