/** The `Locks` of one simulated process. Its locks are released when it exits. */
import { Failure, failure } from '../../../common/platform/failure.ts';
import { holderText, type Lock, type Locks, lockedCode } from '../../../common/platform/locks.ts';
import type { SimHost } from '../host.ts';
import type { SimProcess } from '../machine.ts';

export function simLocks(simProcess: SimProcess, host: SimHost): Locks {
  const { disk } = simProcess.machine;
  /** A machine runs one program at a time, so no other process can hold a lock. */
  const holders = new Map<string, string>();

  function takeNow(path: string, detail: string): Lock | Failure {
    const full = disk.resolve(host.currentDirectory(), path);
    const directory = disk.resolve(full, '..');
    if (disk.kindOf(directory) !== 'directory') return failure('ENOENT');
    const holder = holders.get(full);
    if (holder !== undefined) return new Failure(lockedCode, holder);
    holders.set(full, holderText(host.pid, host.hostname, detail));
    let isHeld = true;
    return {
      sharedFileSystem: undefined,
      isHeld: () => isHeld && disk.kindOf(directory) === 'directory',
      outlastEarlierAnswers() {},
      release() {
        if (isHeld) holders.delete(full);
        isHeld = false;
      },
    };
  }

  return {
    takeNow,
    take: (path, detail, done) => void simProcess.after(0, () => done(takeNow(path, detail))),
  };
}
