/**
 * Returns the memory of an inline server that has stopped. A thread's memory ends with the thread,
 * but the application's garbage collector ignores shared buffers, and might never free them.
 */
import type { Server } from '../../../server/server.ts';
import { updateChunkHolders } from '../../../storage/memory/chunk-holders.ts';

/** Less is not worth a collection of the application's heap. */
const collectedBytesMin = 16 * 1024 * 1024;

/** No code or job of the server may run any longer. */
export function releaseMemory({ engine, platform: { host } }: Server): void {
  const { arena, auxiliary } = engine.keyspace;
  const bytes = arena.residentBytes + auxiliary.heapBytes;
  arena.memory.forEach((memory, chunk) => {
    if (memory === undefined) return;
    host.discardPages?.(memory, [[0, memory.byteLength]]);
    updateChunkHolders(arena.bytesOf(chunk));
  });
  arena.end();
  if (bytes >= collectedBytesMin) host.releaseMemorySoon();
}
