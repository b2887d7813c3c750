/** COMMAND DOCS entries for the EVAL commands and SCRIPT. */
import type { DocsOf } from '../engine/command-doc.ts';
import {
  integer,
  key,
  multiple,
  oneOf,
  optional,
  since,
  string,
} from '../engine/registry/argument-docs.ts';
import type { scriptRows } from './script-rows.ts';

const evalArguments = [
  string('script'),
  integer('numkeys'),
  optional(multiple(key())),
  optional(multiple(string('arg'))),
];
const evalshaArguments = [
  string('sha1'),
  integer('numkeys'),
  optional(multiple(key())),
  optional(multiple(string('arg'))),
];

export const scriptDocs: DocsOf<typeof scriptRows> = {
  eval: {
    summary: 'Run a Lua script',
    complexity: 'Depends on the script',
    arguments: evalArguments,
  },
  evalsha: {
    summary: 'Run a cached script by its SHA-1 digest',
    complexity: 'Depends on the script',
    arguments: evalshaArguments,
  },
  eval_ro: {
    summary: 'Run a read-only Lua script',
    complexity: 'Depends on the script',
    arguments: evalArguments,
  },
  evalsha_ro: {
    summary: 'Run a cached read-only script by its SHA-1 digest',
    complexity: 'Depends on the script',
    arguments: evalshaArguments,
  },
  script: {
    summary: 'Manage the script cache',
    complexity: 'Depends on the subcommand',
    subcommands: {
      debug: {
        summary: 'Set the script debugging mode of this connection',
        complexity: 'O(1)',
        arguments: [oneOf('mode', 'YES', 'SYNC', 'NO')],
      },
      exists: {
        summary: 'Check whether scripts are in the script cache',
        complexity: 'O(N), N = scripts requested',
        arguments: [multiple(string('sha1'))],
      },
      flush: {
        summary: 'Flush the script cache',
        complexity: 'O(N), N = scripts in the cache',
        history: [['6.2.0', 'modes ASYNC and SYNC']],
        arguments: [since('6.2.0', optional(oneOf('flush-type', 'ASYNC', 'SYNC')))],
      },
      help: { summary: 'List the subcommands', complexity: 'O(1)' },
      kill: {
        summary: 'Terminate the running script if it has not written any data',
        complexity: 'O(1)',
      },
      show: {
        summary: 'Return the source code of a cached script',
        complexity: 'O(1)',
        arguments: [string('sha1')],
      },
      load: {
        summary: 'Load a script into the script cache',
        complexity: 'O(N), N = bytes of the script',
        arguments: [string('script')],
      },
    },
  },
};
