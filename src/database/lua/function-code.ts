/**
 * The code of a Lua function, which all its closures share. Each of its two entries (`writer.ts`)
 * is generated when it is first needed, so a function that is never called costs only its parsing.
 */
import type { Bindings } from './bindings.ts';
import { loadCode } from './code-loader.ts';
import { LuaError, type Site } from './error.ts';
import { writeFunction } from './function-writer.ts';
import { type Linkage, linkageNames } from './linkage.ts';
import type { FunctionBody, Variable } from './syntax.ts';
import type { LuaTable } from './table.ts';
import type { Frame, Tracer } from './trace.ts';
import {
  internalized,
  LuaFunction,
  type LuaValue,
  type Outcome,
  type Results,
  type Run,
} from './value.ts';
import { CodeWriter, type Constant, type Entry } from './writer.ts';

/** The peak memory, per source token, needed to generate and compile a function's JavaScript. */
const codeBytesPerToken = 400;
/** A string up to this length is a likely table key. */
const nameLengthMax = 64;

const parameters = ['K', 'C', ...linkageNames];

/** What the functions of a chunk have in common. */
export interface ChunkContext {
  /** The chunk's name, as errors show it. */
  readonly source: string;
  readonly linkage: Linkage;
  readonly tracer: Tracer | undefined;
  readonly bindings: Bindings | undefined;
  /** True if the main function has the chunk's literals as its upvalues (`templates.ts`). */
  readonly isTemplate: boolean;
}

type Resume = (
  this: LuaFunction,
  site: number,
  input: Results,
  registers: unknown[],
  varargs: readonly LuaValue[],
  frame: Frame | undefined,
) => Outcome;

export class FunctionCode {
  readonly body: FunctionBody;
  readonly chunk: ChunkContext;
  readonly isMain: boolean;
  /** The variables that a closure captures. */
  readonly upvalues: readonly Variable[];
  /** Fixed when the first entry is generated, because both entries must use the same registers. */
  bindings: Bindings | undefined = undefined;
  sites: readonly (Site | undefined)[] = [];
  #start: Run | undefined = undefined;
  #resume: Resume | undefined = undefined;
  #inner: Map<FunctionBody, FunctionCode> | undefined = undefined;

  constructor(body: FunctionBody, chunk: ChunkContext, isMain: boolean) {
    this.body = body;
    this.chunk = chunk;
    this.isMain = isMain;
    const self = body.self?.isAssigned === false ? body.self : undefined;
    this.upvalues = body.upvalues.filter((each) => each.constant === undefined && each !== self);
  }

  /** Returns the code of a function that this one defines. */
  inner(body: FunctionBody): FunctionCode {
    this.#inner ??= new Map();
    const code = this.#inner.get(body) ?? new FunctionCode(body, this.chunk, false);
    this.#inner.set(body, code);
    return code;
  }

  close(env: LuaTable | undefined, upvalues: readonly unknown[]): LuaFunction {
    const start = this.#start;
    return new LuaFunction(start ?? firstCall, start !== undefined, this, env, upvalues);
  }

  get start(): Run {
    if (this.#start === undefined) {
      this.bindings = this.chunk.bindings?.current;
      this.#start = this.#load('start') as Run;
    }
    return this.#start;
  }

  get resume(): Resume {
    this.#resume ??= this.#load('resume') as Resume;
    return this.#resume;
  }

  /** Generates the JavaScript for an entry. */
  translate(entry: Entry): { readonly text: string; readonly out: CodeWriter } {
    const out = new CodeWriter(entry, this.chunk.tracer !== undefined, Math.max(this.body.line, 1));
    return { text: writeFunction(out, this, entry), out };
  }

  #load(entry: Entry): unknown {
    const { linkage, source } = this.chunk;
    linkage.R.heap.reserve(this.body.tokenCount * codeBytesPerToken);
    try {
      const { text, out } = this.translate(entry);
      const build = loadCode(text, parameters);
      if (build === undefined) throw new LuaError('this process may not generate code', 0);
      if (entry === 'start') this.sites = out.sites;
      return build(out.constants.map(prepared), this, ...linkageNames.map((name) => linkage[name]));
    } catch (error) {
      // Code within Lua's own nesting limits may still overflow the JavaScript stack.
      if (error instanceof RangeError) throw tooDeep(source);
      throw error;
    }
  }

  /** Begins a traced call. */
  enter(): Frame {
    return (this.chunk.tracer as Tracer).enter(this);
  }

  /** Records the position in a Lua error that is leaving the function, and returns `thrown`. */
  pass(thrown: unknown, site: number, frame: Frame | undefined): unknown {
    frame?.leave();
    if (thrown instanceof LuaError) thrown.pass(this.chunk.source, this.sites[site] as Site);
    return thrown;
  }
}

/** Stands for `start` in a closure that was created before that entry was generated. */
function firstCall(this: LuaFunction, ...args: LuaValue[]): Outcome {
  return this.prepare().run(...args);
}

function prepared(value: Constant): Constant {
  return typeof value === 'string' && value.length <= nameLengthMax ? internalized(value) : value;
}

export function tooDeep(source: string): LuaError {
  return new LuaError(`${source}:1: chunk has too many syntax levels`, 0);
}
