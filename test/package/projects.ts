/** Packs the package and installs it into empty projects, which are removed after the tests. */
import { execFile } from 'node:child_process';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after } from 'node:test';
import { promisify } from 'node:util';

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
  await run(root, 'npm', 'pack', '--silent', '--ignore-scripts', '--pack-destination', directory);
  return join(directory, readdirSync(directory)[0]);
}
