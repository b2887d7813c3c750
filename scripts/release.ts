/**
 * Builds the release files in `dist/release`: the npm tarball, the standalone executables, license
 * notices and checksums. It publishes nothing. See docs/internals/making-a-release.md.
 *
 * (1) Everything is built in a fresh clone of HEAD with the locked dependencies, so no untracked
 *     file or stale build output can become part of a release.
 * (2) The previous contents of `dist/release` are replaced only after the build has succeeded.
 */
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import {
  cpSync,
  mkdtempDisposableSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { starlingVersion } from '../src/database/engine/version.ts';
import { systems } from './executables.ts';
import { checkNodePins } from './release/node-updates.ts';
import { checkPackageName, npm, packAs } from './release/package.ts';

const usage = 'usage: npm run release -- --name NAME [--platform PLATFORM]... [--allow-old-node]';
const checksumsFile = 'SHA256SUMS';

function git(directory: string, ...args: readonly string[]): string {
  return execFileSync('git', args, { cwd: directory, encoding: 'utf8' }).trimEnd();
}

/**
 * Throws unless everything in `root` is committed, and package.json and
 * `src/database/engine/version.ts` have the same version.
 */
export function checkReleasable(root: string): void {
  const changes = git(root, 'status', '--porcelain', '--untracked-files=normal');
  if (changes !== '') throw new Error(`the working tree has uncommitted changes:\n${changes}`);
  const { version } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'));
  if (version !== starlingVersion) {
    throw new Error(
      `package.json has version ${version}, but engine/version.ts has ${starlingVersion}`,
    );
  }
}

/** Lists the files of a directory in the format of `sha256sum`. */
export function checksumsOf(directory: string): string {
  const files = readdirSync(directory).filter((file) => file !== checksumsFile);
  const lines = files.sort().map((file) => {
    const hash = createHash('sha256').update(readFileSync(join(directory, file)));
    return `${hash.digest('hex')}  ${file}\n`;
  });
  return lines.join('');
}

function main(): void {
  const {
    name,
    platform: platforms = [],
    'allow-old-node': allowsOldNode,
  } = parseArgs({
    options: {
      name: { type: 'string' },
      platform: { type: 'string', multiple: true },
      'allow-old-node': { type: 'boolean' },
    },
  }).values;
  if (name === undefined) throw new Error(`--name is required\n${usage}`);
  checkPackageName(name);
  const root = join(import.meta.dirname, '..');
  checkReleasable(root);
  const pins = systems.filter((each) => platforms.length === 0 || platforms.includes(each.name));
  for (const warning of allowsOldNode ? [] : checkNodePins(pins)) console.warn(warning);

  const commit = git(root, 'rev-parse', 'HEAD');
  using scratch = mkdtempDisposableSync(join(tmpdir(), 'starling-release-'));
  const clone = scratch.path;
  console.log(`Building ${name} ${starlingVersion} from commit ${commit}`);
  git(root, 'clone', '--quiet', '--no-checkout', '--config', 'core.autocrlf=false', root, clone);
  git(clone, 'checkout', '--quiet', '--detach', commit);
  npm(clone, 'ci', '--include=dev', '--ignore-scripts', '--no-audit', '--no-fund');
  npm(clone, 'run', 'bundle');

  console.log('Building the executables');
  const built = join(clone, 'dist', 'executables');
  const script = join(clone, 'scripts', 'executables.ts');
  execFileSync(process.execPath, [script, ...platforms], {
    stdio: ['ignore', 'ignore', 'inherit'],
  });
  if (pins.some((each) => each.name.startsWith('linux'))) npm(clone, 'run', 'deb');
  packAs(clone, name, built);
  const checksums = checksumsOf(built);
  writeFileSync(join(built, checksumsFile), checksums);

  const output = join(root, 'dist', 'release');
  rmSync(output, { recursive: true, force: true });
  cpSync(built, output, { recursive: true });
  console.log(`${checksums}The release files are in ${output}`);
}

if (import.meta.main) {
  try {
    main();
  } catch (error) {
    console.error(`release: ${(error as Error).message}`);
    process.exitCode = 1;
  }
}
