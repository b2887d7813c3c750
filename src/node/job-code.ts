/**
 * Locates the code for worker threads, using paths relative to this file.
 *
 * A bundle has no separate files for that code. `scripts/bundle.ts` therefore replaces this module
 * with versions that have the same exports and embed the code.
 */
import { Worker, type WorkerOptions } from 'node:worker_threads';

/** Starts a thread that runs `worker.ts`. */
export function startWorker(options: WorkerOptions): Worker {
  return new Worker(new URL('./worker.js', import.meta.url), options);
}

/** Starts a thread that runs `beacon/beacon-thread.ts`. */
export function startBeacon(options: WorkerOptions): Worker {
  return new Worker(new URL('./beacon/beacon-thread.js', import.meta.url), options);
}

/** Imports the module that a `JobKind` names. */
export function importJob(module: string): Promise<Record<string, unknown>> {
  return import(new URL(`../${module}.js`, import.meta.url).href);
}
