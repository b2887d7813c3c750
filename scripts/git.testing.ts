/** The `skip` option of tests that need Git, which `npm test` does not require. */
import { spawnSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';

const cwd = fileURLToPath(new URL('../..', import.meta.url));

export const withoutGit: string | false =
  spawnSync('git', ['rev-parse', 'HEAD'], { cwd }).status !== 0 && 'needs Git and a clone';
