/** The Failures that the tools throw. */
import { Failure } from '../../common/platform/failure.ts';

export function required<Result>(result: Result | Failure): Result {
  if (result instanceof Failure) throw result;
  return result;
}

/** Creates the Failure for an operation that the user requested but the tool cannot perform. */
export function refusal(message: string): Failure {
  return new Failure('EINVAL', message);
}
