/** Command table rows and COMMAND DOCS text for RAFT. Redis does not have this command. */
import type { CommandRows } from '../../engine/command.ts';
import type { DocsOf } from '../../engine/command-doc.ts';

const since = '0.2.0';
const view = { flags: 'admin noscript loading stale', categories: '', since } as const;
const order = { ...view, flags: 'admin noscript loading stale no_multi' } as const;
const varying = { ...view, tips: ['nondeterministic_output'] } as const;

export const raftRows = {
  raft: {
    arity: -2,
    flags: '',
    traits: 'on_member',
    group: 'server',
    categories: '',
    since,
    subcommands: {
      add: { arity: 3, ...order },
      canstop: { arity: -2, ...view },
      compare: { arity: 2, ...order },
      elections: { arity: 2, ...varying },
      help: { arity: 2, flags: 'loading stale', categories: '', since },
      members: { arity: 2, ...varying },
      recover: { arity: -2, ...order },
      rekey: { arity: 2, ...order, since: '0.3.0' },
      remove: { arity: 3, ...order },
      status: { arity: 2, ...varying },
      transfer: { arity: -2, ...order },
      upgrade: { arity: 2, ...order },
    },
  },
} as const satisfies CommandRows;

const member = { name: 'member', type: 'string' } as const;
const perMember = 'O(N), N = members';

export const raftDocs: DocsOf<typeof raftRows> = {
  raft: {
    summary: 'Inspect and manage a Raft group',
    complexity: 'Depends on the subcommand',
    subcommands: {
      add: {
        summary: 'Add the server at host:port as a learner, which votes once it has caught up',
        complexity: 'O(1)',
        arguments: [{ name: 'address', type: 'string' }],
      },
      canstop: {
        summary: 'Check that the group keeps its majority without a member, by default this one',
        complexity: perMember,
        arguments: [{ ...member, optional: true }],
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
        arguments: [{ name: 'force', type: 'pure-token', token: 'FORCE', optional: true }],
      },
      rekey: {
        summary: 'Replace the keys with which members and shards authenticate to each other',
        complexity: perMember,
      },
      remove: {
        summary: 'Remove a member, given by its ID or address',
        complexity: 'O(1)',
        arguments: [member],
      },
      status: {
        summary: 'Describe the state of the group, and which members are safe to stop',
        complexity: perMember,
      },
      transfer: {
        summary: 'Make another member the leader',
        complexity: 'O(1)',
        arguments: [{ ...member, optional: true }],
      },
      upgrade: {
        summary: 'Move the group to the newest version, after which no member can be downgraded',
        complexity: perMember,
      },
    },
  },
};
