/** The RAFT command. Its handlers are loaded on first use, with the rest of Raft mode. */

import { type CommandDefinition, family } from '../../../database/engine/command.ts';
import { fail } from '../../../database/engine/reply-error.ts';
import * as deferred from './handlers.ts';
import { raftRows } from './rows.ts';
import { handlersOf } from './subcommands.ts';

const help = [
  'STATUS',
  '    Describe the state of the group, and which members are safe to stop.',
  'MEMBERS',
  '    List the members with their roles and lag.',
  'ELECTIONS',
  '    List the recent changes of leader, with their reasons.',
  'CANSTOP [<member>]',
  '    Fail if the group would have no majority without the member, by default this one.',
  'COMPARE',
  '    Compare the data and settings of all members. Fail if they differ.',
  'STALEREADS',
  "    Run this connection's reads on this member, even if its data is stale.",
  'TRANSFER [<member>]',
  '    Make another member the leader. A member is given by its ID or its address.',
  'ADD <host:port>',
  '    Add a running server as a learner. It votes once it has caught up.',
  'REMOVE <member>',
  '    Remove a member.',
  'REKEY',
  '    Replace the keys with which members and shards authenticate to each other.',
  'RECOVER [FORCE]',
  '    Say what is lost if this member becomes a new group. With FORCE, make it one.',
];

export function raftFamily(member: () => deferred.AdminHost | undefined): CommandDefinition[] {
  const raft = handlersOf(raftRows.raft, help, (name, ctx) => {
    const host = member() ?? fail('ERR This instance has Raft mode disabled');
    deferred.handlers[name](ctx, host);
  });
  return family(raftRows, { raft });
}
