/**
 * Sets up the real platform for the conformance suites, with a temporary directory and a wait
 * function that runs the event loop.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Platform } from '../../common/platform/platform.ts';
import type { Trial } from '../../common/platform/trial.conformance.ts';
import { nodePlatform } from './platform.ts';
import { onWindows } from './working-directory.ts';

/** False where the file system or the runtime accepts only Unicode names. */
export const hasByteNames =
  !onWindows && process.platform !== 'darwin' && !('deno' in process.versions);

const timeoutMs = 10_000;
/** `waitUntil` polls for this many event loop iterations, and then sleeps 1 ms between checks. */
const eagerTurns = 200;

export function nodeTrial(instead: Partial<Platform>): Trial {
  const directory = mkdtempSync(join(tmpdir(), 'starling-trial-'));
  return {
    platform: { ...nodePlatform(), ...instead },
    directory,
    isWindows: onWindows,
    until: waitUntil,
    close: () => rmSync(directory, { recursive: true }),
  };
}

async function waitUntil(condition: () => boolean): Promise<void> {
  const giveUpAtMs = Date.now() + timeoutMs;
  for (let turn = 0; !condition(); turn++) {
    if (Date.now() > giveUpAtMs) throw new Error('it did not happen in 10 seconds');
    await (turn < eagerTurns
      ? new Promise((resolve) => setImmediate(resolve))
      : new Promise((resolve) => setTimeout(resolve, 1)));
  }
}
