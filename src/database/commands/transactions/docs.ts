/** COMMAND DOCS entries for the transaction commands. */
import type { DocsOf } from '../../engine/command-doc.ts';
import {
  after,
  block,
  key,
  multiple,
  oneOf,
  optional,
  since,
  string,
} from '../../engine/registry/argument-docs.ts';
import type { transactionRows } from './rows.ts';

export const transactionDocs: DocsOf<typeof transactionRows> = {
  discard: { summary: 'Discard the current transaction', complexity: 'O(N), N = queued commands' },
  exec: {
    summary: 'Atomically execute the queued commands',
    complexity: 'Depends on the queued commands',
    arguments: [
      since(
        '9.2.0',
        optional(
          multiple(
            oneOf(
              'condition',
              after('IFEQ', block('ifeq', string('key'), string('value'))),
              after('IFNE', block('ifne', string('key'), string('value'))),
              after('NX', string('key')),
              after('XX', string('key')),
            ),
          ),
        ),
      ),
    ],
  },
  multi: { summary: 'Start a transaction; commands are queued until EXEC', complexity: 'O(1)' },
  unwatch: { summary: 'Stop watching all keys', complexity: 'O(N), N = watched keys' },
  watch: {
    summary: 'Watch keys, so that the next transaction aborts if any of the keys changes',
    complexity: 'O(1) per key',
    arguments: [multiple(key())],
  },
};
