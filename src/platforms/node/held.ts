/** Lets a caller wait for work whose timers, sockets and threads are unreferenced. */
import { delayMsMax } from '../../common/platform/clock.ts';
import { clearTimeout, setTimeout } from './timers.ts';

/** Keeps the process alive until the work is done. */
export async function held<Result>(work: Promise<Result>): Promise<Result> {
  const timer = setTimeout(() => {}, delayMsMax);
  try {
    return await work;
  } finally {
    clearTimeout(timer);
  }
}
