/** Temporary databases, into which a payload is loaded out of the clients' sight. */

import type { LoadTarget } from '../../../database/persistence/rdb/rdb-reader.ts';
import type { SavedAuxiliary } from '../../../storage/keyspace/auxiliary.ts';
import { Database } from '../../../storage/keyspace/database.ts';
import type { Keyspace } from '../../../storage/keyspace/keyspace.ts';

/** `keep` receives the auxiliary data, which can be applied only after the swap. */
export function stagingFor(keyspace: Keyspace, keep: (saved: SavedAuxiliary) => void): LoadTarget {
  const { arena, clockOfNewKeys, hasher, records, settings, tables, values } = keyspace;
  const databases = keyspace.databases.map(({ index }) => new Database(keyspace, index));
  const auxiliary = { load: (saved: SavedAuxiliary): undefined => void keep(saved) };
  return { arena, auxiliary, clockOfNewKeys, databases, hasher, records, settings, tables, values };
}

/** Frees the databases, and their keys in the background. They must not be used afterwards. */
export function discardStaging({ reclaimer, tables }: Keyspace, { databases }: LoadTarget): void {
  for (const db of databases) {
    if (db.size > 0) reclaimer.freeKeys(db.take());
    tables.free(db.roots.keysRoot);
    tables.free(db.roots.expiringRoot);
    if (db.cache !== undefined) tables.free(db.cache.root);
  }
}
