/** Lets a command-line program finish its work after a signal, unless the user insists. */
import { keyPressMs } from '../../../common/platform/host.ts';
import { setTimeout } from '../timers.ts';

/**
 * Calls `stop` for the first of the signals. A later key press has its default effect, which ends
 * the process. Returns a function that removes the handlers.
 */
export function onStopRequest(signals: readonly NodeJS.Signals[], stop: () => void): () => void {
  let isStopping = false;
  const remove = (): void => {
    for (const signal of signals) process.off(signal, signalled);
  };
  const signalled = (): void => {
    if (isStopping) return;
    isStopping = true;
    setTimeout(remove, keyPressMs).unref();
    stop();
  };
  for (const signal of signals) process.on(signal, signalled);
  return remove;
}
