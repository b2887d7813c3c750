/** COMMAND DOCS entries for the transaction commands. */
import type { DocsOf } from '../../engine/command-doc.ts';
import type { transactionRows } from './rows.ts';

export const transactionDocs: DocsOf<typeof transactionRows> = {
  discard: {
    summary: 'Discard the current transaction',
    complexity: 'O(N), N = queued commands',
  },
  exec: {
    summary: 'Atomically execute the queued commands',
    complexity: 'Depends on the queued commands',
  },
  multi: {
    summary: 'Start a transaction; commands are queued until EXEC',
    complexity: 'O(1)',
  },
  unwatch: {
    summary: 'Stop watching all keys',
    complexity: 'O(1)',
  },
  watch: {
    summary: 'Watch keys, so that the next transaction aborts if any of the keys changes',
    complexity: 'O(1) per key',
    arguments: [{ name: 'key', type: 'key', keySpec: 0, multiple: true }],
  },
};
