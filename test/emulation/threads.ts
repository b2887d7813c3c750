/** Preloads the rules also into threads that clear NODE_OPTIONS, as Starling's do. */
import { syncBuiltinESMExports } from 'node:module';
import threads, { type WorkerOptions } from 'node:worker_threads';

export function includeThreads(): void {
  const { NODE_OPTIONS } = process.env;
  threads.Worker = class extends threads.Worker {
    constructor(program: string | URL, options: WorkerOptions = {}) {
      const { env } = options;
      super(
        program,
        typeof env === 'object' ? { ...options, env: { ...env, NODE_OPTIONS } } : options,
      );
    }
  };
  syncBuiltinESMExports();
}
