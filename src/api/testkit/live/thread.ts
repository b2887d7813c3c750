/**
 * Runs a server on a worker thread, so that the server and the test that uses it cannot block each
 * other. The worker loads the whole package and executes the calls that are forwarded to it.
 *
 *   startServer({ thread: true }) ──▶ Worker(thread.cjs) ──▶ serveThread ──▶ startServer
 *   server.load(…)                ──▶ { id, name, args } ──▶ server.load(…)
 *                                 ◀── { id, result | error }
 *
 * (1) Only cloneable values cross threads. Log functions stay with the caller, and snapshots stay
 *     in the worker.
 */
import { dirname, join } from 'node:path';
import { isUint8Array } from 'node:util/types';
import { parentPort, Worker, workerData } from 'node:worker_threads';
import { checkOptions } from '../../../host/options/check.ts';
import { held } from '../../../platforms/node/held.ts';
import { threadOptions } from '../../../platforms/node/thread-options.ts';
import { dateNow } from '../../../platforms/node/timers.ts';
import { rdbOf } from '../data/values.ts';
import type {
  Data,
  LoadSource,
  RunningServer,
  Snapshot,
  StartServerOptions,
  ThreadedServer,
} from '../index.ts';
import { LinkedDate } from '../linked-date.ts';
import { loadOptions } from '../option-tables.ts';
import { noteOwnPort } from '../stray-connections.ts';
import { milliseconds } from '../test-clock.ts';
import { throwRestDisabled } from './rest-endpoint.ts';
import { startLive } from './server.ts';

/** The directory of `main.cjs`. Undefined if the application was bundled into one module. */
declare const starlingDirectory: string | undefined;

type Address = Pick<RunningServer, 'host' | 'port' | 'url' | 'ioredis' | 'nodeRedis'> &
  Partial<Pick<RunningServer, 'rest'>>;

interface ThreadStart {
  readonly options: StartServerOptions;
  readonly isLogged: boolean;
}

interface Call {
  readonly id: number;
  readonly name: string;
  readonly args: readonly unknown[];
}

type Message =
  | { readonly is: 'log'; readonly line: string }
  | { readonly is: 'started'; readonly address: Address }
  | { readonly is: 'result'; readonly id: number; readonly result: unknown }
  | { readonly is: 'error'; readonly id: number; readonly error: unknown };

interface Waiting {
  readonly resolve: (result: unknown) => void;
  readonly reject: (error: unknown) => void;
}

/** Calls that are forwarded unchanged. */
const plainCalls = [
  ...(['reset', 'kill', 'restart', 'pause', 'resume', 'delay', 'dropConnections'] as const),
  ...(['failNext', 'loseNextReply', 'journal', 'fillDisk', 'freeDisk', 'clearCommands'] as const),
];
const clockCalls = ['advance', 'freeze', 'resume', 'reset', 'set', 'now'] as const;

const starting = 0;

export function startThreaded(options: StartServerOptions): Promise<ThreadedServer> {
  const { log, ...others } = options;
  if (options.modules?.length) {
    throw new TypeError(
      "modules cannot be used with thread: true. Name the file in directives: { loadmodule: '…' }",
    );
  }
  const directory = (typeof starlingDirectory === 'string' && starlingDirectory) || ownDirectory();
  if (directory === '') throw new Error('thread: true is not supported in a bundled application');
  const worker = new Worker(join(directory, 'thread.cjs'), {
    // Under Yarn Plug'n'Play, the file is in an archive that only Yarn's preloaded module can read.
    ...(process.versions.pnp === undefined && threadOptions()),
    workerData: { options: others, isLogged: typeof log === 'function' } satisfies ThreadStart,
  });
  const remote = new Remote(worker, typeof log === 'function' ? log : () => {});
  if (others.keepsProcess !== true && (others.port ?? 0) === 0) worker.unref();
  return held(remote.started).then((server) => {
    worker.once('exit', noteOwnPort(server.port));
    if (others.rest) worker.once('exit', noteOwnPort(Number(new URL(server.rest.url).port)));
    return server;
  });
}

/**
 * Returns the directory of the main script, or '' if it is part of a bundle. Vitest's `globalSetup`
 * gets the entry point for bundlers, which does not know the directory, and runs it unbundled.
 */
function ownDirectory(): string {
  const { prepareStackTrace } = Error;
  Error.prepareStackTrace = (_, [site]) => site?.getFileName();
  const file = String(new Error().stack);
  Error.prepareStackTrace = prepareStackTrace;
  return /[\\/]package[\\/]main-\w+\.cjs$/.test(file) ? dirname(file) : '';
}

class Remote {
  readonly started: Promise<ThreadedServer>;
  readonly #worker: Worker;
  readonly #waiting = new Map<number, Waiting>();
  readonly #date = new LinkedDate();
  #calls = starting;
  #isOver = false;

