/**
 * A Lua error that is propagating through a script's functions. It does not extend `Error`, because
 * capturing a JavaScript stack trace costs more than running most scripts.
 *
 * Lua prefixes a message with the position at which the error was raised. In our compiled code,
 * only the running Lua function knows its own position. The error therefore collects its position
 * while unwinding: each Lua function calls `pass` with the source position (*site*) that it was
 * executing.
 */
import { numberText } from './number-text.ts';
import type { LuaValue } from './value.ts';

/**
 * The name of an operand in error messages: `global 'x'`, `field 'y'`. A `hidden` name appears only
 * in "bad argument" errors.
 */
export interface Name {
  readonly kind: 'global' | 'local' | 'upvalue' | 'field' | 'method' | 'hidden';
  readonly name: string;
}

/** A position in a script at which an error can occur. */
export interface Site {
  readonly line: number;
  /** The names of the two operands. For a call, `first` is the name of the called function. */
  readonly first: Name | undefined;
  readonly second: Name | undefined;
  /**
   * A "bad argument" error can name the called function only if the call is explicit, and not a
   * metamethod call by an operator.
   */
  readonly kind: 'operator' | 'call' | 'tail';
}

/** The parts of a message that can be formatted only when the site is known. */
type Detail =
  | { readonly is: 'operand'; readonly verb: string; readonly type: string; readonly at: 0 | 1 }
  | { readonly is: 'argument'; readonly index: number; readonly text: string };

export class LuaError {
  value: LuaValue;
  /** The line and chunk of the innermost Lua function that the error unwound through. */
  line = 0;
  source: string | undefined = undefined;
  /**
   * The number of Lua functions that the error must still unwind through before its message is
   * prefixed with the position. 0 means that no prefix is added.
   */
  #level: number;
  #detail: Detail | undefined;

  constructor(value: LuaValue, level: number, detail?: Detail) {
    this.value = value;
    this.#level = level;
    this.#detail = detail;
  }

  /** Creates an error whose message is prefixed with the running function's line. */
  static runtime(text: string): LuaError {
    return new LuaError(text, 1);
  }

  /** Creates a type error for operand `at` of an operator. */
  static operand(verb: string, type: string, at: 0 | 1): LuaError {
    return new LuaError(undefined, 1, { is: 'operand', verb, type, at });
  }

  /** Creates a "bad argument" error for a library function. `index` starts at 1. */
  static argument(index: number, text: string): LuaError {
    return new LuaError(undefined, 1, { is: 'argument', index, text });
  }

  /** Called when the error unwinds through a Lua function. */
  pass(source: string, site: Site): void {
    // A tail call of a library function keeps its caller, whose position the error reports.
    if (site.kind === 'tail' && this.source !== undefined) {
      this.passTailCalls(1);
      return;
    }
    if (this.source === undefined) {
      this.source = source;
      this.line = site.line;
    }
    if (this.#detail !== undefined) this.value = describe(this.#detail, site);
    this.#detail = undefined;
    if (this.#level === 0) return;
    if (--this.#level === 0 && (typeof this.value === 'string' || typeof this.value === 'number')) {
      this.value = `${source}:${site.line}: ${textOf(this.value)}`;
    }
  }

  /** Called for functions that were replaced by tail calls. Each is a level without a position. */
  passTailCalls(count: number): void {
    if (this.#level > count) this.#level -= count;
    else if (count > 0) this.finalize();
  }

  /** Finalises the message when the error reaches a library function such as `pcall`. */
  finalize(): this {
    if (this.#detail !== undefined) this.value = describe(this.#detail, undefined);
    this.#detail = undefined;
    // If there is no position, Lua uses an empty string as the prefix. Adding that prefix still
    // turns a number into a string.
    if (this.#level > 0 && typeof this.value === 'number') this.value = numberText(this.value);
    this.#level = 0;
    return this;
  }
}

function textOf(value: string | number): string {
  return typeof value === 'number' ? numberText(value) : value;
}

/**
 * Calls `finalize` if `thrown` is a Lua error. A library function applies this to errors from the
 * functions that it calls, so that no position is added to their messages later.
 */
export function finalized(thrown: unknown): unknown {
  return thrown instanceof LuaError ? thrown.finalize() : thrown;
}

function describe(detail: Detail, site: Site | undefined): string {
  if (detail.is === 'operand') {
    const name = detail.at === 0 ? site?.first : site?.second;
    return name === undefined || name.kind === 'hidden'
      ? `attempt to ${detail.verb} a ${detail.type} value`
      : `attempt to ${detail.verb} ${name.kind} '${name.name}' (a ${detail.type} value)`;
  }
  const called = site?.kind === 'operator' ? undefined : site?.first;
  const name = called?.name ?? '?';
  if (called?.kind !== 'method') {
    return `bad argument #${detail.index} to '${name}' (${detail.text})`;
  }
  if (detail.index === 1) return `calling '${name}' on bad self (${detail.text})`;
  return `bad argument #${detail.index - 1} to '${name}' (${detail.text})`;
}
