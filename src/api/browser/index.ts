/**
 * The entry point `starling/browser`: a database in the memory of a page or a worker. It is
 * experimental.
 *
 *   const db = await open();
 *   await db.call('SET', 'greeting', 'hello');
 *
 * (1) The server runs on the caller's thread. It uses no network and no browser storage.
 * (2) This file's declarations are shipped as they are, so they must not refer to other files.
 */
import { openDatabase } from './database.ts';

export interface BrowserOptions {
  /**
   * An RDB file or a single-file AOF to start from. If it is damaged, `open` rejects with the
   * cause.
   */
  readonly rdb?: Uint8Array | ArrayBuffer | Blob;
  /** Called while `rdb` is loading, with the share that has been loaded, from 0 to 1. */
  readonly onProgress?: (share: number) => void;
  /** Configuration directives, named as in redis.conf: `{ maxmemory: '100mb' }`. */
  readonly directives?: Readonly<
    Record<string, string | number | boolean | readonly (string | number)[]>
  >;
  /** Modules that add commands, as returned by `defineModule` of `starling/module`. */
  readonly modules?: readonly { readonly name: string; readonly commands: object }[];
  /** Receives each line of the server's log. */
  readonly log?: (line: string) => void;
}

/** An argument of a command. Strings are sent as UTF-8. */
export type Argument = string | number | bigint | Uint8Array;

/** The name of a command, followed by its arguments. */
export type Command = readonly Argument[];

/** A `Uint8Array` that `Blob` accepts. `Uint8Array<ArrayBuffer>` would need TypeScript 5.7. */
export type Bytes = ReturnType<Uint8Array['slice']>;

/** A reply. An integer is a bigint only if a number cannot hold it. Errors occur only in arrays. */
export type Reply<Text = string> = Text | string | number | bigint | null | Error | Reply<Text>[];

/** The arguments of a command. `signal` ends the wait of a blocking command. */
export type CallArguments =
  Argument[] | [...Argument[], { readonly signal: AbortSignal | undefined }];

/** A private connection, as for WATCH. Its calls work as the database's do. */
export interface BrowserConnection {
  call<Result = Reply>(command: string, ...args: CallArguments): Promise<NoInfer<Result>>;
  callBuffer<Result = Reply<Bytes>>(
    command: string,
    ...args: CallArguments
  ): Promise<NoInfer<Result>>;
  /** Returns null, and runs nothing, if a watched key has changed. */
  transaction<Result = Reply[]>(commands: readonly Command[]): Promise<NoInfer<Result> | null>;
  transactionBuffer<Result = Reply<Bytes>[]>(
    commands: readonly Command[],
  ): Promise<NoInfer<Result> | null>;
  close(): Promise<void>;
}

export interface BrowserDatabase {
  /** Options that connect a client of `starling/ioredis` to this database, as for Pub/Sub. */
  readonly ioredis: { readonly host: string; readonly port: number; readonly password?: string };
  /**
   * Runs a command, as in `call('SET', 'key', 'value')`. An error reply rejects. All calls share
   * one connection, so MULTI, WATCH and a SELECT after the first commands reject. Use `transaction`
   * or `connection` for these. A command that waits for a key, such as BLPOP, delays no other call.
   */
  call<Result = Reply>(command: string, ...args: CallArguments): Promise<NoInfer<Result>>;
  /** Like `call`, but returns bulk strings as bytes. */
  callBuffer<Result = Reply<Bytes>>(
    command: string,
    ...args: CallArguments
  ): Promise<NoInfer<Result>>;
  /**
   * Runs commands atomically, and returns their replies. An error reply rejects. If the other
   * commands ran, the error has all the `replies`.
   */
  transaction<Result = Reply[]>(commands: readonly Command[]): Promise<NoInfer<Result>>;
  /** Like `transaction`, but returns bulk strings as bytes. */
  transactionBuffer<Result = Reply<Bytes>[]>(
    commands: readonly Command[],
  ): Promise<NoInfer<Result>>;
  /** Returns a new connection to the logical database that `call` uses. Close it after use. */
  connection(): BrowserConnection;
  /** Returns an RDB file of the data, with every write that was acknowledged before the call. */
  dump(): Promise<Bytes>;
  /** Waits for pending calls, stops the server and discards the data. */
  close(): Promise<void>;
}

/** Starts a new, private database. It keeps nothing when it is closed or the page is left. */
export function open(options: BrowserOptions = {}): Promise<BrowserDatabase> {
  return openDatabase(options);
}
