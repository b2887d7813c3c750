/** COMMAND DOCS entries for SHARD. */
import type { DocsOf } from '../../../database/engine/command-doc.ts';
import {
  flag,
  keyword,
  multiple,
  string,
} from '../../../database/engine/registry/argument-docs.ts';
import type { shardRows } from './rows.ts';

const complexity = 'O(N), N = shards';

export const shardDocs: DocsOf<typeof shardRows> = {
  shard: {
    summary: 'Inspect and manage a cluster of Raft groups',
    complexity: 'Depends on the subcommand',
    subcommands: {
      create: { summary: 'Make this new first shard a cluster', complexity: 'O(1)' },
      help: { summary: 'List the subcommands', complexity: 'O(1)' },
      keep: { summary: 'Cancel the removal of a shard', complexity, arguments: [string('shard')] },
      list: { summary: 'List the shards with their states and slots', complexity },
      pause: { summary: 'Start no more slot moves', complexity },
      recover: {
        summary: 'Confirm that this moved, restarted or recovered group is the shard',
        complexity: 'O(1)',
        arguments: [keyword('FORCE')],
      },
      remove: {
        summary: 'Drain and remove a shard; with FORCE, give up lost shards and their keys',
        complexity,
        arguments: [multiple(string('shard')), flag('FORCE')],
      },
      resume: { summary: 'Continue to move slots', complexity },
      status: { summary: 'Describe the shards and the progress of slot moves', complexity },
    },
  },
};
