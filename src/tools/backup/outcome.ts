/**
 * Adapts the callbacks of the backup service to promises. A Failure that is thrown and not handled
 * ends the tool with exit code 1.
 */
import { type Done, Failure } from '../../platform/failure.ts';

export function outcome<Result>(start: (done: Done<Result>) => void): Promise<Result | Failure> {
  return new Promise((resolve) => start(resolve));
}

export function required<Result>(result: Result | Failure): Result {
  if (result instanceof Failure) throw result;
  return result;
}

/** Creates the Failure for an operation that the user requested but the tool cannot perform. */
export function refusal(message: string): Failure {
  return new Failure('EINVAL', message);
}
