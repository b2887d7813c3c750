/**
 * The gate (a check that runs before a command) that enforces the ACL rules of restricted users.
 */
import { parseSafeInteger } from '../../../common/base/number.ts';
import { denialText } from '../acl/acl.ts';
import type { Session } from '../session.ts';
import type { Gate } from './gate.ts';

export const aclGate: Gate = {
  concerns: () => true,
  stop(engine, session, command) {
    const { acl, context } = engine;
    const { user } = session;
    if (user === undefined) return undefined;
    const { args } = context;
    const denied = acl.denied(user, command, args, databaseOf(session));
    if (denied === undefined) return undefined;
    acl.note(engine, session, denied);
    return denialText(user, denied);
  },
};

/** Returns the database in which the command will run, taking a queued SELECT into account. */
function databaseOf({ database, transaction }: Session): number {
  const index = transaction?.lastSelect ?? -1;
  if (transaction === undefined || index < 0) return database;
  const { bounds, bytes } = transaction.queue.at(index);
  const number = parseSafeInteger(bytes, bounds[2], bounds[3]);
  return number >= 0 ? number : database;
}
