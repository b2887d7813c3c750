/**
 * Access to V8's `gc` function, which exists in contexts created while `--expose-gc` is set. We
 * call `gc` without arguments, because its parameters differ between V8 versions.
 */
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';

let isExposed = false;

/** Gives `gc` to all threads that start later. Only for a process that the server owns. */
export function exposeGarbageCollector(): void {
  setFlagsFromString('--expose-gc');
  isExposed = true;
}

export function garbageCollector(): () => void {
  if (typeof globalThis.gc === 'function') return () => void globalThis.gc?.();
  setFlagsFromString('--expose-gc');
  const found: unknown = runInNewContext('globalThis.gc');
  if (!isExposed) setFlagsFromString('--no-expose-gc');
  return typeof found === 'function' ? () => void found() : () => {};
}
