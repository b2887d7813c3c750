/**
 * A lock on Windows, macOS and the BSDs, where `open` can lock a file.
 *
 *   PATH/lock      opened exclusively by the holder
 *   PATH/holder    names the holder
 */
import * as fs from 'node:fs';
import { join } from 'node:path';
import { Failure } from '../../../common/platform/failure.ts';
import { attempt, attemptVoid } from '../failures.ts';
import { onWindows } from '../working-directory.ts';
import {
  at,
  attemptsMax,
  type Held,
  isInPlace,
  lockedBy,
  makeLockDirectory,
} from './lock-directory.ts';

export const hasFileLocks = onWindows || /^darwin$|bsd$/.test(process.platform);

const { O_CREAT, O_NONBLOCK, O_RDONLY } = fs.constants;
/** libuv's UV_FS_O_EXLOCK, which denies sharing, and BSD's O_EXLOCK, which calls `flock`. */
const exclusive = onWindows ? 0x1000_0000 : 0x20 | O_NONBLOCK;
const busyCode = onWindows ? 'EBUSY' : 'EAGAIN';

export function takeFileLock(path: string, holder: string): Held | Failure {
  const file = at(join(path, 'lock'));
  const holderFile = join(path, 'holder');
  const open = (): number | Failure =>
    attempt(() => fs.openSync(file, O_RDONLY | O_CREAT | exclusive, 0o666));
  let failed = lockedBy();
  for (let attempts = 0; attempts < attemptsMax; attempts++) {
    const unmade = attemptVoid(() => makeLockDirectory(path));
    const number = open();
    if (number instanceof Failure) {
      if (number.code === busyCode) return lockedBy(holderFile);
      // The previous holder may have just removed the directory.
      failed = unmade === undefined || unmade.code === 'EEXIST' ? number : unmade;
    } else if (!isAt(number, file)) fs.closeSync(number);
    else {
      const isHeld = (now: string): boolean => isAt(number, at(join(now, 'lock')));
      const release = (now: string): void => {
        if (isHeld(now)) remove(now, number);
        else fs.closeSync(number);
      };
      // A runtime or a file system may ignore the flag.
      const again = open();
      if (!(again instanceof Failure)) {
        fs.closeSync(again);
        release(path);
        return new Failure('ENOTSUP', 'Files cannot be locked');
      }
      attemptVoid(() => fs.rmSync(at(holderFile), { force: true }));
      attemptVoid(() => fs.writeFileSync(at(holderFile), `${holder}\n`, 'latin1'));
      return { isHeld, release };
    }
  }
  return failed;
}

/**
 * False if the file was removed after it was opened here. Windows prevents that.
 */
function isAt(number: number, file: string | Buffer): boolean {
  return onWindows || isInPlace(file, fs.fstatSync(number, { bigint: true }));
}

/**
 * On Windows an open lock file cannot be removed, so removing it after closing it cannot affect the
 * next holder. Elsewhere only the holder may remove it.
 */
function remove(path: string, number: number): void {
  attemptVoid(() => fs.unlinkSync(at(join(path, 'holder'))));
  if (onWindows) fs.closeSync(number);
  attemptVoid(() => fs.unlinkSync(at(join(path, 'lock'))));
  if (!onWindows) fs.closeSync(number);
  attemptVoid(() => fs.rmdirSync(at(path)));
}
