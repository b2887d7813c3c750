/** The commands SHARD and SHARDLINK. Their handlers are loaded on first use. */

import { type CommandDefinition, family } from '../../../database/engine/command.ts';
import { fail } from '../../../database/engine/reply-error.ts';
import { handlersOf } from '../../raft/admin/subcommands.ts';
import * as deferredRequests from '../links/requests.ts';
import type { Shard } from '../shard.ts';
import * as deferredOrders from './orders.ts';
import { shardLinkRows, shardRows } from './rows.ts';
import * as deferredStatus from './status.ts';

const help = [
  'CREATE',
  '    Make this new first shard a cluster.',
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
  '    Confirm that this moved, restarted or recovered group is the shard.',
];

export function shardCommands(own: () => Shard | undefined): CommandDefinition[] {
  const enabled = (): Shard => own() ?? fail('ERR This instance has cluster support disabled');
  const shard = handlersOf(shardRows.shard, help, (name, ctx) => {
    const handlers = { ...deferredStatus.views, ...deferredOrders.orders };
    handlers[name](ctx, enabled());
  });
  const shardlink = handlersOf(shardLinkRows.shardlink, [], (name, ctx) => {
    deferredRequests.requests[name](ctx, enabled());
  });
  return [...family(shardRows, { shard }), ...family(shardLinkRows, { shardlink })];
}
