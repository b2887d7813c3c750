/** Sizes the hash table of a collection once, for a command that adds many elements to it. */
import type { Keyspace } from '../../storage/keyspace/keyspace.ts';
import { fieldsOf } from '../../storage/values/timed-root.ts';
import { encodingOf, encodings } from '../../storage/values/value.ts';

const elementsMin = 64;

/**
 * Makes room in a large hash or set. Returns its table if that was enlarged, and otherwise 0. The
 * elements may repeat, so the caller must pass the table to `Tables.trim` after adding them.
 */
export function reserveTable(keyspace: Keyspace, ref: number, elements: number): number {
  if (elements < elementsMin) return 0;
  const encoding = encodingOf(keyspace.arena, ref);
  if (encoding !== encodings.table && encoding !== encodings.timedTable) return 0;
  const table = fieldsOf(keyspace.arena, ref);
  return keyspace.tables.reserve(table, elements) ? table : 0;
}
