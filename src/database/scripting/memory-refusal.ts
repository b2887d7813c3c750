/**
 * Handles running out of memory before a script starts, either while its source and arguments are
 * converted to strings or while it is compiled. Memory can run out this early because cached
 * scripts and the variables of function libraries can fill the heap.
 */
import type { Args } from '../engine/args.ts';
import { fail } from '../engine/reply-error.ts';
import type { Allowance } from '../lua/heap.ts';
import { Stop } from '../lua/stop.ts';

const noMemory = 'ERR not enough memory to start the script';
/** Memory overhead per argument: that of a string and of its slot in a Lua table. */
const argumentBytes = 48;
/**
 * Requests smaller than this are not checked. They fit in the reserve, the part of the heap that
 * scripts are not allowed to use.
 */
const checkedBytesMin = 256 * 1024;

/** Refuses a request whose arguments would not fit in the heap once converted to strings. */
export function requireHeapSpace(allowance: Allowance, args: Args): void {
  const bytes = requestBytes(args);
  if (bytes >= checkedBytesMin && allowance(bytes) < bytes) fail(noMemory);
}

/** Returns the heap that the arguments take as strings. */
export function requestBytes(args: Args): number {
  let bytes = 0;
  for (let i = 1; i < args.count; i++) bytes += args.length(i) + argumentBytes;
  return bytes;
}

/** Rethrows `error`. An out-of-memory error is converted to an error reply. */
export function rethrowAsReply(error: unknown): never {
  if (error instanceof Stop) fail(noMemory);
  throw error;
}
