/**
 * The rule for the memory that a server needs. The start-up warning, the doctor, the manual's table
 * (docs/operations/running.md) and `bench/peak-memory-rule.ts` all use it.
 */

export interface Load {
  /** True with the AOF, replication, Raft or backups. */
  readonly hasStream: boolean;
  /** True with a search index, which displaces keys but cannot use the gaps that they leave. */
  readonly hasIndex?: boolean;
  /** True if the runtime cannot discard pages (renewals.ts). */
  readonly copiesChunks?: boolean;
  readonly clients: number;
  /** The total size of the values that clients and a snapshot send or read at the same time. */
  readonly transitBytes: number;
  /** The most that buffers outside `maxmemory` have held. It replaces a lower estimate. */
  readonly bufferPeakBytes?: number;
}

const mebibyte = 1024 * 1024;
const runtimeBytes = 112 * mebibyte;
/**
 * The pages of the executable that a save under writes touches. They count as page cache, but a
 * server whose memory leaves no room for them keeps reading them from the disk.
 */
export const executableBytes = 24 * mebibyte;
const indexBytes = 64 * mebibyte;
const clientBytes = 16 * 1024;
/** These grow with the data, up to the given size. */
const snapshotBytesMax = 48 * mebibyte;
/** The default limit on a replica's output, which a fast writer reaches during a full sync. */
const streamBytesMax = 256 * mebibyte;
const chunkCopyBytesMax = 64 * mebibyte;

export function requiredBytes(maxmemory: number, load: Load): number {
  const { bufferPeakBytes = 0, clients, copiesChunks, hasIndex, hasStream, transitBytes } = load;
  const streamBytes = hasStream ? Math.min(maxmemory, streamBytesMax) : 0;
  const leftBytes =
    runtimeBytes +
    executableBytes +
    Math.min(maxmemory / 2, snapshotBytesMax) +
    (copiesChunks ? Math.min(maxmemory, chunkCopyBytesMax) : 0) +
    (hasIndex ? indexBytes : 0) +
    clientBytes * clients +
    Math.max(streamBytes + 3 * transitBytes, bufferPeakBytes);
  return maxmemory + Math.floor(Math.max(maxmemory / 4, leftBytes));
}

/** Returns the largest `maxmemory` that fits, in whole mebibytes, or 0 if none does. */
export function fittingMebibytes(limitBytes: number, load: Load): number {
  let fitting = 0;
  for (let step = 2 ** 32; step >= 1; step /= 2) {
    if (requiredBytes((fitting + step) * mebibyte, load) <= limitBytes) fitting += step;
  }
  return fitting;
}
