/** The subcommands of SENTINEL that clients use for discovery. Only Raft mode registers them. */
import { replyHelp } from '../../../database/commands/help.ts';
import {
  type CommandDefinition,
  type CommandRows,
  family,
} from '../../../database/engine/command.ts';
import { rowBuilder } from '../../../database/engine/registry/row-builder.ts';
import type { Discovery } from './discovery.ts';

const row = rowBuilder({ group: 'sentinel' });
const since = '0.2.0';
const named = row(3, 'admin noscript loading stale no_multi', { since });
const plain = row(2, 'admin noscript loading stale no_multi', { since });

const rows = {
  sentinel: {
    ...row(-2, '', { since, traits: 'on_member discovery' }),
    subcommands: {
      ckquorum: named,
      'get-master-addr-by-name': named,
      'get-primary-addr-by-name': named,
      help: row(2, 'loading stale', { since }),
      master: named,
      masters: plain,
      myid: plain,
      primaries: plain,
      primary: named,
      replicas: named,
      sentinels: named,
      slaves: named,
    },
  },
} satisfies CommandRows;

const help = [
  'CKQUORUM <raft-group-name>',
  '    Check that enough members are up to replace the leader.',
  'GET-MASTER-ADDR-BY-NAME <raft-group-name>',
  '    Return the host and port of the Raft leader.',
  'MASTER <raft-group-name>',
  '    Describe the leader.',
  'MASTERS',
  '    The same, as a list.',
  'MYID',
  '    Return the ID of this member.',
  'REPLICAS <raft-group-name>',
  '    List the members that do not lead.',
  'SENTINELS <raft-group-name>',
  '    List the members other than this one.',
];

export function discoveryFamily(discovery: () => Discovery): CommandDefinition[] {
  return family(rows, {
    sentinel: {
      ckquorum: (ctx) => discovery().checkQuorum(ctx),
      'get-master-addr-by-name': (ctx) => discovery().address(ctx),
      'get-primary-addr-by-name': (ctx) => discovery().address(ctx),
      help: (ctx) => replyHelp(ctx, help),
      master: (ctx) => discovery().primary(ctx),
      masters: (ctx) => discovery().primaries(ctx),
      myid: (ctx) => discovery().ownId(ctx),
      primaries: (ctx) => discovery().primaries(ctx),
      primary: (ctx) => discovery().primary(ctx),
      replicas: (ctx) => discovery().replicas(ctx),
      sentinels: (ctx) => discovery().sentinels(ctx),
      slaves: (ctx) => discovery().replicas(ctx),
    },
  });
}
