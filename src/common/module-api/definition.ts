/** Declares a module, and derives the types of each handler from the command's declaration. */
import type { Bytes, CommandName, Reply, ReplyTo } from './replies.ts';

/** An argument of a nested command. Strings are sent as UTF-8. */
export type Argument = string | number | bigint | Uint8Array;

/** What a handler can return. `undefined` is sent as null. */
export type Result =
  | Argument
  | boolean
  | null
  | undefined
  | Error
  | readonly Result[]
  // This member makes the compiler infer tuples from array literals.
  | readonly [];

/** Runs nested commands with the caller's permissions. It is valid until the handler returns. */
export interface Redis {
  /**
   * Runs a command, as in `call('SET', 'key', 'value')`. An error reply throws a `ReplyError`. The
   * replies to common commands have exact types. For another command, state the type, which is not
   * checked: `call<string[]>('JSON.OBJKEYS', key)`.
   */
  call: Call<string>;
  /** Like `call`, but returns bulk strings as Buffers. */
  callBuffer: Call<Bytes>;
}

/**
 * The signatures of `call` and `callBuffer`. `Text` is the type of bulk strings. All have the same
 * number of type parameters, with the same constraints. Only then does the compiler infer the
 * parameters of a function that implements them.
 */
export interface Call<Text> {
  <const Name, const Args extends readonly Argument[]>(
    command: Name & CommandName,
    // The second member gives a nested `call` among the arguments a type to infer from.
    ...args: Args | Argument[]
  ): ReplyTo<Name & CommandName, Args, Text>;
  <Value = Reply<Text>, _ extends readonly Argument[] = []>(
    command: string,
    ...args: Argument[]
  ): NoInfer<Value>;
  // A choice between `call` and `callBuffer` is callable only through a signature that both have.
  <Value = Reply<Bytes>, _ extends readonly Argument[] = []>(
    command: string,
    ...args: Argument[]
  ): NoInfer<Value>;
}

/** The types that an argument can have, and the values that the handler receives for them. */
export interface ArgumentTypes {
  /** Valid UTF-8. */
  string: string;
  /** Any bytes, as a Buffer. */
  bytes: Bytes;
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
  /**
   * The type of any number of further keys. The command then takes the total number of keys as its
   * first argument, as EVAL does.
   */
  readonly restKeys?: 'string' | 'bytes';
  /** The types of the arguments after the keys. */
  readonly args?: readonly (keyof ArgumentTypes)[];
  /** The types of the following arguments, which the caller may leave out from the end. */
  readonly optional?: readonly (keyof ArgumentTypes)[];
  /** The type of any further arguments. Without it, there must be none. */
  readonly rest?: keyof ArgumentTypes;
  /** One line for COMMAND DOCS. */
  readonly summary?: string;
  /**
   * The module's version in which this command last changed incompatibly. The typed client's call
   * fails if only one of the caller and the server has that change. The default is 1.
   */
  readonly compatibleSince?: number;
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

/** The keys that the handler of a command with this declaration receives. */
export type KeysOf<Declared> = [
  ...Values<Declared extends { keys: infer Keys } ? Keys : []>,
  ...(Declared extends { restKeys: infer Rest } ? Values<Rest[]> : []),
];

/** The other arguments that the handler of a command with this declaration receives. */
export type ArgsOf<Declared> = [
  ...Values<Declared extends { args: infer Args } ? Args : []>,
  ...(Declared extends { optional: infer Optional } ? Partial<Values<Optional>> : []),
  ...(Declared extends { rest: infer Rest } ? Values<Rest[]> : []),
];

/** A list of values, with `Binary` in the place of each Buffer. */
export type WithBytes<List, Binary> = { [I in keyof List]: BytesAs<List[I], Binary> };
type BytesAs<Value, Binary> = Value extends Bytes ? Binary : Value;

/** The handler of a command with this declaration. `Binary` is the type of `'bytes'`. */
export interface Handler<Declared, Binary = Bytes> {
  /** It runs atomically, and must not be asynchronous. */
  run(
    redis: Redis,
    keys: WithBytes<KeysOf<Declared>, Binary>,
    args: WithBytes<ArgsOf<Declared>, Binary>,
    // biome-ignore lint/suspicious/noConfusingVoidType: a handler need not have a `return`
  ): Result | void;
}

/** The mapped type lets the compiler infer each declaration before it checks the handler. */
export type ModuleCommand<Declared, Binary = Bytes> = {
  [Field in keyof Declared]: Declared[Field];
} & Declaration &
  Handler<Declared, Binary>;

/**
 * `Declarations` is inferred before the handlers are checked, so it lacks their results. `Handlers`
 * is inferred from the same object afterwards. `Binary` is what `run` accepts for `'bytes'`: the
 * server passes Buffers, but a unit test may pass any `Uint8Array`.
 */
export interface Module<
  Declarations,
  Name extends string = string,
  Handlers = unknown,
  Binary = Uint8Array,
> {
  /** The name in MODULE LIST. */
  readonly name: Name;
  /** A positive integer, which you raise with each change. The default is 1. */
  readonly version?: number;
  readonly commands: {
    [Each in keyof Declarations]: ModuleCommand<Declarations[Each], Binary>;
  } & Handlers;
}

/**
 * Returns its argument, and gives each handler the types of its declaration. Make the result the
 * default export of the file that `loadmodule` names, or pass it in the `modules` option.
 */
export function defineModule<const Declarations, Name extends string = string, Handlers = unknown>(
  module: Module<Declarations, Name, Handlers, Bytes>,
): Module<Declarations, Name, Handlers> {
  return module as Module<Declarations, Name, Handlers>;
}

/**
 * An error reply. The first word of the message is its code: `new ReplyError('SOLDOUT no stock')`.
 * Unlike other exceptions, it is not logged.
 */
export class ReplyError extends Error {
  override readonly name = 'ReplyError';

  /** Also recognizes the errors that `call` throws, and the error replies of client libraries. */
  static override [Symbol.hasInstance](value: unknown): boolean {
    // biome-ignore lint/complexity/noThisInStatic: a subclass must keep the usual test
    if (this !== ReplyError) return Function.prototype[Symbol.hasInstance].call(this, value);
    if ((value as Error | null | undefined)?.name === 'ReplyError') return true;
    // The error replies of node-redis have no name. Their classes extend `ErrorReply`.
    const own = Object.getPrototypeOf(Object(value));
    return [own, own && Object.getPrototypeOf(own)].some(
      (one) => one?.constructor?.name === 'ErrorReply',
    );
  }
}
