/**
 * Combines test files into batches that each run in one process. When a file runs on its own, it
 * spends about as long loading and compiling the server's modules as it does testing.
 *
 * (1) Only the tests of pure layers (the directories of `src/` that use no Node.js API) are
 *     combined, because they leave no timers, sockets or changed globals behind.
 * (2) All files of a batch come from one directory of `src/`. A lower layer's tests therefore share
 *     no process with a higher layer's tests, and still run without the value types that higher
 *     layers register.
 */
import { layerOf, pureDirectories } from './layers.ts';
import type { Job } from './test-process.ts';

/** Larger batches would leave a core idle at the end of a run. */
const filesMax = 24;
/** The quick tests are so short that loading and compiling the modules again would dominate. */
const quickFilesMax = 64;

/** The job that runs only this source file. */
export function alone(file: string): Job {
  return { name: file, files: [file] };
}

/** Returns the batches, followed by the files that run alone. */
export function batched(group: string, files: readonly string[]): Job[] {
  const others = new Set(files);
  const batches: Job[] = [];
  for (const directory of pureDirectories()) {
    const members = files.filter((file) => layerOf(file)?.directory === directory);
    for (const file of members) others.delete(file);
    const count = Math.ceil(members.length / (group === 'quick' ? quickFilesMax : filesMax));
    for (let index = 0; index < count; index++) {
      const part = members.filter((_, i) => i % count === index);
      const name = `src/${directory}${count > 1 ? ` (${index + 1} of ${count})` : ''}`;
      batches.push({ name, files: part });
    }
  }
  return [...batches, ...[...others].map(alone)];
}
