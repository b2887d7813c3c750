/**
 * Runs the handlers of a server's module commands. Their nested commands take the same path as
 * those of scripts (../calls.ts), and so get the same checks.
 *
 * (1) Only the nested commands are propagated, as one unit, even if the handler throws afterwards.
 * (2) Each level of nesting has its own session and request buffer, because the outer level's hold
 *     the arguments and the reply of the inner command.
 * (3) Whatever a module throws becomes an error reply. What the engine throws is a bug in Starling,
 *     and stops the server even if the handler catches it.
 * (4) A `call` after the handler has returned does not throw, because in a timer that would end the
 *     process. It logs its error, warns once, and returns the error.
 */
import { byteText, unicodeText } from '../../../common/base/byte-text.ts';
import { type Redis, ReplyError } from '../../../common/module-api/definition.ts';
import type { Platform } from '../../../common/platform/platform.ts';
import type { ReplyWriter } from '../../../common/resp/reply-writer.ts';
import type { Context } from '../../engine/context.ts';
import type { Engine } from '../../engine/engine.ts';
import { countError } from '../../engine/execute.ts';
import { frame } from '../../engine/frame.ts';
import { fail } from '../../engine/reply-error.ts';
import { ScriptCalls } from '../calls.ts';
import { propagationTargets, type ScriptRun } from '../run.ts';
import type { DeclaredCommand } from './declarations.ts';
import { describeThrown, FailureLog } from './failures.ts';
import { argumentValue, keyCount, NestedError, replyValue } from './inputs.ts';
import { ModuleRequest } from './request.ts';
import { errorText, handlePromise, notSynchronous, ResultWriter } from './result.ts';
import type { TypedNames } from './typed-names.ts';

const depthMax = 16;
/** A check that the stack has room takes as long as ten calls, so short handlers make none. */
const callsPerStackCheck = 64;
/** 128 KiB as arguments. */
const stackFiller: readonly number[] = new Array(16_384).fill(0);

interface Level {
  readonly calls: ScriptCalls;
  readonly request: ModuleRequest;
}

/**
 * A nested command that was not run. Unlike a command's own error, it is logged if it is not
 * caught.
 */
class Refusal extends NestedError {}

export class ModuleRunner {
  readonly names: TypedNames;
  readonly #warn: Platform['warn'];
  /** The commands that have made a late `call`. */
  readonly #warned = new Set<string>();
  readonly #script: () => ScriptRun | undefined;
  readonly #levels: Level[] = [];
  readonly #log = new FailureLog();
  #depth = 0;
  /** The innermost module command that is running. */
  #run: ScriptRun | undefined;
  /** The one of these whose `call` works. */
  #calling: ScriptRun | undefined;
  #callCount = 0;
  #bug: { readonly error: unknown } | undefined;

  constructor(script: () => ScriptRun | undefined, warn: Platform['warn'], names: TypedNames) {
    this.names = names;
    this.#script = script;
    this.#warn = warn;
  }