  constructor(worker: Worker, log: (line: string) => void) {
    this.#worker = worker;
    this.started = new Promise<unknown>((resolve, reject) => {
      this.#waiting.set(starting, { resolve, reject });
    }).then((address) => this.#handle(address as Address));
    worker.on('message', (message: Message) => {
      if (message.is === 'log') log(message.line);
      else if (message.is === 'started') this.#take(starting)?.resolve(message.address);
      else if (message.is === 'result') this.#take(message.id)?.resolve(message.result);
      else this.#take(message.id)?.reject(message.error);
    });
    worker.on('error', (error: Error) => this.#ended(error));
    worker.on('exit', () => this.#ended(new Error('the server thread has exited')));
  }

  #take(id: number): Waiting | undefined {
    const waiting = this.#waiting.get(id);
    this.#waiting.delete(id);
    return waiting;
  }

  #ended(error: Error): void {
    this.#isOver = true;
    for (const { reject } of this.#waiting.values()) reject(error);
    this.#waiting.clear();
  }

  #call(name: string, ...args: readonly unknown[]): Promise<unknown> {
    if (this.#isOver) return Promise.reject(new Error('the server is closed'));
    if (['reset', 'clock.reset', 'close'].includes(name)) this.#date.unlink();
    const id = ++this.#calls;
    const answered = new Promise<unknown>((resolve, reject) => {
      this.#waiting.set(id, { resolve, reject });
    });
    this.#worker.postMessage({ id, name, args } satisfies Call);
    return held(answered);
  }

  #handle({ rest, ...address }: Address): ThreadedServer {
    const calls = plainCalls.map((name) => [
      name,
      (...args: readonly unknown[]) => this.#call(name, ...args),
    ]);
    const clock = clockCalls.map((name) => [
      name,
      (...args: readonly unknown[]) => this.#call(`clock.${name}`, ...args),
    ]);
    const close = async (): Promise<void> => {
      if (this.#isOver) return;
      await this.#call('close');
      await held(this.#worker.terminate());
    };
    const server: ThreadedServer = {
      ...address,
      get rest() {
        return rest ?? throwRestDisabled();
      },
      ...(Object.fromEntries(calls) as Pick<ThreadedServer, (typeof plainCalls)[number]>),
      clock: {
        ...(Object.fromEntries(clock) as ThreadedServer['clock']),
        travel: (duration) => this.#travel(duration),
      },
      commands: () => this.#call('commands') as Promise<string[][]>,
      load: (source: LoadSource, options: unknown = {}) => this.#load(source, options),
      snapshot: () => this.#call('snapshot') as Promise<Snapshot>,
      restore: (snapshot) => this.#call('restore', snapshot) as Promise<void>,
      close,
      [Symbol.asyncDispose]: close,
    };
    // The `rest` getter can throw. Make it non-enumerable, so that copying or printing the object
    // does not call it.
    return Object.defineProperty(server, 'rest', { enumerable: false });
  }

  /**
   * The application's `Date` cannot read the server's clock, which is in another thread. `Date` is
   * therefore set to real time plus a fixed offset.
   */
  async #travel(duration: number | string): Promise<void> {
    const ms = milliseconds('travel', duration);
    const now = (await this.#call('clock.now')) as Date;
    const offsetMs = now.getTime() + ms + 1 - dateNow();
    this.#date.link(() => dateNow() + offsetMs);
    await this.#call('clock.advance', ms);
  }

  /**
   * An object of values is converted to RDB on the caller's thread. Cloning it for the worker would
   * drop the symbols with which helpers such as `sortedSet` and `json` tag their results.
   */
  async #load(source: LoadSource, given: unknown): Promise<void> {
    const options = checkOptions(loadOptions, given);
    if (typeof source === 'string' || source instanceof URL) {
      await this.#call('load', String(source), options);
    } else if (isUint8Array(source)) await this.#call('load', source, options);
    else {
      const now = (await this.#call('clock.now')) as Date;
      const bytes = rdbOf(source as Data, options.database ?? 0, now.getTime());
      await this.#call('load', bytes, options);
    }
  }
}

/** The entry point of the worker thread. */
export async function serveThread(): Promise<void> {
  const port = parentPort;
  if (port === null) return;
  const say = (message: Message): void => port.postMessage(message);
  const { isLogged, options } = workerData as ThreadStart;
  const log = (line: string): void => say({ is: 'log', line });
  try {
    const server = await startLive(isLogged ? { ...options, log } : options);
    const snapshots = new Map<number, Snapshot>();
    const own: Readonly<Record<string, (...args: never[]) => unknown>> = {
      commands: () => server.commands,
      snapshot: async () => {
        const snapshot = await server.snapshot();
        snapshots.set(snapshots.size, snapshot);
        return { keys: snapshot.keys, number: snapshots.size - 1 };
      },
      restore: ({ number }: { number: number }) =>
        server.restore(snapshots.get(number) ?? ({ keys: 0 } as Snapshot)),
    };
    port.on('message', async ({ args, id, name }: Call) => {
      try {
        const [called, of] = name.split('.').reverse();
        const owner = of === 'clock' ? server.clock : server;
        const calls = owner as unknown as Readonly<Record<string, (...all: unknown[]) => unknown>>;
        const result: unknown = await (Object.hasOwn(own, name)
          ? own[name](...(args as never[]))
          : calls[called](...args));
        say({ is: 'result', id, result });
      } catch (error) {
        say({ is: 'error', id, error });
      }
    });
    const { host, ioredis, nodeRedis, url } = server;
    const rest = options.rest === true ? { rest: server.rest } : {};
    say({ is: 'started', address: { host, port: server.port, url, ioredis, nodeRedis, ...rest } });
  } catch (error) {
    say({ is: 'error', id: starting, error });
  }
}
