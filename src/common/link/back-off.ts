/**
 * Exponential backoff. The delay doubles after each failure, up to a limit. Jitter shortens the
 * delay by up to a quarter, so that the peers of one server do not all reconnect at once.
 */
import type { Random } from '../platform/random.ts';

export interface BackOff {
  readonly firstMs: number;
  readonly maxMs: number;
}

/** Returns the delay after `failures` consecutive failures. `failures` must be at least 1. */
export function backOffMs({ firstMs, maxMs }: BackOff, failures: number, random: Random): number {
  const doublings = Math.min(failures - 1, 30);
  const wholeMs = Math.min(maxMs, firstMs * 2 ** doublings);
  return wholeMs - random.below(Math.floor(wholeMs / 4) + 1);
}
