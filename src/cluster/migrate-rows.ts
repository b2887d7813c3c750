/**
 * Command table metadata (such as arity, flags and ACL categories) and COMMAND DOCS text for
 * MIGRATE.
 */
import type { CommandRows } from '../engine/command.ts';
import type { DocsOf } from '../engine/command-doc.ts';
import { keyAt, keysAfter } from '../engine/registry/key-specs.ts';

export const migrateRows = {
  migrate: {
    arity: -6,
    flags: 'write',
    group: 'generic',
    categories: 'keyspace dangerous',
    since: '2.6.0',
    tips: ['nondeterministic_output'],
    keys: [
      keyAt(3, 'RW access delete'),
      keysAfter({ keyword: 'KEYS', startFrom: -2 }, 'RW access delete incomplete', {
        lastKey: -1,
        limit: 0,
      }),
    ],
    keyFinder: 'migrate',
  },
} as const satisfies CommandRows;

export const migrateDocs: DocsOf<typeof migrateRows> = {
  migrate: {
    summary: 'Move keys to another server',
    complexity: 'O(N), N = size of the values',
    history: [
      ['3.0.0', 'Added the `COPY` and `REPLACE` options.'],
      ['3.0.6', 'Added the `KEYS` option.'],
      ['4.0.7', 'Added the `AUTH` option.'],
      ['6.0.0', 'Added the `AUTH2` option.'],
    ],
    arguments: [
      { name: 'host', type: 'string' },
      { name: 'port', type: 'integer' },
      {
        name: 'key-selector',
        type: 'oneof',
        arguments: [
          { name: 'key', type: 'key', keySpec: 0 },
          { name: 'empty-string', type: 'pure-token', token: '""' },
        ],
      },
      { name: 'destination-db', type: 'integer' },
      { name: 'timeout', type: 'integer' },
      { name: 'copy', type: 'pure-token', token: 'COPY', optional: true, since: '3.0.0' },
      { name: 'replace', type: 'pure-token', token: 'REPLACE', optional: true, since: '3.0.0' },
      {
        name: 'authentication',
        type: 'oneof',
        optional: true,
        arguments: [
          { name: 'auth', type: 'string', display: 'password', token: 'AUTH', since: '4.0.7' },
          {
            name: 'auth2',
            type: 'block',
            token: 'AUTH2',
            since: '6.0.0',
            arguments: [
              { name: 'username', type: 'string' },
              { name: 'password', type: 'string' },
            ],
          },
        ],
      },
      {
        name: 'keys',
        type: 'key',
        display: 'key',
        keySpec: 1,
        token: 'KEYS',
        since: '3.0.6',
        optional: true,
        multiple: true,
      },
    ],
  },
};
