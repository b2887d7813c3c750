/**
 * Locates the server's code. `scripts/bundle/embedded.ts` replaces this module with one that
 * contains the code, so that an application's bundler cannot leave it out.
 */
import { Worker, type WorkerOptions } from 'node:worker_threads';

export interface LoadedProgram {
  readonly program: typeof import('./server/program.ts');
  /** Saves a code cache for later processes, if they would have none. */
  saveCache(): void;
  /** Like `startThread`, but usable while the process exits. */
  startThreadNow(options: WorkerOptions): Worker;
}

export async function startThread(options: WorkerOptions): Promise<Worker> {
  return startThreadNow(options);
}

function startThreadNow(options: WorkerOptions): Worker {
  return new Worker(new URL('./thread-main.ts', import.meta.url), options);
}

/** Loads the code on this thread. */
export async function loadProgram(): Promise<LoadedProgram> {
  return { program: await import('./server/program.ts'), saveCache() {}, startThreadNow };
}
