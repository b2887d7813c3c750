/**
 * Options for a new thread if the memory of the process is limited. By default, V8 reserves 512 MiB
 * of address space for each thread's compiled code, and terminates the process if it cannot.
 */
import type { WorkerOptions } from 'node:worker_threads';
import { systemMemory, threadBytes } from '../../common/base/system-memory.ts';

const codeRangeSizeMb = 32;

/** Throws if there is not enough memory for a thread. */
export function threadLimits(): WorkerOptions {
  if (!systemMemory.obtains(threadBytes)) {
    throw Object.assign(new Error('Cannot allocate memory'), { code: 'ENOMEM' });
  }
  return systemMemory.isLimited ? { resourceLimits: { codeRangeSizeMb } } : {};
}
