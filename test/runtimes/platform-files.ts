/**
 * Lists the compiled tests of the Node.js platform layer, which are run on every runtime and on
 * Windows.
 */
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

export const platformDirectory = fileURLToPath(
  new URL('../../src/platforms/node', import.meta.url),
);

/** Paths relative to `platformDirectory`. */
export function platformTestFiles(): string[] {
  return ['.', 'network', 'direct', 'limits', 'locks'].flatMap((directory) =>
    readdirSync(join(platformDirectory, directory))
      .filter((name) => name.endsWith('.test.js'))
      .map((name) => join(directory, name)),
  );
}
