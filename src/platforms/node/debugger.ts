/**
 * Keeps SIGUSR1 from opening Node's debugger port. Log rotation scripts often send that signal, and
 * any local user could run code in the process through the open port. Installing a handler for the
 * signal prevents this. `node --inspect` still works.
 */
export function disableInspectorSignal(): void {
  process.on('SIGUSR1', () => {});
}
