/** COMMAND DOCS entries for MIGRATE. */
import type { DocsOf } from '../../database/engine/command-doc.ts';
import {
  after,
  block,
  flag,
  integer,
  key,
  keyword,
  multiple,
  oneOf,
  option,
  optional,
  shownAs,
  since,
  string,
} from '../../database/engine/registry/argument-docs.ts';
import type { migrateRows } from './migrate-rows.ts';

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
      string('host'),
      integer('port'),
      oneOf('key-selector', key(), keyword('""', 'empty-string')),
      integer('destination-db'),
      integer('timeout'),
      since('3.0.0', flag('COPY')),
      since('3.0.0', flag('REPLACE')),
      optional(
        oneOf(
          'authentication',
          since('4.0.7', after('AUTH', shownAs('password', string('auth')))),
          since('6.0.0', after('AUTH2', block('auth2', string('username'), string('password')))),
        ),
      ),
      since('3.0.6', option('KEYS', multiple(shownAs('key', key('keys', 1))))),
    ],
  },
};
