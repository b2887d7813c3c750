/**
 * The entry point `starling/embedded`: a durable database inside an application.
 *
 *   const db = await open('./data');
 *   await db.call('SET', 'greeting', 'hello');
 *   const redis = new Redis(db.ioredis);
 *
 *   application ── Unix socket ──▶ server thread of the process that holds the directory's lock
 *
 * (1) The only effects on the process are the listeners of `process-end.ts`, which close open
 *     databases, and a hook in `net.connect`. There are no V8 flags or standard output.
 * (2) This file's declarations are shipped as they are, so they must not refer to other files,
 *     except those that it exports whole.
 */
import type { Bytes, CommandName, Reply, ReplyTo } from '../../common/module-api/replies.ts';
import { openDatabase } from './open-databases.ts';
import { ReplyError as CallError } from './reply-error.ts';

export type * from '../../common/module-api/replies.ts';

/**
 * Give every process the same options. Those of the process that owns the data apply, but the
 * strictest `appendfsync` wins, and `open` rejects if the owner lacks the `backupTo` option or
 * cannot listen on the `port`.
 */
export interface OpenOptions {
  /**
   * When the append-only file is flushed to the disk. With the default, `'everysec'`, a power
   * failure loses about a second of writes. With `'always'`, it loses no acknowledged write.
   */
  readonly appendfsync?: 'always' | 'everysec' | 'no';
  /**
   * The prefixes of the keys that are a cache, as in `['page:', 'user:']`. When memory is short,
   * the least recently used of these keys are evicted. By default, no other key is ever evicted.
   */
  readonly cache?: readonly string[];
  /**
   * Configuration directives, named as in redis.conf: `{ maxmemory: '1gb', save: [3600, 1] }`.
   * Relative paths in them start at the data directory.
   */
  readonly directives?: Readonly<
    Record<string, string | number | boolean | readonly (string | number)[]>
  >;
  /**
   * A TCP port to listen on as well, at 127.0.0.1 unless the `bind` directive is set. 0 chooses a
   * free one, which `db.port` then has.
   */
  readonly port?: number;
  /**
   * Where to store hourly snapshots and, every 5 seconds, the changes: `s3://BUCKET/PREFIX` or an
   * existing directory. Each database needs its own destination or `backup-name` directive.
   */
  readonly backupTo?: string;
  /**
   * The backup to restore if the directory has no data. If this is the same as `backupTo` and holds
   * no backup yet, the database starts empty.
   */
  readonly restoreFrom?: string;
  /**
   * Runs the server on the application's thread, as SQLite does, instead of its own. Commands then
   * cross no socket and are several times as fast, but a slow script blocks the application.
   */
  readonly inline?: boolean;
  /**
   * Modules whose commands the server gets, as `defineModule` of `starling/module` returns them.
   * This needs `inline`. Otherwise, use the `loadmodule` directive. Experimental.
   */
  readonly modules?: readonly { readonly name: string; readonly commands: object }[];
  /** Whether the open database keeps the process alive. The default is true only with `port`. */
  readonly keepsProcess?: boolean;
  /**
   * How long to wait for another process that owns the data to load it and reply, or for a
   * server to come back or reply. It does not limit a blocking command. The default is 60000.
   */
  readonly timeoutMs?: number;
  /**
   * Options of Node's `tls.connect` for a `rediss://` URL, such as `ca`, `cert`, `key` and
   * `rejectUnauthorized`. It has no effect on a directory.
   */
  readonly tls?: object;
  /**
   * Accepts a directory on NFS, SMB, FUSE or a similar file system. You must then ensure that only
   * one machine uses the directory, because two would corrupt it.
   */
  readonly allowNetworkFileSystem?: boolean;
}

/** `open` also accepts these options as strings of digits, as in `{ port: process.env.PORT }`. */
export interface NumericOptions {
  readonly port?: number | string | undefined;
  readonly timeoutMs?: number | string | undefined;
}

export interface DatabaseEvents {
  /** A line of the server's log. Only the owner has a log. */
  readonly log: (line: string) => void;
  /**
   * The server failed, could not take over or refuses writes, or the directory was deleted. Without
   * a listener, the error becomes a process warning.
   */
  readonly error: (error: Error) => void;
  /** This process has started the server again, or has taken over from another process. */
  readonly owner: () => void;
}

/** An argument of a command. Strings are sent as UTF-8. */
export type Argument = string | number | bigint | Uint8Array;

/** The name of a command, followed by its arguments. */
export type Command = readonly Argument[];

/** The optional last argument of `call`. */
export interface CallOptions {
  /**
   * Ends the wait of a blocking command, which then rejects with the signal's reason. If the server
   * has already replied, the call resolves instead, so no element is lost.
   */
  readonly signal: AbortSignal | undefined;
}

/**
 * The signatures of `call` and `callBuffer`. `Text` is the type of bulk strings. The replies to
 * common commands have exact types. For another, state the type: `call<string[]>('SORT', key)`.
 */
export interface Call<Text> {
  <const Name, const Args extends readonly Argument[]>(
    command: Name & CommandName,
    ...args: Args | Argument[]
  ): Promise<ReplyTo<Name & CommandName, Args, Text>>;
  <Result = Reply<Text>, _ extends readonly Argument[] = []>(
    command: string,
    ...args: Argument[] | [...Argument[], CallOptions]
  ): Promise<NoInfer<Result>>;
}

/** An error reply of the server. */
export interface ReplyError extends Error {
  /** The first word of the message, such as `WRONGTYPE`. */
  readonly code: string;
  /** The name of the command that has failed, in upper case. */
  readonly command: string;
  /** The reply to each command of a transaction that has run. */
  readonly replies?: Reply[];
}

