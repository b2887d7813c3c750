/** The commands SHARD and SHARDLINK. Their handlers are loaded on first use. */

import { replyHelp } from '../../commands/help.ts';
import { type CommandDefinition, family, type Handler } from '../../engine/command.ts';
import type { Context } from '../../engine/context.ts';
import { fail } from '../../engine/reply-error.ts';
import * as deferredRequests from '../links/requests.ts';
import type { Shard } from '../shard.ts';
import * as deferredOrders from './orders.ts';
import { shardLinkRows, shardRows } from './rows.ts';
import * as deferredStatus from './status.ts';

const help = [
  'STATUS',
  '    Describe the shards and the progress of slot moves.',
  'LIST',
  '    List the shards with their states and slots.',
  'PAUSE',
  '    Start no more slot moves.',
  'RESUME',
  '    Continue to move slots.',
  'REMOVE <shard> [FORCE]',
  "    Drain and remove a shard, given by its ID or a member's address. With FORCE, give up",
  '    a lost shard and its keys.',
  'REMOVE <shard> <shard> ... FORCE',
  '    Give up several lost shards.',
  'KEEP <shard>',
  '    Cancel the removal of a shard.',
  'RECOVER FORCE',
  '    After RAFT RECOVER, serve without having heard from all other shards.',
];

export function shardCommands(own: () => Shard | undefined): CommandDefinition[] {
  const handlers = <Name extends string>(
    names: readonly Name[],
    table: () => Readonly<Record<Name, (ctx: Context, shard: Shard) => void>>,
  ): Record<Name, Handler> => {
    const handlerOf = (name: Name): Handler => {
      return (ctx) => {
        const shard = own() ?? fail('ERR This instance has cluster support disabled');
        table()[name](ctx, shard);
      };
    };
    return Object.fromEntries(names.map((name) => [name, handlerOf(name)])) as never;
  };
  const { subcommands } = shardLinkRows.shardlink;
  const requestNames = Object.keys(subcommands) as (keyof typeof subcommands)[];
  return [
    ...family(shardRows, {
      shard: {
        help: (ctx) => replyHelp(ctx, help),
        ...handlers(['list', 'status'], () => deferredStatus.views),
        ...handlers(['keep', 'pause', 'recover', 'remove', 'resume'], () => deferredOrders.orders),
      },
    }),
    ...family(shardLinkRows, {
      shardlink: handlers(requestNames, () => deferredRequests.requests),
    }),
  ];
}
