/**
 * Run-time tracing for the debugger: line events, active functions and their variables. Only
 * scripts compiled with `CodeWriter.traces` are traced.
 *
 * A line event occurs where PUC Lua calls its line hook: at the first instruction of a function, on
 * a change of line, and after a backward jump.
 */
import type { FunctionCode } from './function-code.ts';
import type { Machine } from './machine.ts';
import type { State } from './state.ts';
import type { Thread } from './thread.ts';
import { LuaFunction, type LuaValue } from './value.ts';

export interface LineListener {
  /** Called before the frame's current line runs. Returns true to pause the script. */
  lineBegins(frame: Frame): boolean;
}

/** The variables that are visible at a statement. */
export type Scope = readonly {
  readonly name: string;
  readonly register: number;
  readonly isBoxed: boolean;
}[];

/** An active function call. */
export class Frame {
  /** The current line, or 0 to force a line event at the next instruction. */
  line = 0;
  /** The index in `code.sites` of the current site (a source position that errors can report). */
  site = 0;
  /** True if control has arrived by a jump (`trace-writer.ts`). */
  hasJumped = false;
  scope: Scope = [];
  registers: () => readonly unknown[] = () => [];
  /** True if the function that this one is calling is a library function. */
  callsLibrary = false;
  hasLeft = false;
  readonly code: FunctionCode;
  /** True if this call is a tail call, and so replaced its caller. */
  readonly isTail: boolean;
  readonly #tracer: Tracer;
  readonly #stack: Frame[];

  constructor(code: FunctionCode, tracer: Tracer) {
    this.code = code;
    this.isTail = tracer.isTail;
    this.#tracer = tracer;
    this.#stack = tracer.frames;
    this.#stack.push(this);
  }

  /** The chunk's name, as errors show it. */
  get source(): string {
    return this.code.chunk.source;
  }

  get names(): readonly string[] {
    return this.scope.map(({ name }) => name);
  }

  /** Returns the current values of the variables in `names`. */
  readonly values = (): readonly LuaValue[] => {
    const registers = this.registers();
    return this.scope.map(({ isBoxed, register }) =>
      isBoxed ? (registers[register] as { v: LuaValue }).v : (registers[register] as LuaValue),
    );
  };

  /** Returns true if the function must suspend itself. */
  begins(line: number): boolean {
    this.line = line;
    return this.#tracer.lineBegins(this);
  }

  /** Announces a call of `value`. `called` differs from it if `value` has a `__call` metamethod. */
  calls(called: LuaFunction, value: LuaValue, isTail: boolean): void {
    this.callsLibrary = value instanceof LuaFunction && value.isNative;
    if (!isTail || called.isNative) return;
    this.leave();
    this.#tracer.isTail = true;
  }

  leave(): void {
    if (!this.hasLeft) this.#stack.pop();
    this.hasLeft = true;
  }
}

export class Tracer {
  readonly #machine: Machine;
  readonly #state: State;
  readonly #listener: LineListener;
  readonly #stacks = new WeakMap<Thread, Frame[]>();
  /** True if the next function will be entered by a tail call. */
  isTail = false;

  constructor(machine: Machine, state: State, listener: LineListener) {
    this.#machine = machine;
    this.#state = state;
    this.#listener = listener;
  }

  /** The active calls of the running thread, with the innermost call last. */
  get frames(): Frame[] {
    const { thread } = this.#machine;
    const known = this.#stacks.get(thread);
    if (known !== undefined) return known;
    const made: Frame[] = [];
    this.#stacks.set(thread, made);
    return made;
  }

  enter(code: FunctionCode): Frame {
    const frame = new Frame(code, this);
    this.isTail = false;
    return frame;
  }

  lineBegins(frame: Frame): boolean {
    if (!this.#listener.lineBegins(frame)) return false;
    this.#state.request = 'pause';
    return true;
  }
}
