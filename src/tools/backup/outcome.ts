/**
 * Adapts the callbacks of the backup service to promises. A Failure that is thrown and not handled
 * ends the tool with exit code 1.
 */
import type { Done, Failure } from '../../common/platform/failure.ts';

export function outcome<Result>(start: (done: Done<Result>) => void): Promise<Result | Failure> {
  return new Promise((resolve) => start(resolve));
}
