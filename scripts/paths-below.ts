/** The recursive form of `readdirSync`, whose option Node 20.0 ignores. */
import { readdirSync } from 'node:fs';
import { join } from 'node:path';

/** Returns the files and directories at any depth, relative to `directory`. */
export function pathsBelow(directory: string): string[] {
  return readdirSync(directory, { withFileTypes: true }).flatMap((entry) => {
    const inside = entry.isDirectory() ? pathsBelow(join(directory, entry.name)) : [];
    return [entry.name, ...inside.map((path) => join(entry.name, path))];
  });
}
