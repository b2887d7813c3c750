/**
 * Tells open databases that the process ends. The listeners exist only while a database is open,
 * and are shared so that many databases do not exceed Node's limit on listeners.
 */

export interface EndListener {
  /** The event loop is empty, but more work may be started. */
  beforeExit(): void;
  /** Only synchronous work is still possible. */
  exit(): void;
}

const listeners = new Set<EndListener>();

function beforeExit(): void {
  for (const listener of listeners) listener.beforeExit();
}

function exit(): void {
  for (const listener of listeners) listener.exit();
}

/** Returns a function that removes the listener. */
export function onProcessEnd(listener: EndListener): () => void {
  if (listeners.size === 0) process.on('beforeExit', beforeExit).on('exit', exit);
  listeners.add(listener);
  return () => {
    if (!listeners.delete(listener) || listeners.size > 0) return;
    process.off('beforeExit', beforeExit).off('exit', exit);
  };
}
