/**
 * Creates projects that have the shipped package and chosen libraries installed, and runs the
 * files of `samples/` in them.
 */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { cpSync, mkdirSync, mkdtempSync, realpathSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { stripVTControlCharacters } from 'node:util';

const root = join(import.meta.dirname, '../..');
export const samples = join(root, 'test', 'drop-in', 'samples');
export const libraries = join(root, 'test', 'drop-in', 'node_modules');

/** Returns a temporary directory with the package in its `node_modules`. It is removed at exit. */
export function workspace(): string {
  const directory = realpathSync(mkdtempSync(join(tmpdir(), 'starling-drop-in-')));
  process.on('exit', () => rmSync(directory, { recursive: true, force: true }));
  for (const path of ['package.json', join('dist', 'package')]) {
    const copy = join(directory, 'node_modules', 'starling', path);
    cpSync(join(root, path), copy, { recursive: true });
  }
  return directory;
}

/** `packages` maps the name under which a library is installed to its path below `libraries`. */
export function install(directory: string, packages: Readonly<Record<string, string>>): void {
  for (const [name, path] of Object.entries(packages)) {
    const link = join(directory, 'node_modules', name);
    mkdirSync(dirname(link), { recursive: true });
    symlinkSync(join(libraries, path), link, 'junction');
  }
}

/** Returns the output of a program that must exit by itself, with status 0. */
export function run(cwd: string, program: string, ...args: readonly string[]): string {
  // A test runner behaves differently if NODE_TEST_CONTEXT tells it that it is inside another.
  const { NODE_TEST_CONTEXT: _, ...env } = process.env;
  const options = { cwd, env, encoding: 'utf8', timeout: 240_000 } as const;
  const { status, stderr, stdout } = spawnSync(program, args, options);
  const output = stripVTControlCharacters(stdout + stderr);
  assert.equal(status, 0, output);
  return output;
}
