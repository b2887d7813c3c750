/** Matches the running backups to the primaries after the topology has changed. */
import type { Primary } from '../client/deployment.ts';

/**
 * A primary that matches no backup belongs to a new shard. If a backup matches no primary, its
 * shard is no longer part of the cluster.
 */
export function matchShards<Backup extends { readonly primary: Primary }>(
  backups: readonly Backup[],
  primaries: readonly Primary[],
): ReadonlyMap<Primary, Backup> {
  const matches = new Map<Primary, Backup>();
  const free = new Set(backups);
  const match = (fits: (known: Primary, current: Primary) => boolean): void => {
    for (const primary of primaries) {
      const backup = [...free].find((one) => fits(one.primary, primary));
      if (backup === undefined || matches.has(primary)) continue;
      matches.set(primary, backup);
      free.delete(backup);
    }
  };
  match((known, current) => known.id === current.id);
  match((known, current) => known.replicaIds.includes(current.id));
  return matches;
}
