/** COMMAND DOCS entries for FCALL and FUNCTION. */
import type { DocsOf } from '../engine/command-doc.ts';
import {
  flag,
  integer,
  key,
  multiple,
  oneOf,
  option,
  optional,
  string,
} from '../engine/registry/argument-docs.ts';
import type { functionRows } from './function-rows.ts';

const fcallArguments = [
  string('function'),
  integer('numkeys'),
  optional(multiple(key())),
  optional(multiple(string('arg'))),
];

export const functionDocs: DocsOf<typeof functionRows> = {
  fcall: {
    summary: 'Call a function',
    complexity: 'Depends on the function',
    arguments: fcallArguments,
  },
  fcall_ro: {
    summary: 'Call a read-only function',
    complexity: 'Depends on the function',
    arguments: fcallArguments,
  },
  function: {
    summary: 'Manage function libraries',
    complexity: 'Depends on the subcommand',
    subcommands: {
      delete: {
        summary: 'Delete a library and its functions',
        complexity: 'O(1)',
        arguments: [string('library-name')],
      },
      dump: { summary: 'Serialize all libraries', complexity: 'O(N), N = functions' },
      flush: {
        summary: 'Delete all libraries',
        complexity: 'O(N), N = functions deleted',
        arguments: [optional(oneOf('flush-type', 'ASYNC', 'SYNC'))],
      },
      help: { summary: 'List the subcommands', complexity: 'O(1)' },
      kill: {
        summary: 'Terminate the running function if it has not written any data',
        complexity: 'O(1)',
      },
      list: {
        summary: 'List the libraries and their functions',
        complexity: 'O(N), N = functions',
        arguments: [option('LIBRARYNAME', string('library-name-pattern')), flag('WITHCODE')],
      },
      load: {
        summary: 'Load a library from its source code',
        complexity: 'O(1), excluding compilation',
        arguments: [flag('REPLACE'), string('function-code')],
      },
      restore: {
        summary: 'Restore libraries from a FUNCTION DUMP payload',
        complexity: 'O(N), N = functions in the payload',
        arguments: [
          string('serialized-value'),
          optional(oneOf('policy', 'FLUSH', 'APPEND', 'REPLACE')),
        ],
      },
      stats: {
        summary: 'Return information about the running function and the loaded libraries',
        complexity: 'O(1)',
      },
    },
  },
};
