/**
 * Gives every server the same starting conditions on a virtual machine. A hypervisor can reclaim
 * pages that have been free for some seconds, and providing them again can double the time of a
 * load. A server would otherwise gain from running directly after another one.
 */
import { spawnSync } from 'node:child_process';
import { closeSync, openSync, readSync } from 'node:fs';
import { sized } from '../figures/measurement.ts';

/** Small pages come from the gaps first, so it takes more to reach the memory for huge pages. */
const extraMegabytes = 1000;

/** Uses and frees memory for an operation that takes about `megabytes`. */
export function warmMemory(megabytes: number): void {
  const length = Math.ceil((megabytes + extraMegabytes) / 100);
  const code = `Array.from({ length: ${length} }, () => Buffer.alloc(1e8, 1))`;
  if (sized(true, false)) spawnSync(process.execPath, ['--eval', code]);
}

/** Brings a file back into the page cache, from which earlier operations may have displaced it. */
export function warmFile(path: string): void {
  const file = openSync(path, 'r');
  const piece = Buffer.alloc(1 << 20);
  while (readSync(file, piece) > 0);
  closeSync(file);
}
