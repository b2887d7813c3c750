/**
 * Locates and identifies the code for worker threads, using paths relative to this file.
 *
 * A bundle has no separate files for that code. `scripts/bundle/threads.ts` therefore replaces this
 * module with versions that have the same exports and embed the code.
 */

import { join } from 'node:path';
import { Worker, type WorkerOptions } from 'node:worker_threads';
import { hashOfSources } from './build-id.ts';

/** Starts a thread that runs `worker.ts`. */
export function startWorker(options: WorkerOptions): Worker {
  return new Worker(new URL('./worker.ts', import.meta.url), options);
}

/** Starts a thread that runs `io-threads/thread-main.ts`. */
export function startIoThread(options: WorkerOptions): Worker {
  return new Worker(new URL('./io-threads/thread-main.ts', import.meta.url), options);
}

/** Starts a thread that runs `beacon/beacon-thread.ts`. */
export function startBeacon(options: WorkerOptions): Worker {
  return new Worker(new URL('./beacon/beacon-thread.ts', import.meta.url), options);
}

/** Starts a thread that runs `aws/thread-main.ts`. */
export function startAwsThread(options: WorkerOptions): Worker {
  return new Worker(new URL('./aws/thread-main.ts', import.meta.url), options);
}

/** Returns the arguments with which Node runs `mount/helper-main.ts`. */
export function mountHelperArguments(): string[] {
  return [join(import.meta.dirname, './mount/helper-main.ts')];
}

let known: { readonly id: string | undefined } | undefined;

/** Returns undefined if a source has changed since the process may have loaded it. */
export function buildId(): string | undefined {
  known ??= { id: hashOfSources(join(import.meta.dirname, '../../..'), performance.timeOrigin) };
  return known.id;
}

/** Imports the module that a `JobKind` names. */
export async function importJob(module: string): Promise<Record<string, unknown>> {
  // Only jobs that save or load values need the registry of data types.
  if (module.startsWith('database/persistence/')) await import('../../database/types/registry.ts');
  return import(new URL(`../../${module}.ts`, import.meta.url).href);
}
