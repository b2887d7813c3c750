/**
 * The debugger of one script. It decides where the script stops, and executes the user's commands
 * while the script is stopped.
 *
 * (1) Nothing here blocks. Instead, `lineBegins` returns whether the script must pause, and
 *     `execute` returns whether the script must resume.
 * (2) Code that the user runs with the `eval` command runs separately from the script and ignores
 *     breakpoints.
 */
import { asciiLower } from '../../../common/base/ascii.ts';
import { LuaError } from '../../lua/error.ts';
import { type Library, plain } from '../../lua/library/arguments.ts';
import { describe } from '../../lua/library/base.ts';
import type { Lua } from '../../lua/lua.ts';
import { Stop } from '../../lua/stop.ts';
import type { LuaTable } from '../../lua/table.ts';
import type { Frame, LineListener } from '../../lua/trace.ts';
import { emptyResults, first, type LuaFunction, type LuaValue } from '../../lua/value.ts';
import { textOfError } from '../script-lua.ts';
import { helpLines } from './help.ts';
import { Listing } from './listing.ts';
import { formatValue } from './shown-value.ts';

/** `abort` means that the script must be terminated with an error. */
export type CommandOutcome = 'paused' | 'resumed' | 'abort';

const contextLines = 5;
/** The chunk name of the script itself. */
const scriptName = 'user_script';
const evalName = '@ldb_eval';

export class Debugger implements LineListener {
  readonly listing: Listing;
  /**
   * True while the user is stepping. Each Redis command is then logged, and the script stops at the
   * next line.
   */
  steps = true;
  isStopped = false;
  /** Set when the script is about to begin. */
  lua!: Lua;
  /** Returns true if the code that the user is evaluating has timed out. */
  readonly #shouldStop: () => boolean;
  #isBreakRequested = false;
  #isEvaluating = false;
  #isDetached = false;

  constructor(text: string, shouldStop: () => boolean) {
    this.listing = new Listing(text);
    this.#shouldStop = shouldStop;
  }

  lineBegins({ line, source }: Frame): boolean {
    if (this.#isEvaluating || this.#isDetached) return false;
    const { listing } = this;
    listing.line = line;
    const isStop = this.#isBreakRequested || listing.hasBreakpoint(line);
    if (!source.includes(scriptName) || !(this.steps || isStop)) return false;
    const byScript = this.#isBreakRequested ? 'redis.breakpoint() called' : 'break point';
    this.stop(isStop ? byScript : 'step over');
    return true;
  }

  stop(reason: string): void {
    const { listing } = this;
    this.steps = false;
    this.#isBreakRequested = false;
    this.isStopped = true;
    listing.logAlways(`* Stopped at ${listing.line}, stop reason = ${reason}`);
    listing.logLine(listing.line);
  }

  /** Detaches the debugger, so that the script runs to completion. */
  leave(): void {
    this.steps = false;
    this.isStopped = false;
    this.#isDetached = true;
  }

  /** Logs an error from a function of the `redis` table. */
  libraryFailed(text: string): void {
    if (this.steps) this.listing.log(`<error> ${text}`);
  }

  /** The functions of the `redis` table that have an effect only while debugging. */
  get library(): Library {
    const { listing } = this;
    return {
      breakpoint: plain(() => {
        this.#isBreakRequested = true;
        return true;
      }),
      debug: plain((...args) => {
        const values = args.map((value) => formatValue(value, this.lua.heap)).join(', ');
        listing.log(`<debug> line ${listing.line}: ${values}`);
        return emptyResults();
      }),
    };
  }

  /** Executes a debugger command. */
  execute(words: readonly string[]): CommandOutcome {
    const { listing } = this;
    switch (asciiLower(words[0])) {
      case 's':
      case 'step':
      case 'n':
      case 'next':
        this.steps = true;
        return this.#resume();
      case 'c':
      case 'continue':
        return this.#resume();
      case 'a':
      case 'abort':
        return 'abort';
      case 'h':
      case 'help':
        for (const line of helpLines) listing.log(line);
        return 'paused';
      case 't':
      case 'trace':
        this.#trace();
        return 'paused';
      case 'm':
      case 'maxlen':
        listing.maxlen(words);
        return 'paused';
      case 'b':
      case 'break':
        listing.break(words);
        return 'paused';
      case 'e':
      case 'eval':
        this.#eval(words.slice(1).join(' '));
        return 'paused';
      case 'p':
      case 'print':
        if (words.length === 2) this.#print(words[1]);
        else this.#printAll();
        return 'paused';
      case 'l':
      case 'list':
        listing.list(wholeNumber(words[1]) || listing.line, wholeNumber(words[2], contextLines));
        return 'paused';
      case 'w':
      case 'whole':
        listing.list(0, 0);
        return 'paused';
      case 'r':
      case 'redis':
      case 'server':
      case 'valkey':
        if (words.length > 1) {
          this.#redis(words.slice(1));
          return 'paused';
        }
    }
    listing.log('<error> Unknown Redis Lua debugger command or wrong number of arguments.');
    return 'paused';
  }

  #resume(): CommandOutcome {
    this.isStopped = false;
    return 'resumed';
  }

