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
import type { LuaTable } from './table.ts';

export type LuaValue = undefined | boolean | number | string | LuaObject;

export type Results = LuaValue | readonly LuaValue[];

/** The generator of a running function that can suspend. `Machine` interprets what it yields. */
export type Steps = Generator<unknown, Results, Results>;

/**
 * Any value with an identity. `LuaObject` is an interface rather than a base class, because the
 * constructors of subclasses are slower.
 */
export interface LuaObject {
  /** A pseudo-address for `tostring` and for hashing. It is 0 until it is first needed. */
  address: number;
}

export type Run = (this: LuaFunction, ...args: LuaValue[]) => Results | Steps;

export class LuaFunction implements LuaObject {
  address = 0;
  /**
   * Called with this `LuaFunction` as `this`. Returns the results. If `suspends` is set, it instead
   * returns a generator that computes the results.
   */
  readonly run: Run;
  readonly suspends: boolean;
  /** The function's environment: the table that holds its global variables. */
  env: LuaTable | undefined;
  /** True for a function written in TypeScript. It has no environment or line numbers. */
  readonly isNative: boolean;

  constructor(run: Run, suspends: boolean, env: LuaTable | undefined, isNative: boolean) {
    this.run = run;
    this.suspends = suspends;
    this.env = env;
    this.isNative = isNative;
  }
}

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

const noResults: readonly LuaValue[] = Object.freeze([]);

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
