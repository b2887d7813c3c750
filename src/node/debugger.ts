/**
 * Node opens its debugger port on SIGUSR1, which log rotation scripts often send. Any local user
 * could then run code in the process. Installing a handler for the signal prevents this; `node
 * --inspect` still works.
 */
export function disableInspectorSignal(): void {
  process.on('SIGUSR1', () => {});
}
