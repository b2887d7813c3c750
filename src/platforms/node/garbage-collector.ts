/**
 * Starts garbage collections. V8's `gc` function exists in contexts created while `--expose-gc` is
 * set. We call it without arguments, because its parameters differ between V8 versions.
 */
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { systemMemory } from '../../common/base/system-memory.ts';
import { attemptVoid } from './failures.ts';
import { setImmediate } from './timers.ts';

/** V8 starts an incremental collection after more than 64 MiB of ArrayBuffers were allocated. */
const beginningBytes = 80 * 1024 * 1024;

let gc: (() => void) | undefined;
/** A search fails if another thread resets the flag meanwhile, and always on some runtimes. */
let searchesLeft = 3;

/** Gives `gc` to all threads that start later. Only for a process that the server owns. */
export function exposeGarbageCollector(): void {
  setFlagsFromString('--expose-gc');
}

/** Collects the garbage of this thread, which pauses it for a time that grows with its heap. */
export function collectGarbage(): void {
  if (gc === undefined && searchesLeft-- > 0) attemptVoid(findCollector);
  gc?.();
}

/**
 * V8 ends an application after four collections in a row that leave its heap nearly full. Those
 * that `collect` starts are not the application's, so they do not count.
 */
export function withoutAborting(collect: () => void): void {
  const flag = 'detect-ineffective-gcs-near-heap-limit';
  const isOn = !process.execArgv.includes(`--no-${flag}`);
  attemptVoid(() => setFlagsFromString(`--no-${flag}`));
  collect();
  if (isOn) attemptVoid(() => setFlagsFromString(`--${flag}`));
}

/** Leaves the flag as it was, because the process may belong to an application. */
function findCollector(): void {
  let found: unknown = globalThis.gc ?? runInNewContext('globalThis.gc');
  if (typeof found !== 'function') {
    setFlagsFromString('--expose-gc');
    found = runInNewContext('globalThis.gc');
    setFlagsFromString('--no-expose-gc');
  }
  if (typeof found === 'function') gc = () => void found();
}

/**
 * Prompts an incremental collection by allocating a large buffer. The buffer is never written, so
 * it uses no physical memory. On a busy server with a 26 MB heap, the longest pause is 7 ms,
 * compared with 23 ms for a full collection.
 */
export function suggestCollection(): void {
  // If memory is limited, the buffer could take what V8 needs for its heap.
  if (systemMemory.isLimited) return;
  // Allocate later: the target of a new WeakRef survives any collection in the current task.
  setImmediate(() => attemptVoid(() => void new ArrayBuffer(beginningBytes)));
}
