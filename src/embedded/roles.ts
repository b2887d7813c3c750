/**
 * Decides which of the processes that have opened a directory runs its server. The _owner_ holds
 * the directory's lock and runs the server. A _follower_ keeps an idle connection to that server,
 * and learns from its end that the server has stopped.
 *
 * (1) Only the lock decides who is the owner. A paused owner keeps it.
 * (2) The lock is held by the application's thread, from before the server thread starts until
 *     after it has exited. Nothing that an old server does can therefore overlap with a new one.
 * (3) A process follows only while the lock is held. On Windows any user can create a pipe under a
 *     free name, so a listener alone proves nothing.
 */
import { connect } from 'node:net';
import { join } from 'node:path';
import { byteText, unicodeText } from '../base/byte-text.ts';
import { privateName, socketAddress } from '../local-socket/address.ts';
import { nodeLocks } from '../node/locks/locks.ts';
import { clearTimeout, monotonicMs, setTimeout } from '../node/timers.ts';
import { Failure } from '../platform/failure.ts';
import { type Lock, lockedCode } from '../platform/locks.ts';
import { runServerThread, type ThreadPlan } from './server-thread.ts';

export interface Role {
  readonly isOwner: boolean;
  /** Resolves when the server has stopped or the database is closed. Never rejects. */
  readonly ended: Promise<Error | undefined>;
}

/** `closing` ends the role, or the attempt to take one. */
export interface Candidate extends Omit<ThreadPlan, 'consoleAddress'> {
  readonly timeoutMs: number;
}

const pollMs = 25;

/** Resolves when a server accepts connections, in this process or another. */
export async function takeRole(candidate: Candidate): Promise<Role> {
  const { closing, directory, timeoutMs } = candidate;
  const path = byteText(join(directory, privateName, 'owner.lock'));
  const deadlineMs = monotonicMs() + timeoutMs;
  while (true) {
    closing.throwIfAborted();
    const lock = await new Promise<Lock | Failure>((done) => {
      nodeLocks().take(path, 'embedded database', done);
    });
    if (!(lock instanceof Failure)) return own(candidate, lock);
    const why = unicodeText(lock.message);
    if (lock.code !== lockedCode) throw new Error(`${directory} cannot be locked: ${why}`);
    const follower = await follow(candidate);
    if (follower !== undefined) return follower;
    if (monotonicMs() >= deadlineMs) {
      throw new Error(
        `${directory} is owned by ${why}, which has not accepted connections for ${timeoutMs} ` +
          'ms. It may be paused, still loading the data, or on another machine',
      );
    }
    await pause(pollMs, closing);
  }
}

/** Resolves to undefined if no server is listening. */
function follow({ address, closing }: Candidate): Promise<Role | undefined> {
  return new Promise((resolve) => {
    const socket = connect(address).unref();
    const leave = (): void => void socket.destroy();
    closing.addEventListener('abort', leave);
    const ended = new Promise<undefined>((end) => {
      socket.once('close', () => {
        closing.removeEventListener('abort', leave);
        resolve(undefined);
        end(undefined);
      });
    });
    socket.on('error', () => {});
    socket.once('connect', () => resolve({ isOwner: false, ended }));
    socket.resume();
  });
}

async function own(candidate: Candidate, lock: Lock): Promise<Role> {
  try {
    candidate.closing.throwIfAborted();
    const consoleAddress = socketAddress(candidate.directory, 'console');
    const { exited } = await runServerThread({ ...candidate, consoleAddress });
    return { isOwner: true, ended: exited.finally(() => lock.release()) };
  } catch (error) {
    lock.release();
    throw error;
  }
}

/** Waits without keeping the process alive. Returns early if the database is closed. */
export function pause(ms: number, closing: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    const end = (): void => {
      clearTimeout(timer);
      closing.removeEventListener('abort', end);
      resolve();
    };
    const timer = setTimeout(end, closing.aborted ? 0 : ms).unref();
    closing.addEventListener('abort', end);
  });
}
