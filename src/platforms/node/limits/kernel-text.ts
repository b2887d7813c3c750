/** Reads the files in /proc and /sys, which other systems lack and a sandbox may hide. */
import { readFileSync } from 'node:fs';

export type TextOf = (path: string) => string | undefined;

export function textOf(path: string): string | undefined {
  try {
    return readFileSync(path, 'latin1');
  } catch {
    return undefined;
  }
}

/** Like `textOf`, but throws if a shortage hides a file that may exist. */
export function currentTextOf(path: string): string | undefined {
  try {
    return readFileSync(path, 'latin1');
  } catch (error) {
    if (/^E(MFILE|NFILE|NOMEM)$/.test((error as { code?: string }).code ?? '')) throw error;
    return undefined;
  }
}
