/**
 * The one computation of free memory. Whatever only costs time, such as releasing garbage or
 * slowing writers, goes by `bytes`, because swapping costs more. Whatever gives work up also counts
 * `swapBytes`, because the process is not killed before that has run out too.
 */
import type { Host } from './host.ts';

export interface FreeMemory {
  /** The limit of the container or machine, or infinity if it is unknown. */
  readonly limitBytes: number;
  /** How much the process can grow before the kernel must swap it out or kill it. */
  readonly bytes: number;
  /** How much further it can grow by being swapped out. */
  readonly swapBytes: number;
}

export function freeMemory(host: Host): FreeMemory {
  const limitBytes = host.memoryLimitBytes() || Number.POSITIVE_INFINITY;
  const bytes = limitBytes - host.memoryChargedBytes();
  return { limitBytes, bytes, swapBytes: host.swapFreeBytes() };
}

/**
 * Returns the size of which safety margins are a share. That is the limit if the data fills at
 * least half of it. A small server on a large machine needs no more than it would in a container.
 */
export function marginBaseBytes(limitBytes: number, dataBytes: number): number {
  return Math.min(limitBytes, 2 * dataBytes);
}
