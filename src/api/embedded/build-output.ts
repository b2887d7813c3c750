/** Warns if a database is in a directory that the application's next build empties. */
import { existsSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';

const ofFramework = /^\.(?:next|open-next|svelte-kit|nuxt|output|nitro|vinxi)$/;
/** These are also ordinary names, so they count only in the root of a project. */
const inProject = /^(?:build|dist|out)$/;

/** `directory` is a canonical path. */
export function warnIfInBuildOutput(directory: string): void {
  const output = buildOutputAround(directory);
  if (output === undefined) return;
  process.emitWarning(
    `The database in ${directory} is inside the build directory ${output}, so the next build can ` +
      'delete it. Move it, and pass open() an absolute path outside that directory',
    'StarlingWarning',
  );
}

function buildOutputAround(path: string): string | undefined {
  if (path === dirname(path)) return undefined;
  return isBuildOutput(path) ? path : buildOutputAround(dirname(path));
}

function isBuildOutput(path: string): boolean {
  const name = basename(path);
  // Next.js writes BUILD_ID into its directory, which the option `distDir` can rename.
  if (ofFramework.test(name) || has(path, 'BUILD_ID')) return true;
  return inProject.test(name) && has(dirname(path), 'package.json');
}

function has(directory: string, name: string): boolean {
  try {
    return existsSync(join(directory, name));
  } catch {
    // Node's permission model may forbid the look-up.
    return false;
  }
}
