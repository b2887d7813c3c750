/**
 * Keeps the stores of `AsyncLocalStorage` apart. In memory, one client's write runs the server and
 * the other clients' listeners, which would otherwise see the writer's stores.
 */
import { AsyncResource } from 'node:async_hooks';
import type { EventEmitter } from 'node:events';

/** Calls `run` at once, in some context. */
export type Enter = (run: () => void) => void;

/** Returns a context without stores, even if it is called inside one that has some. */
export function emptyContext(): Enter {
  const resource = new AsyncResource('Starling');
  // Node has no API for this. It keeps the stores in one of these properties, by its options.
  for (const key of Object.getOwnPropertySymbols(resource)) {
    if (/^(?:kAsyncLocalStorageContext|context_frame)$/.test(key.description ?? '')) {
      Reflect.set(resource, key, undefined);
    }
  }
  return (run) => resource.runInAsyncScope(run);
}

/** Makes the listeners run in the current context, as those of a real socket do. */
export function keepContext<Socket extends EventEmitter>(socket: Socket): Socket {
  const resource = new AsyncResource('StarlingSocket');
  const { emit } = socket;
  socket.emit = (name, value) => resource.runInAsyncScope(emit, socket, name, value);
  return socket;
}
