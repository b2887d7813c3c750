/**
 * Installs the libraries that only one command needs, so that `npm ci` in the project stays small.
 * Each set is a package with its own lock file, in the directory of the code that uses it.
 *
 *   node scripts/libraries.ts DIRECTORY [PROGRAM ARGUMENT...]
 *
 * PROGRAM is one of the package's programs. It runs in the project's root after the install.
 *
 * A package is installed again only after its lock file has changed.
 */
import { execFileSync, spawnSync } from 'node:child_process';
import { copyFileSync, existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

const shell = process.platform === 'win32';
const root = join(import.meta.dirname, '..');

/** `directory` is relative to the project. */
export function installLibraries(directory: string): void {
  const cwd = join(root, directory);
  const lock = join(cwd, 'package-lock.json');
  const modules = join(cwd, 'node_modules');
  const installedLock = join(modules, '.installed-lock.json');
  if (!existsSync(installedLock) || !readFileSync(installedLock).equals(readFileSync(lock))) {
    console.error(`Installing the libraries of ${directory}`);
    const quiet = ['--no-audit', '--no-fund', '--prefer-offline', '--loglevel=error'];
    execFileSync('npm', ['ci', '--include=dev', ...quiet], {
      cwd,
      shell,
      stdio: ['ignore', 'ignore', 'inherit'],
    });
    copyFileSync(lock, installedLock);
  }
}

if (import.meta.main) {
  const [directory, program, ...args] = process.argv.slice(2);
  installLibraries(directory);
  if (program !== undefined) {
    const path = join(directory, 'node_modules', '.bin', program);
    process.exitCode = spawnSync(path, args, { cwd: root, shell, stdio: 'inherit' }).status ?? 1;
  }
}
