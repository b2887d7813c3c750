/**
 * The files in which an owner leaves the sessions of other processes to the next one
 * (docs/formats/embedded.md).
 *
 * (1) The next owner deletes the sessions before it serves a client. They are never restored after
 *     they have continued, so no command runs twice.
 * (2) The files are not synced, because no session survives a power failure.
 */
import { existsSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Failure } from '../../../common/platform/failure.ts';
import { privateName } from '../../../host/local-socket.ts';
import { attempt, attemptVoid } from '../../../platforms/node/failures.ts';
import { readRecord, writeRecord } from '../records.ts';

/** Requests that a server has read but not run. */
export interface WaitingInput {
  readonly bytes: Uint8Array;
  /** True if the first is a command such as BLPOP that has blocked. */
  readonly isBlocked: boolean;
  /** The deadline of the blocked command, or 0. */
  readonly deadlineMs: number;
}

/** The state of a session's two byte streams. */
export interface SavedStreams {
  readonly token: string;
  readonly process: string;
  readonly timeoutMs: number;
  /** The last server that the client was connected to. */
  readonly run: string;
  readonly readBytes: number;
  readonly input: WaitingInput;
  /** The output that the client may lack, and its offset. */
  readonly output: readonly Uint8Array[];
  readonly outputAt: number;
}

export interface SavedSession extends SavedStreams {
  readonly id: number;
  /** The changes that `SessionState.apply` takes. */
  readonly state: Uint8Array;
  readonly fieldSets: ReadonlyMap<string, readonly Uint8Array[]> | undefined;
}

/** What clients have set up on the server, and would set up again if they had to reconnect. */
export interface SavedSetUp {
  readonly scripts: readonly { readonly text: string; readonly isKept: boolean }[];
  /** Lines of ACL LIST. */
  readonly accessLines: readonly string[];
  /** The value that CONFIG SET has given `notify-keyspace-events`. */
  readonly keyspaceEvents: string | undefined;
}

export interface SavedHandover {
  readonly nextId: number;
  readonly sessions: readonly SavedSession[];
  readonly setUp: SavedSetUp;
}

const format = 1;
const recordName = 'handover.json';

export function writeHandover(directory: string, saved: SavedHandover): Failure | undefined {
  const path = pathIn(directory);
  const failed = attemptVoid(() => {
    writeFileSync(`${path}.new`, v8().serialize({ format, ...saved }), { mode: 0o600 });
    renameSync(`${path}.new`, path);
  });
  if (failed !== undefined) attemptVoid(() => rmSync(`${path}.new`));
  else writeRecord(directory, recordName, [...new Set(saved.sessions.map(({ run }) => run))]);
  return failed;
}

/** A file that is unusable counts as absent. */
export function readHandover(directory: string): SavedHandover | undefined {
  if (!hasHandover(directory)) return undefined;
  const found = attempt(() => v8().deserialize(readFileSync(pathIn(directory))));
  return found instanceof Failure || found?.format !== format ? undefined : found;
}

export function hasHandover(directory: string): boolean {
  return existsSync(pathIn(directory));
}

export function removeHandover(directory: string): Failure | undefined {
  return attemptVoid(() => rmSync(pathIn(directory), { force: true }));
}

/** Tells a client whose connection has ended whether the server has left its sessions behind. */
export function hasHandedOver(directory: string, run: string): boolean {
  const runs = readRecord(directory, recordName);
  return Array.isArray(runs) && runs.includes(run);
}

function pathIn(directory: string): string {
  return join(directory, privateName, 'handover');
}

/** A database with one process never needs the module. */
function v8(): typeof import('node:v8') {
  return process.getBuiltinModule('node:v8');
}
