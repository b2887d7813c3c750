/**
 * The entry point `starling/module`: commands written in TypeScript or JavaScript. It is
 * experimental.
 *
 * (1) This file imports nothing, and its declarations are shipped as they are.
 * (2) A module may use another copy of this file than the server, or none. The server therefore
 *     recognizes modules and errors by their properties.
 */

/** An argument of a nested command. Strings are sent as UTF-8. */
export type Argument = string | number | bigint | Uint8Array;

/** A reply. An integer is a bigint only if a number cannot hold it. Errors occur only in arrays. */
export type Reply<Text = string> = Text | string | number | bigint | null | Error | Reply<Text>[];

/** What a handler can return. `undefined` is sent as null. */
export type Result = Argument | boolean | null | undefined | Error | readonly Result[];

/** Runs nested commands with the caller's permissions. It is valid until the handler returns. */
export interface Redis {
  /** Runs a command, as in `call('SET', 'key', 'value')`. An error reply throws a `ReplyError`. */
  call<Value = Reply>(command: string, ...args: Argument[]): Value;
  /** Like `call`, but returns bulk strings as Buffers. */
  callBuffer<Value = Reply<Uint8Array>>(command: string, ...args: Argument[]): Value;
}

/** The types that an argument can have, and the values that the handler receives for them. */
export interface ArgumentTypes {
  /** Valid UTF-8. */
  string: string;
  /** Any bytes, as a Buffer. */
  bytes: Uint8Array;
  /** A safe integer. */
  integer: number;
  /** A finite number. */
  number: number;
}

/** A command's declaration, without its handler. */
export interface Declaration {
  /** Whether the command may change data. */
  readonly access: 'read' | 'write';
  /** The number of keys, which come first. For binary keys, list their types: `['bytes']`. */
  readonly keys?: number | readonly ('string' | 'bytes')[];
  /** The types of the arguments after the keys. */
  readonly args?: readonly (keyof ArgumentTypes)[];
  /** The type of any further arguments. Without it, there must be none. */
  readonly rest?: keyof ArgumentTypes;
  /** One line for COMMAND DOCS. */
  readonly summary?: string;
}

/** The values that a handler receives for a list of types, or for a number of keys. */
export type Values<Types, Strings extends string[] = []> = Types extends readonly unknown[]
  ? { -readonly [I in keyof Types]: ArgumentTypes[Types[I] & keyof ArgumentTypes] }
  : Types extends number
    ? number extends Types
      ? string[]
      : Strings['length'] extends Types
        ? Strings
        : Values<Types, [...Strings, string]>
    : [];

/** The handler of a command with this declaration. */
export interface Handler<Declared> {
  /** It runs atomically, and must not be asynchronous. */
  run(
    redis: Redis,
    keys: Values<Declared extends { keys: infer Keys } ? Keys : []>,
    args: [
      ...Values<Declared extends { args: infer Args } ? Args : []>,
      ...(Declared extends { rest: infer Rest } ? Values<Rest[]> : []),
    ],
    // biome-ignore lint/suspicious/noConfusingVoidType: a handler need not have a `return`
  ): Result | void;
}

/** The mapped type lets the compiler infer each declaration before it checks the handler. */
export type ModuleCommand<Declared> = { [Field in keyof Declared]: Declared[Field] } & Declaration &
  Handler<Declared>;

export interface Module<Declarations> {
  /** The name in MODULE LIST. */
  readonly name: string;
  /** A positive integer for MODULE LIST. The default is 1. */
  readonly version?: number;
  readonly commands: { [Name in keyof Declarations]: ModuleCommand<Declarations[Name]> };
}

/**
 * Returns its argument, and gives each handler the types of its declaration. Make the result the
 * default export of the file that `loadmodule` names.
 */
export function defineModule<const Declarations>(
  module: Module<Declarations>,
): Module<Declarations> {
  return module;
}

/**
 * An error reply. The first word of the message is its code: `new ReplyError('SOLDOUT no stock')`.
 * Unlike other exceptions, it is not logged.
 */
export class ReplyError extends Error {
  override readonly name = 'ReplyError';

  /** Also recognizes the errors that `call` throws. */
  static override [Symbol.hasInstance](value: unknown): boolean {
    // biome-ignore lint/complexity/noThisInStatic: a subclass must keep the usual test
    if (this !== ReplyError) return Function.prototype[Symbol.hasInstance].call(this, value);
    return (value as Error | null | undefined)?.name === 'ReplyError';
  }
}
