/** Checks a user's permissions without running the command, for ACL DRYRUN and for scripts. */
import { Args, type KeptRequest } from '../args.ts';
import type { Command } from '../command.ts';
import type { Engine } from '../engine.ts';
import { takes } from '../registry/arity.ts';
import type { Denied } from './acl.ts';
import { keyRightsOf } from './key-rights.ts';
import type { User } from './user.ts';

/** Includes the checks that the command's handler would make. */
export function deniedInDryRun(
  { acl, keyspace }: Pick<Engine, 'acl' | 'keyspace'>,
  user: User,
  { command, request, database }: { command: Command; request: KeptRequest; database: number },
): Denied | undefined {
  const denied = acl.denied(user, command, request, database);
  if (denied !== undefined || command.deniedKey === undefined || !takes(command, request))
    return denied;
  const args = new Args();
  args.set(request.bytes, request.bounds, request.count);
  const keyRights = keyRightsOf(user, { args, command }, database);
  if (keyRights === undefined) return undefined;
  const db = keyspace.databases[database];
  const object = command.deniedKey({ args, command, db, keyRights, keyspace });
  return object === undefined ? undefined : { reason: 'key', object };
}
