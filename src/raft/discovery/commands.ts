/** The subcommands of SENTINEL that clients use for discovery. Only Raft mode registers them. */
import { replyHelp } from '../../commands/help.ts';
import { type CommandDefinition, type CommandRows, family } from '../../engine/command.ts';
import type { Discovery } from './discovery.ts';

const row = {
  flags: 'admin noscript loading stale no_multi',
  categories: '',
  since: '0.2.0',
} as const;
const named = { ...row, arity: 3 } as const;
const plain = { ...row, arity: 2 } as const;

const rows = {
  sentinel: {
    arity: -2,
    flags: '',
    traits: 'on_member discovery',
    group: 'sentinel',
    categories: '',
    since: row.since,
    subcommands: {
      ckquorum: named,
      'get-master-addr-by-name': named,
      'get-primary-addr-by-name': named,
      help: { ...plain, flags: 'loading stale' },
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
} as const satisfies CommandRows;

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
