/** The wait between two attempts. */
import { clearTimeout, setTimeout } from '../../platforms/node/timers.ts';

/** Waits without keeping the process alive. Returns early if the database is closed. */
export function pause(ms: number, closing?: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    const end = (): void => {
      clearTimeout(timer);
      closing?.removeEventListener('abort', end);
      resolve();
    };
    const timer = setTimeout(end, closing?.aborted ? 0 : ms).unref();
    closing?.addEventListener('abort', end);
  });
}