  run(ctx: Context, command: DeclaredCommand): void {
    const { args, engine, reply, session } = ctx;
    // The command's only other names are those of the typed client.
    const isTyped = args.length(0) !== command.name.length;
    const typed = isTyped
      ? this.names.verdictOf(args.bytes, args.start(0), args.end(0))
      : undefined;
    if (typed?.refusal !== undefined) fail(typed.refusal);
    const firstKey = command.restKeys === undefined ? 1 : 2;
    const keys = new Array<unknown>(keyCount(args, command));
    const first = firstKey + keys.length;
    const values = new Array<unknown>(args.count - first);
    for (let i = 0; i < keys.length; i++) {
      const type = i < command.keys.length ? command.keys[i] : command.restKeys;
      keys[i] = argumentValue(args, firstKey + i, type ?? 'bytes');
    }
    for (let i = 0; i < values.length; i++) {
      const type = i < command.args.length ? command.args[i] : command.rest;
      values[i] = argumentValue(args, first + i, type ?? 'bytes');
    }
    if (this.#depth === depthMax) fail(`ERR module commands are nested more than ${depthMax} deep`);
    const enclosing = this.#run;
    if (enclosing === undefined) this.#callCount = 0;
    const outer = session.isScript ? (enclosing ?? this.#script()) : undefined;
    const run = newRun(ctx, command, outer);
    if (outer === undefined) engine.time.holdForScript(engine.time.wallUs(run.startedUs), Infinity);
    this.#levels[this.#depth] ??= { calls: new ScriptCalls(engine), request: new ModuleRequest() };
    const level = this.#levels[this.#depth++];
    level.calls.begin(session);
    this.#run = run;
    frame(engine, level.calls.session, () => {
      let mark = -1;
      try {
        if (command.isAsync) throw new TypeError(notSynchronous);
        this.#calling = run;
        const result = command.run(this.#redisOf(engine, run, level), keys, values);
        this.#calling = undefined;
        mark = reply.mark();
        const rejected = (reason: unknown): void =>
          this.#log.write(engine, run.name, describeThrown(reason));
        new ResultWriter(reply, rejected, isTyped).write(result, typed?.version);
      } catch (error) {
        this.#calling = undefined;
        if (mark >= 0) reply.rewind(mark);
        if (this.#bug === undefined) this.#replyFailure(engine, run, reply, error);
      }
    });
    this.#depth--;
    this.#run = this.#calling = enclosing;
    level.request.shrink();
    if (outer?.slot === -1) outer.slot = run.slot;
    const bug = this.#bug;
    this.#bug = undefined;
    if (bug !== undefined) throw bug.error;
  }

  /** Each run has its own object, so one that a module has kept cannot act for another client. */
  #redisOf(engine: Engine, run: ScriptRun, level: Level): Redis {
    const call = (words: readonly unknown[], isBinary: boolean): unknown =>
      this.#calling === run ? this.#call(run, level, words, isBinary) : this.#late(engine, run);
    return {
      call: (...words: unknown[]) => call(words, false) as never,
      callBuffer: (...words: unknown[]) => call(words, true) as never,
    };
  }

  #call(run: ScriptRun, level: Level, words: readonly unknown[], isBinary: boolean): unknown {
    if (++this.#callCount >= callsPerStackCheck) {
      requireStack();
      this.#callCount = 0;
    }
    level.request.set(words);
    let reply: Uint8Array | string;
    try {
      reply = level.calls.execute(run, level.request);
    } catch (error) {
      this.#bug = { error };
      this.#calling = undefined;
      throw error;
    }
    if (typeof reply !== 'string') return replyValue(reply, isBinary);
    const text = unicodeText(reply);
    if (text.startsWith('-')) throw new NestedError(text.slice(1));
    throw new Refusal(`ERR ${text.replace(/\bscript/i, 'module command')}`);
  }

  /** See (4). */
  #late(engine: Engine, { name }: ScriptRun): Error {
    const error = new ReplyError('ERR call was used after the handler had returned');
    this.#log.write(engine, name, describeThrown(error));
    if (!this.#warned.has(name)) {
      this.#warn?.(
        `Module command '${name}' used call after it had returned. The call did not run.`,
      );
    }
    this.#warned.add(name);
    return error;
  }

  #replyFailure(engine: Engine, run: ScriptRun, reply: ReplyWriter, error: unknown): void {
    let text: string | undefined;
    let isCounted = false;
    let isLogged = false;
    try {
      handlePromise(error, () => {});
      if (error instanceof ReplyError) text = errorText(error);
      isCounted = error instanceof NestedError;
      isLogged = error instanceof Refusal;
    } catch {
      // A getter has thrown, so the value is treated like any other exception.
    }
    if (text === undefined || isLogged) {
      const thrown = describeThrown(error);
      this.#log.write(engine, run.name, thrown);
      text ??= `ERR '${run.name}' failed: ${byteText(thrown.summary)}`;
    }
    if (isCounted) engine.stats.commands.failed[run.command.id]++;
    else countError(engine, text, true);
    reply.error(text);
  }
}

/** `outer` is the script or module command that has called this one. */
function newRun(ctx: Context, { isWrite }: DeclaredCommand, outer?: ScriptRun): ScriptRun {
  const { command, engine, session } = ctx;
  const { cluster } = engine;
  return {
    name: command.name,
    isFunction: false,
    caller: outer?.caller ?? session,
    command,
    request: undefined,
    isReadOnly: !isWrite,
    // A write command has the `denyoom` flag, so `maxmemory` has already been checked.
    isOutOfMemory: false,
    startedUs: engine.stopwatch.lastUs,
    startedMs: ctx.nowMs,
    slot: cluster && (outer?.slot ?? session.transaction?.slot ?? cluster.slotOf(command)),
    followers: propagationTargets.all,
    hasWritten: false,
    isKilled: false,
  };
}

/**
 * Throws a RangeError if the stack is nearly full. A handler that recurses endlessly would
 * otherwise overflow it in the middle of a nested command.
 */
function requireStack(): void {
  Reflect.apply(Number.isNaN, undefined, stackFiller);
}
