/** The directories and files of this clone. */
import { globSync } from 'node:fs';
import { dirname, join } from 'node:path';

export const root = dirname(import.meta.dirname);

/** Holds what the scripts keep between runs. Anything in it may be deleted. */
export const cacheDirectory = join(root, 'node_modules', '.cache', 'starling');

/** Returns the files that match, sorted, relative to the root and with forward slashes. */
export function filesMatching(pattern: string | readonly string[]): string[] {
  return globSync(pattern, { cwd: root, exclude: (name) => name.endsWith('node_modules') })
    .map((path) => path.replaceAll('\\', '/'))
    .sort();
}

export function testFiles(): string[] {
  return filesMatching('{bench,scripts,src,test}/**/*.test.ts');
}
