/**
 * Protected mode for a Sentinel whose configuration does not state `protected-mode`. Clients and
 * other Sentinels must be able to connect, so only the commands that change the Sentinel are
 * refused, and only to a remote client that needed no password.
 */

import { asciiLower } from '../../common/base/ascii.ts';
import type { CommandDefinition } from '../../database/engine/command.ts';
import type { Context } from '../../database/engine/context.ts';
import { fail } from '../../database/engine/reply-error.ts';

const always = (): boolean => true;

/** By full name. The function is false for the forms of a command that only read. */
const changing: ReadonlyMap<string, (ctx: Context) => boolean> = new Map([
  ...[
    'acl|delrole',
    'acl|deluser',
    'acl|load',
    'acl|save',
    'acl|setrole',
    'acl|setuser',
    'client|kill',
    'client|pause',
    'client|unblock',
    'client|unpause',
    'sentinel|failover',
    'sentinel|flushconfig',
    'sentinel|monitor',
    'sentinel|remove',
    'sentinel|reset',
    'sentinel|set',
    'sentinel|simulate-failure',
    'shutdown',
  ].map((name): [string, (ctx: Context) => boolean] => [name, always]),
  ['acl|log', ({ args }) => args.count > 2 && asciiLower(args.text(2)) === 'reset'],
  ['sentinel|config', ({ args }) => asciiLower(args.text(2)) !== 'get'],
  ['sentinel|debug', ({ args }) => args.count > 2],
]);

const refusal =
  'DENIED This Sentinel has no password, so only local clients can change it. Set requirepass ' +
  "in its configuration file, or begin that file with 'protected-mode no' if every host that can " +
  'reach it is trusted.';

export function withProtection(command: CommandDefinition, prefix = ''): CommandDefinition {
  const { name, run } = command;
  const subcommands = command.subcommands.map((one) => withProtection(one, `${name}|`));
  const isChange = changing.get(prefix + name);
  if (isChange === undefined || run === undefined) return { ...command, subcommands };
  return {
    ...command,
    run(ctx) {
      if (isStranger(ctx) && isChange(ctx)) fail(refusal);
      run(ctx);
    },
  };
}

function isStranger({ engine, session }: Context): boolean {
  const { acl, config } = engine;
  if (session.carrier.isLocal || config.isConfigured('protected-mode')) return false;
  return session.user === acl.users.default && acl.allowsUnauthenticated;
}
