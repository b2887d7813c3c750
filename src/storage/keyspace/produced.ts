/**
 * Applies the state of a stream's idempotent producers (IDMP), as read from a file or received from
 * a primary. values/stream/produced-text.ts defines the format.
 */
import { readProduced } from '../values/stream/produced-text.ts';
import { rootOf, typeOf, types } from '../values/value.ts';
import type { Database } from './database.ts';
import type { Keyspace } from './keyspace.ts';

/**
 * Applies the state to the stream that it names. Does nothing if that stream does not exist. With
 * `nowMs`, a new message makes the stream forget expired ones, as it did on the primary.
 */
export function takeProduced(
  { arena, values }: Pick<Keyspace, 'arena' | 'values'>,
  db: Database,
  text: string,
  nowMs?: number,
): void {
  const produced = readProduced(text);
  if (produced === undefined) return;
  const { apply, entry, key } = produced;
  const ref = db.find(key, 0, key.length);
  if (ref === 0 || typeOf(arena, ref) !== types.stream) return;
  const root = rootOf(arena, ref);
  if (entry !== undefined && nowMs !== undefined) {
    const { producers } = values.streams;
    // The entry's time is the primary's clock, unless the stream's IDs are in the future.
    producers.expire(producers.memoryOf(root), Math.min(entry.first, nowMs));
  }
  apply(values.streams, root, arena);
}
