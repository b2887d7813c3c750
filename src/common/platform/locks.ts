/**
 * Exclusive locks on paths, which keep two servers from writing the same files.
 *
 * (1) A lock has at most one holder on the machine, whatever the process, thread or container.
 * (2) A lock is held until it is released or its holder exits in any way. No time limit applies, so
 *     a paused holder keeps its lock. A crash leaves nothing that needs to be cleaned up.
 * (3) The path names the lock, and is not one of the files that it protects. Its directory must
 *     exist. A relative path starts at the host's current directory when the lock is taken.
 * (4) Taking a lock never waits for its holder.
 * (5) If the lock or a directory above it is deleted or moved, (1) no longer holds. The holder must
 *     ask `isHeld` before it writes. A lock does follow the process's working directory if that is
 *     renamed, until something else takes the old name.
 * (6) A holder may rely on an answer of `isHeld` for up to `answerAgeUsMax`. The next holder calls
 *     `outlastEarlierAnswers` before it reads files that it will append to.
 */
import type { Done, Failure } from './failure.ts';

export interface Locks {
  /**
   * Fails with `lockedCode` if the lock is held. The failure's message then names the holder: its
   * process, its host and the `detail` that it gave, such as "port 6379". Any other failure means
   * that the lock cannot be created, for example on a read-only file system.
   */
  take(path: string, detail: string, done: Done<Lock>): void;
  /** Like `take`. It can block for some tens of milliseconds if the lock has been taken before. */
  takeNow(path: string, detail: string): Lock | Failure;
}

export interface Lock {
  /** The type of the file system, if other machines may use it and would not see the lock. */
  readonly sharedFileSystem: string | undefined;
  /**
   * False once the lock is released or its path no longer leads to it. That takes one system call,
   * unless the path was checked within the last `ageUsMax`, which is at most `answerAgeUsMax`.
   */
  isHeld(ageUsMax?: number): boolean;
  /** Blocks until `answerAgeUsMax` has passed since the lock was taken; see (6). */
  outlastEarlierAnswers(): void;
  /** Does nothing if the lock has already been released. */
  release(): void;
}

export const lockedCode = 'ELOCKED';
export const answerAgeUsMax = 10_000;

/** Returns the text that names the holder of a lock. */
export function holderText(pid: number, hostname: string, detail: string): string {
  return `process ${pid} on ${hostname} (${detail})`;
}
