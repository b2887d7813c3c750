/**
 * Keeps the memory of closed servers for reuse, so that starting or forking a server does not wait
 * for the operating system to allocate memory. Each server stores its data in an arena, which is a
 * set of memory chunks outside the JavaScript heap.
 */

import { isInSandbox } from '../../../platforms/node/guest/sandbox.ts';
import { clearTimeout, setTimeout } from '../../../platforms/node/timers.ts';
import { Arena } from '../../../storage/memory/arena.ts';
import { SpareChunks } from '../../../storage/memory/spare-chunks.ts';

const bytesMax = 64 * 1024 * 1024;
/** Spare memory is released this long after the last arena was returned. */
const keptMs = 10_000;

const spareMemory = new SpareChunks(bytesMax);
let expiry: ReturnType<typeof setTimeout> | undefined;

/** Provides arenas and takes back those that are no longer used. */
export interface ArenaSource {
  take(): Arena;
  giveBack(arena: Arena): void;
}

export const spareArenas: ArenaSource = { take: () => new Arena(spareMemory), giveBack };

/**
 * Never reuses memory. The simulator uses this source, because a simulation must not depend on
 * earlier ones.
 */
export const newArenas: ArenaSource = { take: () => new Arena(), giveBack: () => {} };

function giveBack(arena: Arena): void {
  arena.end();
  // The memory is freed with the test file's sandbox, which a timer would keep alive.
  if (isInSandbox()) return;
  if (expiry !== undefined) clearTimeout(expiry);
  expiry = setTimeout(() => spareMemory.clear(), keptMs);
  expiry.unref();
}
