/** COMMAND DOCS entries for the HyperLogLog commands. */
import type { DocsOf } from '../../engine/command-doc.ts';
import { key, multiple, optional, string } from '../../engine/registry/argument-docs.ts';
import type { hyperloglogRows } from './rows.ts';

export const hyperloglogDocs: DocsOf<typeof hyperloglogRows> = {
  pfadd: {
    summary: 'Add elements to a HyperLogLog, creating the key if it does not exist',
    complexity: 'O(1) per element',
    arguments: [key(), optional(multiple(string('element')))],
  },
  pfcount: {
    summary: 'Estimate the number of distinct elements in one or more HyperLogLogs',
    complexity:
      'O(1) for a single key that has not changed since it was last counted; otherwise O(N) with a large constant, N = keys',
    arguments: [multiple(key())],
  },
  pfdebug: {
    summary: 'Inspect the internals of a HyperLogLog, for testing',
    complexity: 'O(1)',
    arguments: [string('subcommand'), key()],
  },
  pfmerge: {
    summary: 'Merge HyperLogLogs into one',
    complexity: 'O(N) with a large constant, N = keys',
    arguments: [key('destkey'), optional(multiple(key('sourcekey', 1)))],
  },
  pfselftest: {
    summary: 'Run the HyperLogLog self-test, which takes about a second',
    complexity: 'O(1)',
  },
};
