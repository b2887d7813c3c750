/**
 * Registers the toy type. This module is preloaded, so that tools also have the type. Starling's
 * threads inherit no preloaded module, so it adds itself to their options.
 */
import { syncBuiltinESMExports } from 'node:module';
import threads, { type WorkerOptions } from 'node:worker_threads';
import { registerType } from '../../../src/database/types/registry.ts';
import { toyType } from './descriptor.ts';

registerType(toyType);

threads.Worker = class extends threads.Worker {
  constructor(program: string | URL, options: WorkerOptions = {}) {
    super(program, { ...options, execArgv: [`--import=${import.meta.url}`] });
  }
};
syncBuiltinESMExports();
