/**
 * `npm run format [PATH]...` wraps long comments, and then applies Biome's formatter and fixes.
 * Without paths it handles only the changed files, because the whole project takes much longer.
 */
import { spawnSync } from 'node:child_process';
import { existsSync, globSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { installLibraries } from './libraries.ts';
import { wrapComments } from './wrap.ts';

const root = join(import.meta.dirname, '..');
const sourceDirectories = ['src', 'scripts', 'bench', 'test'];
/** A longer list of paths might not fit on a command line of Windows. */
const pathsMax = 300;

function main(named: readonly string[]): void {
  const missing = named.find((path) => !existsSync(path));
  if (missing !== undefined) {
    console.error(`${missing} does not exist. Usage: npm run format [PATH]...`);
    process.exit(2);
  }
  const wanted = named.length > 0 ? named : changedFiles(root);
  const paths = wanted === undefined || wanted.length > pathsMax ? ['.'] : wanted;
  if (paths.length === 0) {
    console.log('No file has changed. To format all files, run: npm run format .');
    return;
  }
  for (const file of paths.flatMap(sourcesAt)) {
    const text = readFileSync(file, 'utf8');
    const wrapped = wrapComments(text);
    if (wrapped !== text) writeFileSync(file, wrapped);
  }
  installLibraries('scripts/lint');
  const biome = join(root, 'scripts/lint/node_modules/@biomejs/biome/bin/biome');
  const args = [biome, 'check', '--write', '--no-errors-on-unmatched', ...paths];
  process.exitCode = spawnSync(process.execPath, args, { stdio: 'inherit' }).status ?? 1;
}

/**
 * Returns the files that are new, or differ from the common ancestor with `origin/main`. Without
 * that branch they are compared with the last commit, and without Git the result is undefined.
 */
export function changedFiles(cwd: string): string[] | undefined {
  const git = (...args: string[]): string | undefined => {
    const { status, stdout } = spawnSync('git', args, { cwd, encoding: 'utf8' });
    return status === 0 ? stdout : undefined;
  };
  const base = git('merge-base', 'HEAD', 'origin/main')?.trim() ?? 'HEAD';
  const changed = git('diff', '-z', '--name-only', '--relative', '--diff-filter=d', base, '--');
  const added = git('ls-files', '-z', '--others', '--exclude-standard');
  if (changed === undefined || added === undefined) return undefined;
  return (changed + added).split('\0').filter((path) => path !== '');
}

/** Returns the project's TypeScript files at or below a path. */
function sourcesAt(path: string): string[] {
  if (relative(root, path) === '') return sourceDirectories.flatMap(sourcesAt);
  const exclude = ['**/node_modules'];
  const files = statSync(path).isDirectory()
    ? globSync('**/*.ts', { cwd: path, exclude }).map((name) => join(path, name))
    : [path];
  return files.filter((file) => file.endsWith('.ts'));
}

if (import.meta.main) main(process.argv.slice(2));
