/**
 * Runs in a server or Sentinel before the main script is loaded, which takes most of the start-up.
 * Redis has its name and its signal handlers within milliseconds, and scripts rely on that.
 *
 * Node delivers signals from the event loop. A signal that arrives during the load therefore
 * reaches the handlers that the server has installed by then.
 */
import { disableInspectorSignal } from '../../platforms/node/debugger.ts';
import { nameProcess } from '../../platforms/node/process/process-name.ts';

disableInspectorSignal();
for (const name of ['SIGHUP', 'SIGALRM']) process.on(name, () => {});
// Reading the configuration from standard input blocks the event loop, and Ctrl-C must end that.
for (const name of process.argv.includes('-') ? [] : ['SIGTERM', 'SIGINT']) {
  process.on(name, () => {
    // A server without a handler of its own still waits for a lock, and has nothing to save.
    if (process.listenerCount(name) === 1) process.exit(0);
  });
}
nameProcess();
