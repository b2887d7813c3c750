/** Packs the package and installs it into empty projects, which are removed after the tests. */
import { execFile } from 'node:child_process';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after } from 'node:test';
import { promisify } from 'node:util';
import { extent } from '../../src/common/base/extent.conformance.ts';
import { installNode } from '../runtimes/installed.ts';

export const root = join(import.meta.dirname, '../..');
export const scratch = mkdtempSync(join(tmpdir(), 'starling-package-'));
after(() => rmSync(scratch, { recursive: true, force: true }));

const onWindows = process.platform === 'win32';

export async function run(
  directory: string,
  program: string,
  ...args: readonly string[]
): Promise<string> {
  const shell = onWindows && program === 'npm';
  const { stdout } = await promisify(execFile)(program, args, { cwd: directory, shell });
  return stdout.replaceAll('\r\n', '\n');
}

const quiet = ['--no-audit', '--no-fund', '--prefer-offline', '--loglevel=error'];

export function newDirectory(name: string): string {
  const directory = join(scratch, name);
  mkdirSync(directory);
  return directory;
}

/** Creates an empty project and installs the package and the client that the README uses. */
export async function project(name: string, source: string): Promise<string> {
  const directory = newDirectory(name);
  writeFileSync(join(directory, 'package.json'), '{ "private": true }\n');
  const ioredis = `ioredis@${JSON.parse(manifestOf('ioredis')).version}`;
  await run(directory, 'npm', 'install', ...quiet, source, ioredis);
  return directory;
}

function manifestOf(name: string): string {
  return readFileSync(join(root, 'node_modules', name, 'package.json'), 'utf8');
}

/** Packs the current bundle. `readme.test.ts` covers the build that `npm pack` starts. */
export async function packed(): Promise<string> {
  const directory = newDirectory('packed-file');
  // npm 10 runs `prepare` despite --ignore-scripts, so give npm a script shell that does nothing.
  const noBuild = onWindows ? '--ignore-scripts' : '--script-shell=true';
  await run(root, 'npm', 'pack', '--silent', noBuild, '--pack-destination', directory);
  return join(directory, readdirSync(directory)[0]);
}

/** Returns the Node binaries to test: the current one and the given releases. */
export async function nodes(
  releases: readonly number[] = extent([24], [22, 24]),
): Promise<string[]> {
  const current = Number.parseInt(process.versions.node, 10);
  const others = releases
    .filter((release) => release !== current)
    .map((release) => installNode(`${release}`));
  return [process.execPath, ...(await Promise.all(others))];
}
