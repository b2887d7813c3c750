/**
 * Run-time tracing for the debugger: line events, active functions and their variables. Only
 * scripts compiled with `ChunkWriter.traces` are traced.
 *
 * A line event occurs where PUC Lua calls its line hook: at the first instruction of a function, on
 * a change of line, and after a backward jump.
 */
import type { Site } from './error.ts';
import type { Machine } from './machine.ts';
import type { Thread } from './thread.ts';
import type { LuaValue } from './value.ts';

export interface LineListener {
  /** Called before the frame's current line runs. Returns true to pause the script. */
  lineBegins(frame: Frame): boolean;
}

const noNames: readonly string[] = [];

/** An active function call. */
export class Frame {
  /** The current line, or 0 to force a line event at the next instruction. */
  line = 0;
  /** The index in `chunk.sites` of the current site (a source position that errors can report). */
  site = 0;
  names: readonly string[] = noNames;
  /** Returns the current values of the variables in `names`. */
  values: () => readonly LuaValue[] = () => [];
  readonly chunk: ChunkTrace;
  /** The call's depth on the Lua call stack. That stack also includes library functions. */
  readonly depth: number;
  /** True if this call is a tail call, and so replaced its caller. */
  readonly isTail: boolean;
  readonly #stack: Frame[];

  constructor(chunk: ChunkTrace, stack: Frame[], depth: number, isTail: boolean) {
    this.chunk = chunk;
    this.depth = depth;
    this.isTail = isTail;
    this.#stack = stack;
    stack.push(this);
  }

  begins(line: number): boolean {
    this.line = line;
    return this.chunk.tracer.lineBegins(this);
  }

  sees(scope: number, values: () => readonly LuaValue[]): void {
    this.names = this.chunk.scopes[scope];
    this.values = values;
  }

  leave(): void {
    this.#stack.pop();
  }
}

export class Tracer {
  readonly machine: Machine;
  readonly #listener: LineListener;
  readonly #stacks = new WeakMap<Thread, Frame[]>();
  /** True if the next function will be entered by a tail call. */
  isTail = false;

  constructor(machine: Machine, listener: LineListener) {
    this.machine = machine;
    this.#listener = listener;
  }

  /** The active calls of the running thread, with the innermost call last. */
  get frames(): Frame[] {
    const { thread } = this.machine;
    const known = this.#stacks.get(thread);
    if (known !== undefined) return known;
    const made: Frame[] = [];
    this.#stacks.set(thread, made);
    return made;
  }

  lineBegins(frame: Frame): boolean {
    return this.#listener.lineBegins(frame);
  }
}

/** The tracing interface that a chunk's generated code calls. */
export class ChunkTrace {
  readonly tracer: Tracer;
  /** The chunk's name, as errors show it. */
  readonly source: string;
  readonly sites: readonly Site[];
  readonly scopes: readonly (readonly string[])[];

  constructor(
    tracer: Tracer,
    source: string,
    sites: readonly Site[],
    scopes: readonly (readonly string[])[],
  ) {
    this.tracer = tracer;
    this.source = source;
    this.sites = sites;
    this.scopes = scopes;
  }

  enter(): Frame {
    const { tracer } = this;
    const { isTail } = tracer;
    tracer.isTail = false;
    return new Frame(this, tracer.frames, tracer.machine.thread.frames.length, isTail);
  }

  follows(): void {
    this.tracer.isTail = true;
  }
}
