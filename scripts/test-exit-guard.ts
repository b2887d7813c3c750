/**
 * Preloaded into the process of each job by `test-process.ts`. `node --test` counts a process that
 * calls `process.exit(0)` as passed, although its later tests and unreported failures are lost.
 */
import { writeSync } from 'node:fs';
import { isMainThread } from 'node:worker_threads';

// Some tests treat any other preload as a request to run the sources instead of the bundle.
process.execArgv = process.execArgv.filter((flag) => flag !== `--import=${import.meta.url}`);

// Threads that a test starts can inherit the preload.
if (isMainThread && process.argv[1] === new URL(import.meta.url).searchParams.get('script')) {
  let hasFinished = false;
  process.on('beforeExit', () => {
    hasFinished = true;
  });
  process.on('exit', (code) => {
    if (hasFinished || code !== 0) return;
    writeSync(2, 'The process exited before its tests had finished\n');
    process.exitCode = 1;
  });
}
