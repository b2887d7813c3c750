/** COMMAND DOCS entries for DUMP and RESTORE. */
import type { CommandDoc, DocsOf } from '../engine/command-doc.ts';
import { flag, integer, key, option, since, string } from '../engine/registry/argument-docs.ts';
import type { dumpRows } from './dump-rows.ts';

const restore: CommandDoc = {
  summary: 'Create a key from a value serialized by DUMP',
  complexity: 'O(N*M), N = elements, M = average size of an element; O(N*M*log(N)) for sorted sets',
  history: [
    ['3.0.0', 'option REPLACE'],
    ['5.0.0', 'option ABSTTL'],
    ['5.0.0', 'options IDLETIME and FREQ'],
  ],
  arguments: [
    key(),
    integer('ttl'),
    string('serialized-value'),
    since('3.0.0', flag('REPLACE')),
    since('5.0.0', flag('ABSTTL')),
    since('5.0.0', option('IDLETIME', integer('seconds'))),
    since('5.0.0', option('FREQ', integer('frequency'))),
  ],
};

export const dumpDocs: DocsOf<typeof dumpRows> = {
  dump: {
    summary: 'Serialize the value of a key for RESTORE',
    complexity: 'O(N*M), N = elements, M = average size of an element',
    arguments: [key()],
  },
  restore,
  'restore-asking': { ...restore, summary: 'Variant of RESTORE that MIGRATE uses in a cluster' },
};
