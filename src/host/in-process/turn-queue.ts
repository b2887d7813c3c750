/**
 * Connects the queue of the in-process transport to the event loop of an application. The queue
 * runs only in its *turns*. A turn begins in an iteration of the event loop, and ends with the last
 * promise job that follows from it. Two adjacent `setImmediate` callbacks mark these points.
 *
 * (1) As on a network, a reply never arrives in the task that the application began. Next.js takes
 *     whatever is ready by the end of that task for a constant, and freezes it into the page.
 * (2) A chain of awaited commands waits only once, and then continues within the turn. Commands
 *     that several I/O events have sent share one turn.
 * (3) The next turn is scheduled when one ends. It then follows the `setImmediate` in which
 *     node-redis writes, in the same iteration.
 */
import { nextIteration } from '../../platforms/node/timers.ts';
import type { Enter } from './contexts.ts';
import { RunQueue } from './run-queue.ts';

export interface TurnClock {
  monotonicUs(): number;
  /** A recent time that is cheaper to read. */
  readonly latestUs: number;
}

/** How long commands can follow each other before timers and I/O get to run. */
const turnUsMax = 3000;

export function turnQueue(clock: () => TurnClock, enter?: Enter): RunQueue {
  let isInTurn = false;
  let endUs = 0;
  /** What the next turn begins with. */
  let next: (() => void) | undefined;
  const begin = (): void => {
    const run = next;
    next = undefined;
    isInTurn = true;
    endUs = clock().monotonicUs() + turnUsMax;
    run?.();
  };
  const end = (): void => {
    isInTurn = false;
    if (next !== undefined) schedule(next);
  };
  const schedule = (run: () => void): void => {
    next = run;
    if (isInTurn) return;
    nextIteration(begin);
    nextIteration(end);
  };
  return new RunQueue(schedule, () => !isInTurn || clock().latestUs > endUs, enter);
}
