/**
 * Handles running out of memory before a script starts, either while its source and arguments are
 * converted to strings or while it is compiled. This can happen because cached scripts and the
 * variables of function libraries may fill the heap.
 */
import type { Args } from '../engine/args.ts';
import { fail } from '../engine/reply-error.ts';
import type { Allowance } from '../lua/heap.ts';
import { Stop } from '../lua/stop.ts';

const noMemory = 'ERR not enough memory to start the script';
/** Overhead of a string and its table slot. */
const argumentBytes = 48;
/**
 * Smaller requests are not checked, because they fit in the part of the heap that scripts may not
 * use.
 */
const checkedBytesMin = 256 * 1024;

/** Refuses a request whose arguments would not fit the heap as strings. */
export function requireHeapSpace(allowance: Allowance, args: Args): void {
  let bytes = 0;
  for (let i = 1; i < args.count; i++) bytes += args.length(i) + argumentBytes;
  if (bytes >= checkedBytesMin && allowance(bytes) < bytes) fail(noMemory);
}

/** Rethrows an error; a lack of memory becomes an error reply. */
export function rethrowAsReply(error: unknown): never {
  if (error instanceof Stop) fail(noMemory);
  throw error;
}
