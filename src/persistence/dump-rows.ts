/**
 * Command table metadata (such as arity, flags and ACL categories) and COMMAND DOCS text for DUMP
 * and RESTORE.
 */
import type { CommandRow, CommandRows } from '../engine/command.ts';
import type { CommandDoc, DocsOf } from '../engine/command-doc.ts';
import { keyAt } from '../engine/registry/key-specs.ts';

const restoreRow = {
  arity: -4,
  flags: 'write denyoom',
  group: 'generic',
  categories: 'keyspace dangerous',
  keys: [keyAt(1, 'OW update')],
  since: '2.6.0',
} as const satisfies CommandRow;

export const dumpRows = {
  dump: {
    arity: 2,
    flags: 'readonly',
    group: 'generic',
    categories: 'keyspace',
    keys: [keyAt(1, 'RO access')],
    since: '2.6.0',
    tips: ['nondeterministic_output'],
  },
  restore: restoreRow,
  'restore-asking': {
    ...restoreRow,
    flags: 'write denyoom asking',
    group: 'server',
    since: '3.0.0',
    docFlags: 'syscmd',
  },
} as const satisfies CommandRows;

const restoreDoc: CommandDoc = {
  summary: 'Create a key from a value serialized by DUMP',
  complexity: 'O(N*M), N = elements, M = average size of an element; O(N*M*log(N)) for sorted sets',
  history: [
    ['3.0.0', 'option REPLACE'],
    ['5.0.0', 'option ABSTTL'],
    ['5.0.0', 'options IDLETIME and FREQ'],
  ],
  arguments: [
    { name: 'key', type: 'key', keySpec: 0 },
    { name: 'ttl', type: 'integer' },
    { name: 'serialized-value', type: 'string' },
    { name: 'replace', type: 'pure-token', token: 'REPLACE', since: '3.0.0', optional: true },
    { name: 'absttl', type: 'pure-token', token: 'ABSTTL', since: '5.0.0', optional: true },
    { name: 'seconds', type: 'integer', token: 'IDLETIME', since: '5.0.0', optional: true },
    { name: 'frequency', type: 'integer', token: 'FREQ', since: '5.0.0', optional: true },
  ],
};

export const dumpDocs: DocsOf<typeof dumpRows> = {
  dump: {
    summary: 'Serialize the value of a key for RESTORE',
    complexity: 'O(N*M), N = elements, M = average size of an element',
    arguments: [{ name: 'key', type: 'key', keySpec: 0 }],
  },
  restore: restoreDoc,
  'restore-asking': { ...restoreDoc, summary: 'Variant of RESTORE that MIGRATE uses in a cluster' },
};
