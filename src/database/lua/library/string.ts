/**
 * Lua's `string` library. Pattern matching is in `pattern.ts`, and `string.format` is in
 * `format.ts`.
 */
import { asciiLower, asciiUpper } from '../../../common/base/ascii.ts';
import { runSteps, type Steps } from '../continuation.ts';
import { finalized, LuaError } from '../error.ts';
import { flat, type Heap, objectBytes } from '../heap.ts';
import { numberText } from '../number-text.ts';
import type { Operators } from '../operators.ts';
import type { State } from '../state.ts';
import { LuaTable } from '../table.ts';
import { TextBuilder } from '../text-builder.ts';
import { typeName } from '../type-name.ts';
import {
  emptyResults,
  first,
  isTrue,
  LuaFunction,
  type LuaValue,
  type Outcome,
  pending,
  type Results,
} from '../value.ts';
import {
  type Args,
  functionArg,
  intArg,
  integerArg,
  isAbsent,
  type Library,
  plain,
  resultsMax,
  stringArg,
} from './arguments.ts';
import { format } from './format.ts';
import { Matcher } from './pattern.ts';

/** The memory charged for the iterator that `gmatch` returns. */
const matcherBytes = 1024;
/** A string up to this length is converted in one piece. */
const shortLengthMax = 1024;

