/** COMMAND DOCS entries for REPLICATION and its subcommands. */
import type { DocsOf } from '../../../database/engine/command-doc.ts';
import {
  flag,
  integer,
  optional,
  string,
} from '../../../database/engine/registry/argument-docs.ts';
import type { replicationCommandRows } from './replication-command-rows.ts';

export const replicationCommandDocs: DocsOf<typeof replicationCommandRows> = {
  replication: {
    summary: 'Inspect resynchronizations and recover lost writes',
    complexity: 'Depends on the subcommand',
    subcommands: {
      fence: {
        summary: "Make this replica stop acknowledging its primary's writes for the given time",
        complexity: 'O(1)',
        arguments: [integer('milliseconds')],
      },
      help: { summary: 'List the subcommands', complexity: 'O(1)' },
      journal: {
        summary: 'List recent resynchronizations, with the reason why each was partial or full',
        complexity: 'O(N), N = entries returned',
        arguments: [optional(integer('count'))],
      },
      ledger: {
        summary:
          'List the files in which this server saved writes that were lost in failovers, or list the commands in the given file',
        complexity: 'O(N), N = files, or commands in the file',
        arguments: [optional(string('file'))],
      },
      preview: {
        summary:
          'Show what REPLICATION REPLAY would do with a file of lost writes, including conflicts with newer data',
        complexity: 'O(N), N = commands in the file',
        arguments: [string('file')],
      },
      replay: {
        summary:
          'Replay a file of writes that were lost in a failover. Keys that have changed since the failover are skipped unless ALL is given',
        complexity: 'O(N), N = commands in the file',
        arguments: [flag('ALL'), string('file')],
      },
    },
  },
};
