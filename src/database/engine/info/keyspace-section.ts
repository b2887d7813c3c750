/** INFO keyspace: one line for each non-empty database. */
import type { Keyspace } from '../../../storage/keyspace/keyspace.ts';
import type { InfoSection } from './info.ts';

export function keyspaceSection(keyspace: Keyspace): InfoSection {
  return {
    names: ['keyspace'],
    title: 'Keyspace',
    shown: 'default',
    fields: () =>
      keyspace.databases
        .filter((db) => keyspace.sizeOf(db) > 0)
        .map((db) => [
          `db${db.index}`,
          `keys=${keyspace.sizeOf(db)},expires=${db.expiringSize},` +
            `avg_ttl=${Math.floor(db.averageTtlMs)}` +
            (db.timedHashes === 0 ? '' : `,subexpiry=${db.timedHashes}`),
        ]),
  };
}
