/**
 * Identifies the code that is running by a hash of all its sources, so that nobody has to remember
 * which changes affect the layout of the arena. The bundler computes it for a package.
 */
import { createHash } from 'node:crypto';
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';

/** Returns undefined if a source cannot be read, or has changed at or after `beforeMs`. */
export function hashOfSources(
  root: string,
  beforeMs = Number.POSITIVE_INFINITY,
): string | undefined {
  const hash = createHash('sha256');
  try {
    const sources = readdirSync(join(root, 'src'), { recursive: true, encoding: 'utf8' })
      .filter((name) => name.endsWith('.ts') && !name.endsWith('.test.ts'))
      .map((name) => join('src', name));
    for (const name of ['package-lock.json', ...sources.sort()]) {
      const bytes = readFileSync(join(root, name));
      if (statSync(join(root, name)).ctimeMs >= beforeMs) return undefined;
      hash.update(`${name} ${bytes.length}\n`).update(bytes);
    }
  } catch {
    return undefined;
  }
  return hash.digest('hex');
}
