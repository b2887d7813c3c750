/**
 * The JavaScript representation of Lua values.
 *
 *   nil       undefined
 *   boolean   boolean
 *   number    number
 *   string    string with one character per byte (codes 0 to 255)
 *   others    implementations of `LuaObject`, compared by identity
 *
 * A call with exactly one result returns the value itself. A call with no results or several
 * returns an array. No Lua value is a JavaScript array, so this is unambiguous. Result arrays are
 * never modified.
 */
import type { FunctionCode } from './function-code.ts';
import type { LuaTable } from './table.ts';

export type LuaValue = undefined | boolean | number | string | LuaObject;

export type Results = LuaValue | readonly LuaValue[];

/**
 * Returned instead of results by a call or an operator that was suspended (`continuation.ts`). No
 * Lua value is null, and V8 tests for it in a single instruction.
 */
export const pending: null = null;

export type Outcome = Results | typeof pending;

/**
 * Any value with an identity. `LuaObject` is an interface rather than a base class, because the
 * constructors of subclasses are slower.
 */
export interface LuaObject {
  /** A pseudo-address for `tostring` and for hashing. It is 0 until it is first needed. */
  address: number;
}

export type Run = (this: LuaFunction, ...args: LuaValue[]) => Outcome;

export class LuaFunction implements LuaObject {
  address = 0;
  /** Called with this `LuaFunction` as `this`. */
  run: Run;
  /**
   * False while `run` is a stand-in that generates the code. Generated code then calls `prepare`
   * first, because V8 inlines a call only if it has always had the same target.
   */
  isReady: boolean;
  /** Undefined for a function written in TypeScript. It has no environment or line numbers. */
  readonly code: FunctionCode | undefined;
  /** The function's environment: the table that holds its global variables. */
  env: LuaTable | undefined;
  /** The values or boxes of the variables in `code.upvalues`. */
  readonly upvalues: readonly unknown[];

  constructor(
    run: Run,
    isReady: boolean,
    code: FunctionCode | undefined,
    env: LuaTable | undefined,
    upvalues: readonly unknown[],
  ) {
    this.run = run;
    this.isReady = isReady;
    this.code = code;
    this.env = env;
    this.upvalues = upvalues;
  }

  get isNative(): boolean {
    return this.code === undefined;
  }

  prepare(): this {
    if (this.isReady) return this;
    this.run = (this.code as FunctionCode).start;
    this.isReady = true;
    return this;
  }
}

/** Wraps a function that is written in TypeScript. */
export function nativeFunction(run: Run): LuaFunction {
  return new LuaFunction(run, true, undefined, undefined, noResults);
}

/** What the compiler knows about one call in the source. */
export interface CallShape {
  /** The arguments that are string constants, and undefined for the others. */
  readonly texts: readonly (string | undefined)[];
  readonly usesResults: boolean;
}

/** For some native functions, makes an equivalent that is cheaper for one call. */
export const specializers: WeakMap<LuaObject, (shape: CallShape) => LuaFunction> = new WeakMap();

/** An opaque host value, such as cjson.null. */
export class Userdata implements LuaObject {
  address = 0;
  meta: LuaTable | undefined;
  readonly isLight: boolean;

  constructor(isLight: boolean, meta: LuaTable | undefined) {
    this.isLight = isLight;
    this.meta = meta;
  }
}

/** The null pointer as light userdata. As in C, all null pointers are equal. */
export const nullPointer: Userdata = new Userdata(true, undefined);

const noResults: readonly LuaValue[] = [];

/** Returns the empty result list. */
export function emptyResults(): readonly LuaValue[] {
  return noResults;
}

/** The first result of a call, or nil. */
export function first(results: Results): LuaValue {
  return Array.isArray(results) ? results[0] : (results as LuaValue);
}

/** All results of a call. */
export function allResults(results: Results): readonly LuaValue[] {
  return Array.isArray(results) ? results : [results as LuaValue];
}

/** Returns V8's internalized copy of a string. V8 compares internalized strings by address. */
export function internalized(text: string): string {
  const names: Record<string, boolean> = Object.create(null);
  names[text] = true;
  return Object.keys(names)[0];
}

export function isTrue(value: LuaValue): boolean {
  return value !== undefined && value !== false;
}
