/**
 * Where a worker thread finds its code: in files beside this one.
 *
 * A bundle has no files beside it, so `scripts/bundle.ts` replaces this module. Its versions have
 * the same exports and carry the code inside.
 */
import { Worker, type WorkerOptions } from 'node:worker_threads';

/** Starts a thread with the program of `worker.ts`. */
export function startWorker(options: WorkerOptions): Worker {
  return new Worker(new URL('./worker.js', import.meta.url), options);
}

/** The exports of a job's module, by the name that a `JobKind` gives. */
export function importJob(module: string): Promise<Record<string, unknown>> {
  return import(new URL(`../${module}.js`, import.meta.url).href);
}
