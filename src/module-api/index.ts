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

/** The commands by name. Each type parameter maps the names to one field of the declarations. */
export type Commands<Keys, Args, Rest> = {
  [Name in keyof Keys]: { readonly keys?: Keys[Name] };
} & {
  [Name in keyof Args]: { readonly args?: Args[Name] };
} & { [Name in keyof Rest]: { readonly rest?: Rest[Name] } } & {
  [Name in keyof Keys & keyof Args & keyof Rest]: Declaration & {
    /** The handler. It runs atomically, and must not be asynchronous. */
    run(
      redis: Redis,
      keys: Values<Keys[Name]>,
      args: Rest[Name] extends keyof ArgumentTypes
        ? [...Values<Args[Name]>, ...ArgumentTypes[Rest[Name]][]]
        : Values<Args[Name]>,
      // biome-ignore lint/suspicious/noConfusingVoidType: a handler need not have a `return`
    ): Result | void;
  };
};

export interface Module<Keys, Args, Rest> {
  /** The name in MODULE LIST. */
  readonly name: string;
  /** A positive integer for MODULE LIST. The default is 1. */
  readonly version?: number;
  readonly commands: Commands<Keys, Args, Rest>;
}

/**
 * Returns its argument, and gives each handler the types of its declaration. Make the result the
 * default export of the file that `loadmodule` names.
 */
export function defineModule<const Keys, const Args, const Rest>(
  module: Module<Keys, Args, Rest>,
): Module<Keys, Args, Rest> {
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