  get #frames(): readonly Frame[] {
    return this.lua.tracer?.frames ?? [];
  }

  #trace(): void {
    const frames = this.#frames;
    for (let i = frames.length - 1; i >= 0; i--) {
      if (!frames[i].source.includes(scriptName)) continue;
      const name = calledName(frames[i], frames[i - 1]) ?? 'top level';
      this.listing.log(`${i === frames.length - 1 ? 'In' : 'From'} ${name}:`);
      this.listing.logLine(frames[i].line);
    }
  }

  /** Prints the innermost variable with this name. */
  #print(name: string): void {
    const frames = this.#frames;
    for (let i = frames.length - 1; i >= 0; i--) {
      const at = frames[i].names.indexOf(name);
      if (at < 0) continue;
      this.#logValue('<value> ', frames[i].values()[at]);
      return;
    }
    const isGlobal = name === 'KEYS' || name === 'ARGV';
    if (isGlobal) this.#logValue('<value> ', this.lua.globals.get(name));
    else this.listing.log('No such variable.');
  }

  #printAll(): void {
    const frame = this.#frames.at(-1);
    const values = frame?.values() ?? [];
    for (const [i, name] of (frame?.names ?? []).entries()) {
      this.#logValue(`<value> ${name} = `, values[i]);
    }
    if (values.length === 0) this.listing.log('No local variables in the current context.');
  }

  #logValue(label: string, value: LuaValue): void {
    this.listing.logLong(label + formatValue(value, this.lua.heap));
  }

  /** Runs `code` as an expression or, if it does not compile as one, as a statement. */
  #eval(code: string): void {
    try {
      const results = this.#callIsolated(this.#compile(code), []);
      this.#logValue('<retval> ', results);
    } catch (error) {
      this.listing.log(`<error> ${this.#messageOf(error)}`);
    }
  }

  #compile(code: string): LuaFunction {
    try {
      return this.lua.compile(`return ${code}`, evalName);
    } catch (error) {
      if (!(error instanceof LuaError)) throw error;
      return this.lua.compile(code, evalName);
    }
  }

  /** Runs a Redis command as the script would, and logs the command and its reply. */
  #redis(words: readonly string[]): void {
    const library = this.lua.globals.get('redis') as LuaTable;
    this.steps = true;
    try {
      this.#callIsolated(library.get('call') as LuaFunction, words);
    } catch (error) {
      // The error is already logged. This call only rethrows unexpected exceptions.
      this.#messageOf(error);
    }
    this.steps = false;
  }

  /** Runs a function separately from the script and returns its first result. */
  #callIsolated(called: LuaFunction, args: readonly LuaValue[]): LuaValue {
    const { machine } = this.lua;
    let result: LuaValue;
    this.#isEvaluating = true;
    try {
      machine.runIsolated(() => {
        machine.begin(called, args);
        if (!machine.run(this.#shouldStop)) throw new Stop('time');
        result = first(machine.results);
      });
    } finally {
      this.#isEvaluating = false;
    }
    return result;
  }

  #messageOf(error: unknown): string {
    if (error instanceof Stop) return error.reason === 'time' ? 'timeout' : 'not enough memory';
    if (!(error instanceof LuaError)) throw error;
    return describe(textOfError(error.finalize().value), this.lua.heap);
  }
}

/** Parses like C's `atoi`, clamped at 0. Returns `otherwise` if the word is missing. */
function wholeNumber(word: string | undefined, otherwise = 0): number {
  return word === undefined ? otherwise : Math.max(0, Number.parseInt(word, 10) || 0);
}

/** Returns the name by which `caller` called the function in `frame`, if the name is known. */
function calledName(frame: Frame, caller: Frame | undefined): string | undefined {
  if (caller === undefined || frame.isTail || caller.callsLibrary) return undefined;
  const site = caller.code.sites[caller.site];
  return site?.kind === 'operator' ? undefined : site?.first?.name;
}
