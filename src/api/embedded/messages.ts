/** What the application's side of a database and its server (`server/`) exchange. */
import type { BigIntStats } from 'node:fs';
import { latin1Bytes } from '../../common/base/bytes.ts';

export interface ServerStart {
  readonly directory: string;
  /** Identifies the directory whose lock is held. Another may have taken its name since. */
  readonly inode: Pick<BigIntStats, 'dev' | 'ino'>;
  readonly address: string;
  readonly consoleAddress: string;
  readonly args: readonly string[];
  /** Empty unless the server runs on the application's thread. */
  readonly modules: readonly object[];
  /** The names of the locks that the owner's process holds, and that all running processes do. */
  readonly process: string;
  readonly processes: readonly string[];
  /** False for a tool. An empty database would keep the application from restoring its backup. */
  readonly mayCreate: boolean;
  /**
   * Set if the server only completes the backup of an `inline` one that has just ended, to the
   * tokens of that server's signals.
   */
  readonly completes?: readonly string[];
}

/** The `workerData` of the server's own thread. */
export interface ThreadStart extends ServerStart {
  /** One counter: the log lines that the application's thread has not received yet. */
  readonly unreadLines: Int32Array;
  readonly ending: Ending;
}

export type FromServer =
  | { readonly is: 'log'; readonly line: string }
  | { readonly is: 'ready' }
  /** Another process has a session, which an orderly end would hand over. */
  | { readonly is: 'shared' }
  /** The server continues, but refuses writes. */
  | { readonly is: 'problem'; readonly why: string }
  | { readonly is: 'warning'; readonly text: string };

/**
 * How a thread ended. It is in shared memory, because an exiting process receives no messages. The
 * first word is 0 while the server runs, 1 after an orderly end, and otherwise 2 plus the length of
 * the reason, which follows in UTF-8.
 */
export type Ending = Int32Array;

/** The LIB-NAME by which a connection of `db.call` asks for the message of `server/farewell.ts`. */
export const callsLibrary = 'starling-embedded';
export const farewell = latin1Bytes('>1\r\n+stopped\r\n');

/** Where the in-process transport serves carried sessions. */
export const carriedPath = 'carried';

const endingBytes = 16 * 1024;

export function newEnding(): Ending {
  return new Int32Array(new SharedArrayBuffer(endingBytes));
}

export function writeEnding(ending: Ending, why: string | undefined): void {
  Atomics.store(ending, 0, why === undefined ? 1 : 2 + Buffer.from(ending.buffer, 4).write(why));
  Atomics.notify(ending, 0);
}

/** Returns the reason of a failure, or `unended` if the server has not reported its end. */
export function readEnding(ending: Ending, unended: string): string | undefined {
  const state = Atomics.load(ending, 0);
  if (state === 0) return unended;
  return state === 1 ? undefined : Buffer.from(ending.buffer, 4, state - 2).toString();
}
