/** Installs the data sets and peers that a benchmark takes from npm. */
import { execFileSync } from 'node:child_process';
import { rmSync } from 'node:fs';
import { temporaryDirectory } from './server.ts';

/** Returns the directory that holds `node_modules`. It is removed when this process exits. */
export function installPackages(names: readonly string[]): string {
  const directory = temporaryDirectory();
  process.on('exit', () => rmSync(directory, { recursive: true }));
  const quiet = ['--no-audit', '--no-fund', '--prefer-offline', '--loglevel=error'];
  execFileSync('npm', ['install', '--prefix', directory, ...quiet, ...names], { stdio: 'inherit' });
  return directory;
}
