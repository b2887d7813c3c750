/**
 * Implements `Locks`. Node has no `flock`, so a lock is another object that the kernel destroys
 * with its process: a file that is opened exclusively if the system has such a flag
 * (`file-lock.ts`), and otherwise a listening Unix socket (`socket-lock.ts`). Process IDs and times
 * decide nothing.
 */
import { existsSync, statfsSync } from 'node:fs';
import { hostname } from 'node:os';
import { dirname, resolve } from 'node:path';
import { assert } from '../../../common/base/assert.ts';
import { byteText } from '../../../common/base/byte-text.ts';
import { Failure } from '../../../common/platform/failure.ts';
import {
  answerAgeUsMax,
  holderText,
  type Lock,
  type Locks,
} from '../../../common/platform/locks.ts';
import { attempt, failureOf } from '../failures.ts';
import { monotonicUs, setImmediate } from '../timers.ts';
import { processDirectory, type WorkingDirectory } from '../working-directory.ts';
import { hasFileLocks, takeFileLock } from './file-lock.ts';
import { at, type Held } from './lock-directory.ts';
import { type Attempt, takeSocketLock } from './socket-lock.ts';
import { isAbandoned, isAbandonedNow } from './socket-probe.ts';

export function nodeLocks(directory: WorkingDirectory = processDirectory): Locks {
  const wholePath = (path: string): string => {
    const found = directory.at(resolve(directory.path, path)).toString('latin1');
    // The result is relative if the process's directory has been moved, and so has no known name.
    return resolve('/proc/self/cwd', found);
  };
  return {
    take(path, detail, done) {
      const steps = lockSteps(wholePath(path), detail, directory);
      const step = (answer: boolean): void => {
        const next = steps.next(answer);
        if (next.done === true) done(next.value);
        else isAbandoned(next.value, step);
      };
      setImmediate(step, false);
    },
    takeNow(path, detail) {
      const steps = lockSteps(wholePath(path), detail, directory);
      let next = steps.next(false);
      while (next.done !== true) next = steps.next(isAbandonedNow(next.value));
      return next.value;
    },
  };
}

function* lockSteps(
  path: string,
  detail: string,
  directory: WorkingDirectory,
): Attempt<Lock | Failure> {
  const holder = holderText(process.pid, byteText(hostname()), detail);
  let held: Held | Failure;
  try {
    held = hasFileLocks ? takeFileLock(path, holder) : yield* takeSocketLock(path, holder);
  } catch (error) {
    return failureOf(error);
  }
  if (held instanceof Failure) return held;
  const { isHeld, release } = held;
  // If another directory has taken the old name, a restart would miss all further writes.
  const renamedPath = (): string =>
    existsSync(at(directory.path)) ? path : directory.at(path).toString('latin1');
  const takenUs = monotonicUs();
  let checkedUs = Number.NEGATIVE_INFINITY;
  const lock: Lock = {
    sharedFileSystem: sharedFileSystemOf(dirname(path)),
    isHeld(ageUsMax = 0) {
      assert(ageUsMax <= answerAgeUsMax, 'lock: the next holder outlasts every answer');
      const nowUs = monotonicUs();
      if (nowUs - checkedUs < ageUsMax) return true;
      const isInPlace = taken.has(lock) && (isHeld(path) || isHeld(renamedPath()));
      checkedUs = isInPlace ? nowUs : Number.NEGATIVE_INFINITY;
      return isInPlace;
    },
    outlastEarlierAnswers: () => blockUntil(takenUs + answerAgeUsMax),
    release() {
      checkedUs = Number.NEGATIVE_INFINITY;
      if (taken.delete(lock)) release(renamedPath());
    },
  };
  taken.add(lock);
  return lock;
}

const taken = new Set<Lock>();

function blockUntil(endUs: number): void {
  for (let us = endUs - monotonicUs(); us > 0; us = endUs - monotonicUs()) {
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, us / 1000);
  }
}

/** Called just before a thread exits, so that a stopped server leaves only plain files. */
export function releaseLocks(): void {
  for (const lock of taken) lock.release();
}

/**
 * The file systems that several kernels can mount at once, by their magic numbers in Linux. A Unix
 * socket accepts connections only from its own kernel.
 */
const sharedFileSystems: ReadonlyMap<number, string> = new Map([
  [0x6969, 'NFS'],
  [0x517b, 'SMB'],
  [0xfe534d42, 'SMB'],
  [0xff534d42, 'SMB'],
  [0x00c36400, 'CephFS'],
  [0x01021997, '9P'],
  [0x65735546, 'FUSE or virtiofs'],
  [0x786f4256, 'VirtualBox shared folder'],
  [0x5346414f, 'AFS'],
  [0x6b414653, 'AFS'],
  [0x01161970, 'GFS2'],
  [0x7461636f, 'OCFS2'],
  [0x0bd00bd0, 'Lustre'],
  [0x47504653, 'GPFS'],
]);

/** Returns the type of the directory's file system if its locks do not exclude other machines. */
export function sharedFileSystemOf(directory: string): string | undefined {
  if (hasFileLocks) return undefined;
  const found = attempt(() => statfsSync(at(directory)));
  return found instanceof Failure ? undefined : sharedFileSystems.get(found.type >>> 0);
}
