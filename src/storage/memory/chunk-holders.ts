/**
 * Reusable objects keep the array of the chunk that they read last. One whose command is no longer
 * called would keep 64 MiB of released memory from being collected, so the arena updates them.
 *
 * Missing a holder costs only memory. The list is bounded, so short-lived ones cost little time.
 */

interface ChunkHolder {
  bytes: Uint8Array;
}

const holdersMax = 2048;
let holders: WeakRef<ChunkHolder>[] = [];

export function addChunkHolder(holder: ChunkHolder): void {
  if (holders.length < holdersMax) holders.push(new WeakRef(holder));
}

/** `next` has the blocks of `old` at the same offsets, if there are any. */
export function updateChunkHolders(old: Uint8Array, next: Uint8Array = new Uint8Array(0)): void {
  holders = holders.filter((reference) => {
    const holder = reference.deref();
    if (holder?.bytes === old) holder.bytes = next;
    return holder !== undefined;
  });
}
