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
/**
 * Each process compiles the server's code again. That would dominate the quick tests, and the tests
 * of `computing` leave no core idle, because they run beside others.
 */
const largeBatches = { groups: ['quick', 'computing'], filesMax: 64 };

/** The job that runs only this source file. */
export function alone(file: string): Job {
  return { name: file, files: [file] };
}

/** Returns the batches, followed by the files that run alone. */
export function batched(group: string, files: readonly string[]): Job[] {
  const others = new Set(files);
  const batches: Job[] = [];
  const size = largeBatches.groups.includes(group) ? largeBatches.filesMax : filesMax;
  for (const directory of pureDirectories()) {
    const members = files.filter((file) => layerOf(file)?.directory === directory);
    for (const file of members) others.delete(file);
    const count = Math.ceil(members.length / size);
    for (let index = 0; index < count; index++) {
      const part = members.filter((_, i) => i % count === index);
      const name = `src/${directory}${count > 1 ? ` (${index + 1} of ${count})` : ''}`;
      batches.push({ name, files: part });
    }
  }
  return [...batches, ...[...others].map(alone)];
}
