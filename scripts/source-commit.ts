/** Finds the commit that a package is built from, for INFO and `--version`. */
import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { join } from 'node:path';

/**
 * Returns the abbreviated hash of HEAD, followed by `-dirty` if a tracked file has changed. Returns
 * an empty string if Git is missing or `root` is not a clone, even if it is inside another one.
 */
export function sourceCommit(root: string): string {
  if (!existsSync(join(root, '.git'))) return '';
  const args = ['describe', '--always', '--dirty', '--abbrev=8', '--exclude=*'];
  const { status, stdout } = spawnSync('git', args, { cwd: root, encoding: 'utf8' });
  return status === 0 ? stdout.trim() : '';
}
