/** The manual's rule for the memory that a server needs (docs/operations/running.md). */

export interface Sizing {
  readonly maxmemory: number;
  /** True with the AOF, replication, Raft or backups. */
  readonly hasStream: boolean;
  /** True with a search index, which displaces keys but cannot use the gaps that they leave. */
  readonly hasIndex?: boolean;
  readonly clients: number;
  /** The total size of the values that clients and a snapshot send or read at the same time. */
  readonly transitBytes: number;
  /** True if the runtime cannot discard pages (memory/renewals.ts). */
  readonly copiesChunks?: boolean;
}

const mebibyte = 1024 * 1024;

export function requiredBytes(sizing: Sizing): number {
  const { clients, copiesChunks, hasIndex, hasStream, maxmemory, transitBytes } = sizing;
  const fixedBytes =
    ((hasStream ? 400 : 160) + (hasIndex ? 64 : 0) + (copiesChunks ? 64 : 0)) * mebibyte;
  const leftBytes = fixedBytes + 16 * 1024 * clients + 3 * transitBytes;
  return maxmemory + Math.max(Math.floor(maxmemory / 4), leftBytes);
}
