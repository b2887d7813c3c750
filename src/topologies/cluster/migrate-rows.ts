/** Command table rows for MIGRATE. */
import type { CommandRows } from '../../database/engine/command.ts';
import { keyAt, keysAfter } from '../../database/engine/registry/key-specs.ts';
import { rowBuilder } from '../../database/engine/registry/row-builder.ts';

const row = rowBuilder({ group: 'generic', categories: 'keyspace dangerous' });

export const migrateRows = {
  migrate: row(-6, 'write', {
    since: '2.6.0',
    keys: [
      keyAt(3, 'RW access delete'),
      keysAfter({ keyword: 'KEYS', startFrom: -2 }, 'RW access delete incomplete', {
        lastKey: -1,
        limit: 0,
      }),
    ],
    keyFinder: 'migrate',
    tips: ['nondeterministic_output'],
  }),
} satisfies CommandRows;
