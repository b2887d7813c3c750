/**
 * Recognizes the commands by which a primary replicates the expiry of keys, hash fields and set
 * members. A primary that loses them in a restart repeats them, so they are not lost writes.
 */
import { latin1 } from '../../../common/base/bytes.ts';
import { integerBytesMax } from '../../../common/base/number.ts';
import type { KeptRequest } from '../../../database/engine/args.ts';
import type { Command } from '../../../database/engine/command.ts';
import type { Engine } from '../../../database/engine/engine.ts';
import type { Session } from '../../../database/engine/session.ts';
import type { Database } from '../../../storage/keyspace/database.ts';
import type { Keyspace } from '../../../storage/keyspace/keyspace.ts';
import { expiryOf, typeOf, types } from '../../../storage/values/value.ts';

/** Returns true if the command or transaction that is about to run deletes only expired data. */
export function isExpiry(
  { context, keyspace }: Pick<Engine, 'context' | 'keyspace'>,
  session: Session,
  { name }: Command,
): boolean {
  let db: Database | undefined = keyspace.databases[session.database];
  if (session.transaction === undefined) return deletesExpired(keyspace, db, name, context.args);
  const { queue } = session.transaction;
  for (let i = 0; i < queue.length && db !== undefined; i++) {
    const queued = queue.at(i);
    const { bounds, bytes, command } = queued;
    if (command.name === 'select')
      db =
        keyspace.databases[
          Number(latin1(bytes, bounds[2], Math.min(bounds[3], bounds[2] + integerBytesMax)))
        ];
    else if (!deletesExpired(keyspace, db, command.name, queued)) return false;
  }
  return db !== undefined;
}

function deletesExpired(
  { arena, nowMs, values }: Keyspace,
  db: Database,
  name: string,
  { bounds, bytes, count }: KeptRequest,
): boolean {
  const isKey = count === 2 && (name === 'del' || name === 'unlink');
  if (!isKey && name !== 'hdel' && name !== 'srem') return false;
  const ref = db.find(bytes, bounds[2], bounds[3]);
  if (ref === 0) return false;
  if (isKey) return hasPassed(expiryOf(arena, ref), nowMs);
  const type = name === 'hdel' ? types.hash : types.set;
  if (typeOf(arena, ref) !== type) return false;
  const times = values.timesOf(type);
  for (let i = 2; i < count; i++) {
    if (!hasPassed(times.timeOf(ref, bytes, bounds[2 * i], bounds[2 * i + 1]), nowMs)) return false;
  }
  return true;
}

/** A negative time means that there is no TTL, or no such element. */
function hasPassed(atMs: number, nowMs: number): boolean {
  return atMs >= 0 && atMs <= nowMs;
}
