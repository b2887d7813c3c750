/** COMMAND DOCS entries for the HyperLogLog commands. */
import type { DocsOf } from '../../engine/command-doc.ts';
import type { hyperloglogRows } from './rows.ts';

export const hyperloglogDocs: DocsOf<typeof hyperloglogRows> = {
  pfadd: {
    summary: 'Add elements to a HyperLogLog, creating the key if it does not exist',
    complexity: 'O(1) per element',
    arguments: [
      { name: 'key', type: 'key', keySpec: 0 },
      { name: 'element', type: 'string', optional: true, multiple: true },
    ],
  },
  pfcount: {
    summary: 'Estimate the number of distinct elements in one or more HyperLogLogs',
    complexity:
      'O(1) for a single key that has not changed since it was last counted; otherwise O(N) with a large constant, N = keys',
    arguments: [{ name: 'key', type: 'key', keySpec: 0, multiple: true }],
  },
  pfdebug: {
    summary: 'Inspect the internals of a HyperLogLog, for testing',
    complexity: 'O(1)',
    arguments: [
      { name: 'subcommand', type: 'string' },
      { name: 'key', type: 'key', keySpec: 0 },
    ],
  },
  pfmerge: {
    summary: 'Merge HyperLogLogs into one',
    complexity: 'O(N) with a large constant, N = keys',
    arguments: [
      { name: 'destkey', type: 'key', keySpec: 0 },
      { name: 'sourcekey', type: 'key', keySpec: 1, optional: true, multiple: true },
    ],
  },
  pfselftest: {
    summary: 'Run the HyperLogLog self-test, which takes about a second',
    complexity: 'O(1)',
  },
};
