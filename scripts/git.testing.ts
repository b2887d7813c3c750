/** The `skip` option of tests that need Git, which `npm test` does not require. */
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';

const cwd = join(import.meta.dirname, '..');

export const withoutGit: string | false =
  spawnSync('git', ['rev-parse', 'HEAD'], { cwd }).status !== 0 && 'needs Git and a clone';
