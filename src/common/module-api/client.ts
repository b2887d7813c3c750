/** The typed client: one method for each command of a module, on top of a client library. */
import type { Declaration, KeysOf, Module, Result, Values, WithBytes } from './definition.ts';
import { ReplyError } from './definition.ts';
import { type Request, senderOf, type Word } from './senders.ts';
import { signedSuffix } from './typed-name.ts';
import { resultOf, serverVersionOf } from './typed-reply.ts';
import { warnOfVersion } from './version-warning.ts';

/**
 * A client, cluster, pool or Sentinel client of ioredis, iovalkey or node-redis, or a database or
 * connection of `starling/embedded`.
 */
export type Client =
  | { callBuffer(command: string, ...args: never[]): Promise<unknown> }
  | { sendCommand(...args: never[]): Promise<unknown> };

/** The methods that `commandsOf` returns. */
export type Commands<Defined> =
  Defined extends Module<infer Declarations, infer Name, infer Handlers>
    ? {
        readonly [Each in keyof Declarations & string as MethodName<Each, Name>]: (
          ...input: Input<Given<KeysOf<Declarations[Each]>>, Given<SentArgs<Declarations[Each]>>>
        ) => Promise<ResultOf<Handlers, Each>>;
      }
    : never;

type MethodName<Command, Name extends string> = string extends Name
  ? Command
  : Command extends `${Name}.${infer Short}`
    ? Short
    : Command;

/** A handler receives Buffers, but a caller may pass any `Uint8Array`. */
type Given<List> = Readonly<WithBytes<List, Uint8Array>>;

/** Like `ArgsOf`, but no argument can follow one that is left out. */
type SentArgs<Declared> = [
  ...Values<Declared extends { args: infer Args } ? Args : []>,
  ...WithoutGaps<
    Values<Declared extends { optional: infer Optional } ? Optional : []>,
    Declared extends { rest: infer Rest } ? Values<Rest[]> : []
  >,
];
type WithoutGaps<Optional, Rest extends unknown[]> = Optional extends [infer First, ...infer Others]
  ? [(First | undefined)?, ...Absent<Others>] | [First, ...WithoutGaps<Others, Rest>]
  : [...Extract<Optional, unknown[]>, ...Rest];
type Absent<List extends unknown[]> = { [I in keyof List]?: undefined };

/** A list that may be empty can be left out from the end. */
type Input<Keys, Args> = [] extends Args
  ? [] extends Keys
    ? [keys?: Keys, args?: Args]
    : [keys: Keys, args?: Args]
  : [keys: Keys, args: Args];

/** An error that a handler returns rejects the call. */
type ResultOf<Handlers, Command> = Handlers[Command & keyof Handlers] extends {
  run(...args: never[]): infer Value;
}
  ? unknown extends Value
    ? Result
    : Exclude<Value, Error>
  : Result;

/** The escapes by which a handler's strings hold bytes that are not valid UTF-8. */
const escapedByte = /[\udc80-\udcff]/u;

/**
 * Returns a method for each of the module's commands, which sends it through the client: `await
 * commandsOf(stock, redis).take(['shop'], ['apples', 3])` for `stock.take`. A method applies the
 * client's `keyPrefix`, routes by the keys in a cluster, and resolves to what the handler returned.
 * The server must have loaded a compatible version of the module.
 */
export function commandsOf<Defined extends { readonly name: string; readonly commands: object }>(
  module: Defined,
  client: Client,
): Commands<Defined> {
  if (typeof module?.commands !== 'object') {
    throw new TypeError('commandsOf: the first argument must be a result of defineModule');
  }
  const { version = 1 } = module as { readonly version?: number };
  const send = senderOf(client);
  const prefix = `${module.name}.`;
  const methods = Object.entries(module.commands).map(([name, declaration]) => {
    const method = async (keys: unknown = [], args: unknown = []): Promise<unknown> => {
      const request = requestOf(name, declaration, keys, args);
      const suffix = signedSuffix(module, declaration, {
        keys: request.keys.length,
        args: request.args.length,
      });
      if (suffix === undefined) {
        throw new ReplyError(`ERR wrong number of arguments for '${name.toLowerCase()}' command`);
      }
      const reply = await send({ ...request, name: name + suffix });
      const other = serverVersionOf(reply);
      if (other === undefined) return resultOf(reply);
      warnOfVersion(module.name, [version, other]);
      return resultOf((reply as unknown[])[1]);
    };
    return [name, method] as const;
  });
  // The types use the full names if the compiler does not know the module's name.
  const short = methods
    .filter(([name]) => name.startsWith(prefix))
    .map(([name, method]) => [name.slice(prefix.length), method]);
  return Object.fromEntries([...short, ...methods]);
}

/** The server cannot tell a surplus key from an argument, so the keys are counted here. */
function requestOf(name: string, declared: Declaration, keys: unknown, args: unknown): Request {
  if (!Array.isArray(keys) || !Array.isArray(args)) {
    throw new TypeError(`${name} expects an array of keys and an array of arguments`);
  }
  const isCounted = declared.restKeys !== undefined;
  const count = typeof declared.keys === 'object' ? declared.keys.length : (declared.keys ?? 0);
  if (keys.length < count || (keys.length > count && !isCounted)) {
    throw new TypeError(`${name} got ${keys.length} keys, but declares ${count}`);
  }
  const given = args.slice(0, args.findLastIndex((arg) => arg !== undefined) + 1);
  return {
    name,
    isReadOnly: declared.access === 'read',
    head: isCounted ? [String(keys.length)] : [],
    keys: Array.from(keys, (key) => wordOf(name, key)),
    args: Array.from(given, (arg) => wordOf(name, arg)),
  };
}

function wordOf(name: string, value: unknown): Word {
  if (typeof value === 'number') return String(value);
  if (ArrayBuffer.isView(value)) return value as Uint8Array;
  if (typeof value !== 'string') {
    const type = value === null ? 'null' : typeof value;
    throw new TypeError(`${name} takes strings, numbers and bytes, but got ${type}`);
  }
  // A client library would silently send other bytes.
  if (escapedByte.test(value)) {
    throw new TypeError(
      `${name} got a string that is not valid UTF-8. Use 'bytes' for binary data`,
    );
  }
  return value;
}
