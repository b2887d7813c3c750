/** COMMAND DOCS entries for RAFT. */
import type { DocsOf } from '../../../database/engine/command-doc.ts';
import { flag, optional, string } from '../../../database/engine/registry/argument-docs.ts';
import type { raftRows } from './rows.ts';

const perMember = 'O(N), N = members';

export const raftDocs: DocsOf<typeof raftRows> = {
  raft: {
    summary: 'Inspect and manage a Raft group',
    complexity: 'Depends on the subcommand',
    subcommands: {
      add: {
        summary: 'Add the server at host:port as a learner, which votes once it has caught up',
        complexity: 'O(1)',
        arguments: [string('address')],
      },
      canstop: {
        summary: 'Check that the group keeps its majority without a member, by default this one',
        complexity: perMember,
        arguments: [optional(string('member'))],
      },
      compare: {
        summary: 'Compare the data and settings of all members, and return the number of keys',
        complexity: 'O(N), N = size of the data set',
      },
      elections: {
        summary: 'List the recent changes of leader, with their reasons',
        complexity: 'O(1)',
      },
      help: { summary: 'List the subcommands', complexity: 'O(1)' },
      members: { summary: 'List the members with their roles and lag', complexity: perMember },
      recover: {
        summary: 'Say what is lost if this member becomes a new group; with FORCE, make it one',
        complexity: 'O(1)',
        arguments: [flag('FORCE')],
      },
      rekey: {
        summary: 'Replace the keys with which members and shards authenticate to each other',
        complexity: perMember,
      },
      remove: {
        summary: 'Remove a member, given by its ID or address',
        complexity: 'O(1)',
        arguments: [string('member')],
      },
      stalereads: {
        summary: "Run this connection's reads on this member, even if its data is stale",
        complexity: 'O(1)',
      },
      status: {
        summary: 'Describe the state of the group, and which members are safe to stop',
        complexity: perMember,
      },
      transfer: {
        summary: 'Make another member the leader',
        complexity: 'O(1)',
        arguments: [optional(string('member'))],
      },
    },
  },
};
