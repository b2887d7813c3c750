/**
 * Refuses a database in a directory that the application's next build empties.
 *
 * (1) A volume outlives the build, so the search for such a directory ends at a mount point.
 * (2) A build needs a project. A container that has only the build's output has none around it.
 * (3) `~/build/shop` is a project of its own, whatever the home directory contains. So is a Git
 *     checkout anywhere. A `package.json` alone is not enough, because builds write those too.
 */
import { existsSync, readFileSync, statSync } from 'node:fs';
import { homedir } from 'node:os';
import { basename, dirname, join } from 'node:path';
import { canonicalPath } from '../../host/local-socket.ts';
import { attempt } from '../../platforms/node/failures.ts';

const ofFramework = /^\.(?:next|open-next|svelte-kit|nuxt|output|nitro|vinxi|vercel|netlify)$/;
/** These are also ordinary names, so they count only in the root of a project. */
const inProject = /^(?:build|dist|out)$/;

/** `directory` is an absolute path, which need not exist. */
export function refuseBuildOutput(directory: string): void {
  const paths = ancestorsOf(canonical(directory));
  const at = paths.findIndex((path, i) => isBuildOutput(path, paths.slice(0, i)));
  if (at < 0 || paths.slice(0, at + 1).some(isMountPoint)) return;
  throw new Error(
    `${paths[0]} is inside the build directory ${paths[at]}, so the next build would delete the ` +
      'database. Pass open() an absolute path outside that directory and move any data there, ' +
      'or mount a volume',
  );
}

function canonical(path: string): string {
  if (path === dirname(path)) return path;
  return exists(path) ? canonicalPath(path) : join(canonical(dirname(path)), basename(path));
}

/** Begins with the path itself, and leaves out the root. */
function ancestorsOf(path: string): string[] {
  return path === dirname(path) ? [] : [path, ...ancestorsOf(dirname(path))];
}

/** `inner` are the directories from the database up to `path`. */
function isBuildOutput(path: string, inner: readonly string[]): boolean {
  const name = basename(path);
  // Next.js writes BUILD_ID into its directory, which the option `distDir` can rename.
  if (ofFramework.test(name) || exists(join(path, 'BUILD_ID'))) {
    return ancestorsOf(dirname(path)).some(isProject);
  }
  if (!inProject.test(name) || !isProject(dirname(path))) return false;
  const isInHome = dirname(path) === attempt(() => canonical(homedir()));
  return !inner.some((one) => isProject(one) && (isInHome || exists(join(one, '.git'))));
}

function isProject(path: string): boolean {
  return exists(join(path, 'package.json'));
}

function isMountPoint(path: string): boolean {
  if (attempt(() => statSync(path).dev !== statSync(dirname(path)).dev) === true) return true;
  // A bind mount can have its parent's device.
  const escaped = path.replace(
    /[ \t\n\\]/g,
    (it) => `\\${it.charCodeAt(0).toString(8).padStart(3, '0')}`,
  );
  const mounts = attempt(() => readFileSync('/proc/self/mountinfo', 'utf8'));
  return (
    typeof mounts === 'string' && mounts.split('\n').some((row) => row.split(' ')[4] === escaped)
  );
}

/** Node's permission model may forbid the look-up. */
function exists(path: string): boolean {
  return attempt(() => existsSync(path)) === true;
}
