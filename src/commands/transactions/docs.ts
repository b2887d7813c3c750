/** COMMAND DOCS entries for the transaction commands. */
import type { DocsOf } from '../../engine/command-doc.ts';
import type { transactionRows } from './rows.ts';

const key = { name: 'key', type: 'string' } as const;
const value = { name: 'value', type: 'string' } as const;

export const transactionDocs: DocsOf<typeof transactionRows> = {
  discard: {
    summary: 'Discard the current transaction',
    complexity: 'O(N), N = queued commands',
  },
  exec: {
    summary: 'Atomically execute the queued commands',
    complexity: 'Depends on the queued commands',
    arguments: [
      {
        name: 'condition',
        type: 'oneof',
        since: '9.2.0',
        optional: true,
        multiple: true,
        arguments: [
          { name: 'ifeq', type: 'block', token: 'IFEQ', arguments: [key, value] },
          { name: 'ifne', type: 'block', token: 'IFNE', arguments: [key, value] },
          { ...key, token: 'NX' },
          { ...key, token: 'XX' },
        ],
      },
    ],
  },
  multi: {
    summary: 'Start a transaction; commands are queued until EXEC',
    complexity: 'O(1)',
  },
  unwatch: {
    summary: 'Stop watching all keys',
    complexity: 'O(N), N = watched keys',
  },
  watch: {
    summary: 'Watch keys, so that the next transaction aborts if any of the keys changes',
    complexity: 'O(1) per key',
    arguments: [{ name: 'key', type: 'key', keySpec: 0, multiple: true }],
  },
};
