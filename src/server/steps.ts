/**
 * Start-up is a list of steps. A step never exits the process: it reports a `Failure`, whose
 * message is the last line of the log.
 */
import { type Done, Failure } from '../common/platform/failure.ts';

/** Calls `done` at most once, possibly before it returns. */
export type Step = (done: Done<undefined>) => void;

export function fatal(message: string): Failure {
  return new Failure('EINVAL', message);
}

/** Runs the steps in order, up to the first failure. */
export function runSteps(steps: readonly Step[], failed: (failure: Failure) => void): void {
  steps.at(0)?.((failure) => {
    if (failure === undefined) runSteps(steps.slice(1), failed);
    else failed(failure);
  });
}

/** Makes a step of synchronous work that cannot fail. */
export function always(work: () => void): Step {
  return (done) => {
    work();
    done(undefined);
  };
}
