/**
 * Tells when a terminated worker has stopped working. Deno reports the exit at once, but lets the
 * thread run until its next turn of the event loop.
 */
import { setTimeout } from './timers.ts';

/** The bits of a gate's only element. */
const [working, closed] = [1, 2];

/** Runs synchronous work on the worker. Throws if the gate has been closed. */
export function behindGate<Result>(gate: Int32Array, work: () => Result): Result {
  if (Atomics.compareExchange(gate, 0, 0, working) !== 0) throw new Error('terminated');
  try {
    return work();
  } finally {
    Atomics.and(gate, 0, ~working);
  }
}

/** Call this when the worker's exit is reported. */
export function closeGate(gate: Int32Array, done: () => void): void {
  const close = (): void => {
    if ((Atomics.or(gate, 0, closed) & working) !== 0) setTimeout(close, 1);
    else done();
  };
  if ('deno' in process.versions) setTimeout(close, 1);
  else done();
}
