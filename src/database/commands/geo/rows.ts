/** Command table rows for the geospatial commands: arity, flags, key specs and ACL categories. */
import type { CommandRows } from '../../engine/command.ts';
import { keyAt, keysAfter } from '../../engine/registry/key-specs.ts';
import { rowBuilder } from '../../engine/registry/row-builder.ts';

const row = rowBuilder({ group: 'geo', categories: 'geo' });

export const geoRows = {
  geoadd: row(-5, 'write denyoom', { since: '3.2.0', key: 'RW update' }),
  geodist: row(-4, 'readonly', { since: '3.2.0', key: 'RO access' }),
  geohash: row(-2, 'readonly', { since: '3.2.0', key: 'RO access' }),
  geopos: row(-2, 'readonly', { since: '3.2.0', key: 'RO access' }),
  georadius: row(-6, 'write denyoom', {
    since: '3.2.0',
    keys: [
      keyAt(1, 'RO access'),
      keysAfter({ keyword: 'STORE', startFrom: 6 }, 'OW update', { lastKey: 0, limit: 0 }),
      keysAfter({ keyword: 'STOREDIST', startFrom: 6 }, 'OW update', { lastKey: 0, limit: 0 }),
    ],
    keyFinder: 'georadius',
    deprecatedSince: '6.2.0',
    replacedBy: 'GEOSEARCH and GEOSEARCHSTORE with BYRADIUS',
  }),
  georadius_ro: row(-6, 'readonly', {
    since: '3.2.10',
    key: 'RO access',
    deprecatedSince: '6.2.0',
    replacedBy: 'GEOSEARCH with BYRADIUS',
  }),
  georadiusbymember: row(-5, 'write denyoom', {
    since: '3.2.0',
    keys: [
      keyAt(1, 'RO access'),
      keysAfter({ keyword: 'STORE', startFrom: 5 }, 'OW update', { lastKey: 0, limit: 0 }),
      keysAfter({ keyword: 'STOREDIST', startFrom: 5 }, 'OW update', { lastKey: 0, limit: 0 }),
    ],
    keyFinder: 'georadiusByMember',
    deprecatedSince: '6.2.0',
    replacedBy: 'GEOSEARCH and GEOSEARCHSTORE with BYRADIUS and FROMMEMBER',
  }),
  georadiusbymember_ro: row(-5, 'readonly', {
    since: '3.2.10',
    key: 'RO access',
    deprecatedSince: '6.2.0',
    replacedBy: 'GEOSEARCH with BYRADIUS and FROMMEMBER',
  }),
  geosearch: row(-7, 'readonly', { since: '6.2.0', key: 'RO access' }),
  geosearchstore: row(-8, 'write denyoom', {
    since: '6.2.0',
    keys: [keyAt(1, 'OW update'), keyAt(2, 'RO access')],
  }),
} satisfies CommandRows;