/** Matches a pattern with a special character before its first zero byte, where it ends. */
const specials = /^[^\0]*?[$^*+?.([%-]/;

export function stringLibrary(state: State, operators: Operators): Library {
  const { heap } = state;
  heap.pinnedInstances.push(new Substitution(['', ''], heap));
  const gmatch = plain((...args) => matches(args, heap));
  return {
    byte: plain((...args) => byte(args, heap)),
    char: plain((...args) => character(args, heap)),
    dump: plain((...args) => dump(functionArg(args, 0))),
    find: plain((...args) => find(args, true, heap)),
    format: plain((...args) => format(args, heap)),
    gfind: gmatch,
    gmatch,
    gsub: plain((...args) => substitute(args, state, operators)),
    len: plain((...args) => stringArg(args, 0).length),
    lower: plain((...args) => converted(stringArg(args, 0), asciiLower, heap)),
    match: plain((...args) => find(args, false, heap)),
    rep: plain((...args) => repeat(args, heap)),
    reverse: plain((...args) => reverse(stringArg(args, 0), heap)),
    sub: plain((...args) => part(args, heap)),
    upper: plain((...args) => converted(stringArg(args, 0), asciiUpper, heap)),
  };
}

/**
 * There is no bytecode to dump, and Redis would refuse to load it anyway. Libraries such as
 * lua-MessagePack call this function to read the header, which describes a 64-bit little-endian
 * machine with double-precision numbers.
 */
function dump({ isNative }: LuaFunction): string {
  if (isNative) throw LuaError.runtime('unable to dump given function');
  return '\x1bLuaQ\x00\x01\x04\x08\x04\x08\x00';
}

function converted(text: string, convert: (window: string) => string, heap: Heap): string {
  if (text.length <= shortLengthMax) return heap.flatten(convert(text));
  const result = new TextBuilder(heap);
  result.addConverted(text, convert);
  return result.finish();
}

function reverse(text: string, heap: Heap): string {
  const result = new TextBuilder(heap);
  result.addReversed(text);
  return result.finish();
}

function repeat(args: Args, heap: Heap): string {
  const text = stringArg(args, 0);
  const count = Math.max(0, intArg(args, 1));
  heap.chargeString(text.length * count);
  return flat(text.repeat(count));
}

/** Converts a negative position to one counted from the start, clamped at 0. */
function absolutePosition(position: number, length: number): number {
  return Math.max(0, position < 0 ? position + length + 1 : position);
}

function part(args: Args, heap: Heap): string {
  const text = stringArg(args, 0);
  const from = absolutePosition(integerArg(args, 1), text.length);
  const to = absolutePosition(isAbsent(args, 2) ? -1 : integerArg(args, 2), text.length);
  return heap.part(text, Math.max(from, 1) - 1, to);
}

function byte(args: Args, heap: Heap): Results {
  const text = stringArg(args, 0);
  const start = absolutePosition(isAbsent(args, 1) ? 1 : integerArg(args, 1), text.length);
  const end = absolutePosition(isAbsent(args, 2) ? start : integerArg(args, 2), text.length);
  const from = Math.max(start, 1);
  const to = Math.min(end, text.length);
  if (from > to) return emptyResults();
  if (from === to) return text.charCodeAt(from - 1);
  if (to - from + 1 + args.length > resultsMax) {
    throw LuaError.runtime('stack overflow (string slice too long)');
  }
  heap.reserve((to - from + 1) * objectBytes.slot);
  const codes: number[] = [];
  for (let at = from - 1; at < to; at++) codes.push(text.charCodeAt(at));
  return codes;
}

function character(args: Args, heap: Heap): string {
  heap.chargeString(args.length);
  const codes = args.map((_, i) => {
    const code = intArg(args, i);
    if ((code & 0xff) !== code) throw LuaError.argument(i + 1, 'invalid value');
    return code;
  });
  return String.fromCharCode(...codes);
}

/**
 * Implements `find` and `match`. `find` returns the position and the captures, whereas `match`
 * returns only the captures.
 */
function find(args: Args, returnsPosition: boolean, heap: Heap): Results {
  const text = stringArg(args, 0);
  const pattern = stringArg(args, 1);
  const start = absolutePosition(isAbsent(args, 2) ? 1 : integerArg(args, 2), text.length) - 1;
  const from = Math.min(Math.max(start, 0), text.length);
  if (returnsPosition && (isTrue(args[3]) || !specials.test(pattern))) {
    const at = text.indexOf(pattern, from);
    return at < 0 ? undefined : [at + 1, at + pattern.length];
  }
  const matcher = new Matcher(text, pattern, heap);
  const { isAnchored } = matcher;
  for (let at = from; at <= text.length; at++) {
    if (!isAnchored) at = matcher.skip(at);
    const end = matcher.match(at, isAnchored ? 1 : 0);
    if (end >= 0) {
      return returnsPosition ? [at + 1, end, ...matcher.onlyCaptures()] : matcher.captures(at, end);
    }
    if (isAnchored) break;
  }
  return undefined;
}

function matches(args: Args, heap: Heap): LuaFunction {
  const text = stringArg(args, 0);
  heap.reserve(matcherBytes);
  const matcher = new Matcher(text, stringArg(args, 1), heap);
  let next = 0;
  return plain(() => {
    for (let at = next; at <= text.length; at++) {
      at = matcher.skip(at);
      const end = matcher.match(at, 0);
      if (end < 0) continue;
      next = end === at ? end + 1 : end;
      return matcher.captures(at, end);
    }
    next = text.length + 1;
    return emptyResults();
  });
}

/**
 * The replacement argument of `gsub`: a template string, or a function or table that supplies the
 * text for each match.
 */
type Replacement = string | LuaFunction | LuaTable;

function replacementArg(args: Args): Replacement {
  const value = args[2];
  if (typeof value === 'string') return value;
  if (typeof value === 'number') return numberText(value);
  if (value instanceof LuaFunction || value instanceof LuaTable) return value;
  throw LuaError.argument(3, 'string/function/table expected');
}

/** The progress of `gsub` through its text. */
class Substitution {
  readonly matcher: Matcher;
  readonly result: TextBuilder;
  /** The current match. */
  from = 0;
  to = 0;
  readonly #text: string;
  readonly #limit: number;
  #at = 0;
  #count = 0;

  constructor(args: Args, heap: Heap) {
    this.#text = stringArg(args, 0);
    this.matcher = new Matcher(this.#text, stringArg(args, 1), heap);
    this.#limit = isAbsent(args, 3) ? this.#text.length + 1 : intArg(args, 3);
    this.result = new TextBuilder(heap);
  }

  /** Finds the next match, and adds the text before it to the result. */
  next(): boolean {
    const { matcher } = this;
    const text = this.#text;
    const { isAnchored } = matcher;
    while (this.#count < this.#limit && this.#at <= text.length) {
      const at = isAnchored ? 0 : matcher.skip(this.#at);
      const end = matcher.match(at, isAnchored ? 1 : 0);
      this.#at = isAnchored ? text.length + 1 : Math.max(end, at + 1);
      if (end < 0) continue;
      this.#count++;
      this.result.add(text.slice(this.to, at));
      this.from = at;
      this.to = end;
      return true;
    }
    return false;
  }

  finish(): Results {
    this.result.add(this.#text.slice(this.to));
    return [this.result.finish(), this.#count];
  }
}

function substitute(args: Args, state: State, operators: Operators): Outcome {
  const work = new Substitution(args, state.heap);
  const replacement = replacementArg(args);
  if (typeof replacement !== 'string') {
    return runSteps(state, substituteEach(work, replacement, operators));
  }
  const isPlain = !replacement.includes('%');
  while (work.next()) {
    if (isPlain) work.result.add(replacement);
    else expand(work.result, replacement, work.matcher, work.from, work.to);
  }
  return work.finish();
}

function* substituteEach(
  work: Substitution,
  replacement: LuaFunction | LuaTable,
  operators: Operators,
): Steps {
  while (work.next()) {
    const { from, matcher, to } = work;
    let value = lookUp(replacement, matcher, from, to, operators);
    if (value === pending) value = first(yield);
    work.result.add(textOf(value, matcher.whole(from, to)));
  }
  return work.finish();
}

/** Adds the replacement, with captures substituted for %0 to %9. */
function expand(
  result: TextBuilder,
  replacement: string,
  matcher: Matcher,
  from: number,
  to: number,
): void {
  let copied = 0;
  for (let at = replacement.indexOf('%'); at >= 0; at = replacement.indexOf('%', copied)) {
    result.add(replacement.slice(copied, at));
    copied = at + 2;
    const next = replacement[at + 1] ?? '\0';
    if (next < '0' || next > '9') result.add(next);
    else if (next === '0') result.add(matcher.whole(from, to));
    else result.add(textOf(matcher.capture(Number(next) - 1, from, to), ''));
  }
  result.add(replacement.slice(copied));
}

/** Returns the replacement value for a match, or `pending` if a function was suspended. */
function lookUp(
  replacement: LuaFunction | LuaTable,
  matcher: Matcher,
  from: number,
  to: number,
  operators: Operators,
): LuaValue | typeof pending {
  const isCall = replacement instanceof LuaFunction;
  const captures = isCall ? matcher.captures(from, to) : [matcher.capture(0, from, to)];
  try {
    if (isCall) return operators.invoke(replacement, ...captures);
    return operators.index(replacement, captures[0]);
  } catch (error) {
    throw finalized(error);
  }
}

function textOf(value: LuaValue, original: string): string {
  if (!isTrue(value)) return original;
  if (typeof value === 'string') return value;
  if (typeof value === 'number') return numberText(value);
  throw LuaError.runtime(`invalid replacement value (a ${typeName(value)})`);
}
