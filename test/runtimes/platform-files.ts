/**
 * Lists the tests of the Node.js platform layer, which are run on every runtime and on
 * Windows.
 */
import { readdirSync } from 'node:fs';
import { join } from 'node:path';

export const platformDirectory = join(import.meta.dirname, '../../src/platforms/node');

/** Paths relative to `platformDirectory`. */
export function platformTestFiles(): string[] {
  return ['.', 'network', 'direct', 'limits', 'locks'].flatMap((directory) =>
    readdirSync(join(platformDirectory, directory))
      .filter((name) => name.endsWith('.test.ts'))
      .map((name) => join(directory, name)),
  );
}
