/**
 * How to recognize a replica that would serve clients worse than its primary does. Sentinel
 * applies these rules before a planned failover, and the doctor at any time.
 */

export interface InfoNumbers {
  /** Returns NaN for a missing field, which then fails every comparison. */
  number(name: string): number;
}

export interface MemoryShortfall {
  readonly limit: number;
  readonly used: number;
  /** True if the data already exceeds the limit. */
  readonly isOver: boolean;
}

/** Equal machines report slightly different memory, and so do servers with equal data. */
const memoryTolerance = 1.05;

const diskStatuses = ['rdb_last_bgsave_status', 'aof_last_write_status'] as const;
type DiskStatus = (typeof diskStatuses)[number];

/** Returns undefined unless the replica's `maxmemory` is below its data or its primary's limit. */
export function memoryShortfall(
  primary: InfoNumbers,
  replica: InfoNumbers,
): MemoryShortfall | undefined {
  const limit = replica.number('maxmemory');
  if (!(limit > 0)) return undefined;
  const primaryLimit = primary.number('maxmemory') || Number.POSITIVE_INFINITY;
  const used = replica.number('used_memory') - (replica.number('mem_not_counted_for_evict') || 0);
  const isOver = used > limit * (limit < primaryLimit ? 1 : memoryTolerance);
  return isOver || primaryLimit > limit * memoryTolerance ? { limit, used, isOver } : undefined;
}

export function admitsTooFewClients(primary: InfoNumbers, replica: InfoNumbers): boolean {
  return replica.number('maxclients') < primary.number('connected_clients');
}

export function lacksAof(primary: InfoNumbers, replica: InfoNumbers): boolean {
  return replica.number('aof_enabled') < primary.number('aof_enabled');
}

/** Returns the INFO fields that report a disk failure for which a primary may refuse writes. */
export function diskFailures(textOf: (name: string) => string | undefined): DiskStatus[] {
  return diskStatuses.filter((name) => textOf(name) === 'err');
}

export function missingUsers(primary: readonly string[], replica: Iterable<string>): string[] {
  const known = new Set(replica);
  return primary.filter((name) => !known.has(name));
}
