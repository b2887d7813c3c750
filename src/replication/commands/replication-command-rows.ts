/**
 * Command table metadata (such as arity, flags and ACL categories) and COMMAND DOCS text for
 * REPLICATION and its subcommands. Redis does not have this command.
 */
import type { CommandRows } from '../../engine/command.ts';
import type { DocsOf } from '../../engine/command-doc.ts';

const since = '0.1.0';

export const replicationCommandRows = {
  replication: {
    arity: -2,
    flags: '',
    traits: 'on_member',
    group: 'server',
    categories: '',
    since,
    subcommands: {
      fence: { arity: 3, flags: 'admin noscript loading stale', categories: '', since },
      help: { arity: 2, flags: 'loading stale', categories: '', since },
      journal: {
        arity: -2,
        flags: 'admin noscript loading stale',
        categories: '',
        since,
        tips: ['request_policy:all_nodes', 'nondeterministic_output'],
      },
      ledger: {
        arity: -2,
        flags: 'admin noscript loading stale',
        categories: '',
        since,
        tips: ['request_policy:all_nodes', 'nondeterministic_output'],
      },
      preview: { arity: 3, flags: 'admin noscript no_multi', categories: '', since },
      replay: { arity: -3, flags: 'admin noscript write no_multi', categories: '', since },
    },
  },
} as const satisfies CommandRows;

export const replicationCommandDocs: DocsOf<typeof replicationCommandRows> = {
  replication: {
    summary: 'Inspect resynchronizations and recover lost writes',
    complexity: 'Depends on the subcommand',
    subcommands: {
      fence: {
        summary: "Make this replica stop acknowledging its primary's writes for the given time",
        complexity: 'O(1)',
        arguments: [{ name: 'milliseconds', type: 'integer' }],
      },
      help: { summary: 'List the subcommands', complexity: 'O(1)' },
      journal: {
        summary: 'List recent resynchronizations, with the reason why each was partial or full',
        complexity: 'O(N), N = entries returned',
        arguments: [{ name: 'count', type: 'integer', optional: true }],
      },
      ledger: {
        summary:
          'List the files in which this server saved writes that were lost in failovers, or list the commands in the given file',
        complexity: 'O(N), N = files, or commands in the file',
        arguments: [{ name: 'file', type: 'string', optional: true }],
      },
      preview: {
        summary:
          'Show what REPLICATION REPLAY would do with a file of lost writes, including conflicts with newer data',
        complexity: 'O(N), N = commands in the file',
        arguments: [{ name: 'file', type: 'string' }],
      },
      replay: {
        summary:
          'Replay a file of writes that were lost in a failover. Keys that have changed since the failover are skipped unless ALL is given',
        complexity: 'O(N), N = commands in the file',
        arguments: [
          { name: 'all', type: 'pure-token', token: 'ALL', optional: true },
          { name: 'file', type: 'string' },
        ],
      },
    },
  },
};
