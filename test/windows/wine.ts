/**
 * Node.js for Windows under Wine. It shares the machine's network and files, so Linux clients can
 * connect to its servers.
 *
 * (1) The first Wine process starts helpers that all later ones need, so no test may kill it.
 * (2) Node.js fails under Wine if its output is a pipe, so the tests redirect it to files.
 */
import { execFile, spawn } from 'node:child_process';
import { mkdirSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { systems } from '../../scripts/executables.ts';
import { installNodeForWindows } from '../runtimes/installed.ts';

export interface Wine {
  /** The command that starts Node.js for Windows. */
  readonly words: readonly string[];
  readonly environment: Readonly<Record<string, string>>;
}

export const wineProgram = process.env.STARLING_WINE ?? 'wine';

const run = promisify(execFile);
const directory = join(tmpdir(), 'starling-wine');

const environment = {
  WINEPREFIX: join(directory, 'prefix'),
  WINEDEBUG: '-all',
  // Suppresses the prompts to install Mono and Gecko.
  WINEDLLOVERRIDES: 'mscoree,mshtml=',
  DISPLAY: '',
  // Wine decodes file names according to the locale.
  LC_ALL: 'C.UTF-8',
};

/**
 * Finds Wine and installs Node.js for Windows. If Wine is unavailable, returns the reason as a
 * string.
 */
export async function findWine(): Promise<Wine | string> {
  if (process.platform !== 'linux' || process.arch !== 'x64') return 'Wine runs on Linux, x64';
  try {
    await run(wineProgram, ['--version'], { env: { ...process.env, ...environment } });
  } catch {
    return 'Wine 10 is missing: see STARLING_WINE in docs/internals/checks.md';
  }
  mkdirSync(directory, { recursive: true });
  const { version } = systems.find(({ name }) => name === 'win-x64')!;
  const node = await installNodeForWindows(version);
  await new Promise((done) => {
    const options = { env: { ...process.env, ...environment }, stdio: 'ignore' } as const;
    spawn(wineProgram, ['wineboot', '--init'], { ...options, detached: true }).once('close', done);
  });
  return { words: [wineProgram, node], environment };
}
