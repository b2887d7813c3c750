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
import { mkdirSync, writeFileSync } from 'node:fs';
import { join, relative, sep } from 'node:path';
import { pathToFileURL } from 'node:url';
import { pureDirectories } from './layers.ts';

/** Larger batches would leave a core idle at the end of a run. */
const filesMax = 24;

/**
 * Writes one script per batch to `dist/batches`. Returns the paths of these scripts, followed by
 * the test files that run alone.
 */
export function batched(dist: string, files: readonly string[]): string[] {
  const alone = new Set(files);
  const batches: string[] = [];
  mkdirSync(join(dist, 'batches'), { recursive: true });
  for (const directory of pureDirectories()) {
    const prefix = join('src', directory) + sep;
    const members = files.filter((file) => relative(dist, file).startsWith(prefix));
    for (const file of members) alone.delete(file);
    const count = Math.ceil(members.length / filesMax);
    for (let index = 0; index < count; index++) {
      const path = join(dist, 'batches', `${directory}-${index + 1}.js`);
      const imports = members
        .filter((_, i) => i % count === index)
        .map((file) => `import ${JSON.stringify(pathToFileURL(file))};\n`);
      writeFileSync(path, imports.join(''));
      batches.push(path);
    }
  }
  return [...batches, ...alone];
}