/** For `error instanceof ReplyError`. */
export const ReplyError: abstract new (...args: never[]) => ReplyError = CallError;

/** The rest of Node's `EventEmitter`, declared here so that Node's types are not required. */
export interface Emitter {
  addListener<Name extends keyof DatabaseEvents>(name: Name, listener: DatabaseEvents[Name]): this;
  prependListener<Name extends keyof DatabaseEvents>(
    name: Name,
    listener: DatabaseEvents[Name],
  ): this;
  prependOnceListener<Name extends keyof DatabaseEvents>(
    name: Name,
    listener: DatabaseEvents[Name],
  ): this;
  removeListener<Name extends keyof DatabaseEvents>(
    name: Name,
    listener: DatabaseEvents[Name],
  ): this;
  removeAllListeners(name?: string | symbol): this;
  emit(name: string | symbol, ...args: unknown[]): boolean;
  eventNames(): (string | symbol)[];
  listenerCount(name: string | symbol): number;
  listeners(name: string | symbol): ((...args: unknown[]) => void)[];
  rawListeners(name: string | symbol): ((...args: unknown[]) => void)[];
  getMaxListeners(): number;
  setMaxListeners(count: number): this;
}

/** A private connection, as for WATCH. Its calls work as the database's do. */
export interface Connection {
  call: Call<string>;
  callBuffer: Call<Bytes>;
  /** Returns null, and runs nothing, if a watched key has changed. */
  transaction<Result = Reply[]>(commands: readonly Command[]): Promise<NoInfer<Result> | null>;
  transactionBuffer<Result = Reply<Uint8Array>[]>(
    commands: readonly Command[],
  ): Promise<NoInfer<Result> | null>;
  /**
   * Waits for pending calls while the server keeps replying, but only a second for a blocking
   * command. Rejects the calls that still have no reply.
   */
  close(): Promise<void>;
  [Symbol.asyncDispose](): Promise<void>;
}

export interface Database extends Emitter {
  /** The absolute path of the data directory. It throws if the database is a server's. */
  readonly directory: string;
  /**
   * The server's URL, or a `unix://` URL for ioredis, BullMQ and node-redis 6, which needs any
   * password separately.
   */
  readonly url: string;
  /**
   * Options for `new Redis()` of ioredis, and for BullMQ. A server's `path` is empty. It throws for
   * a cluster.
   */
  readonly ioredis: {
    path: string;
    host?: string;
    port?: number;
    db?: number;
    username?: string;
    password?: string;
    tls?: { servername?: string };
    name?: string;
    sentinels?: { host: string; port: number }[];
  };
  /** Options for `createClient()` of node-redis. It throws for a cluster or a Sentinel. */
  readonly nodeRedis: {
    url?: string;
    socket?: { path: string; tls: false } | { tls: true; servername?: string };
    password?: string;
  };
  /** The TCP port, if `open` was given the `port` option. It stays the same until `close`. */
  readonly port: number | undefined;
  /** True while the server runs in this process. */
  readonly isOwner: boolean;
  on<Name extends keyof DatabaseEvents>(name: Name, listener: DatabaseEvents[Name]): this;
  once<Name extends keyof DatabaseEvents>(name: Name, listener: DatabaseEvents[Name]): this;
  off<Name extends keyof DatabaseEvents>(name: Name, listener: DatabaseEvents[Name]): this;
  /**
   * Runs a command, as in `call('SET', 'key', 'value')`. An error reply rejects. All calls share
   * one connection, so MULTI, WATCH and a SELECT after the first commands reject. Use `transaction`
   * or `connection` for these. A command that waits for a key, such as BLPOP, delays no other call.
   */
  call: Call<string>;
  /** Like `call`, but returns bulk strings as Buffers. */
  callBuffer: Call<Bytes>;
  /**
   * Runs commands atomically, as in `transaction([['DECR', 'a'], ['INCR', 'b']])`, and returns
   * their replies. An error reply rejects. If the other commands ran, the error has all the
   * `replies`.
   */
  transaction<Result = Reply[]>(commands: readonly Command[]): Promise<NoInfer<Result>>;
  /** Like `transaction`, but returns bulk strings as Buffers. */
  transactionBuffer<Result = Reply<Uint8Array>[]>(
    commands: readonly Command[],
  ): Promise<NoInfer<Result>>;
  /** Returns a new connection to the logical database that `call` uses. Close it after use. */
  connection(): Connection;
  /**
   * Copies the running database to a new or empty directory, which `open` accepts. The copy is
   * consistent, and has every write that was acknowledged before the call.
   */
  copy(destination: string | URL): Promise<void>;
  /**
   * In the owner, flushes the data, finishes the backup, stops the server and lets another process
   * take over. Rejects if the data or the backup is incomplete. Close your clients first.
   */
  close(): Promise<void>;
  /** Ends one call of `open`. The database closes when all calls in this process have ended. */
  [Symbol.asyncDispose](): Promise<void>;
}

/**
 * Opens the database in a directory, which is created if necessary. The first process to open it
 * runs the server on a thread, and other processes connect to that server. Opening a directory that
 * is already open in this process returns the same object. `':memory:'` opens a new, private
 * database that keeps nothing. A `redis://` or `rediss://` URL connects to that server, cluster or
 * Sentinel instead.
 */
export function open(
  directory: string | URL,
  options: Omit<OpenOptions, keyof NumericOptions> & NumericOptions = {},
): Promise<Database> {
  return openDatabase(directory, options);
}
