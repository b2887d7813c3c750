/** A set outside any database, in which a command builds its result. The caller must free it. */
import type { Keyspace } from '../../keyspace/keyspace.ts';
import { type Encoding, types } from '../../values/value.ts';

const noBytes = new Uint8Array(0);

/** Creates an empty set and returns its record, a keyspace entry that has no key name. */
export function temporarySet({ records, values }: Keyspace, encoding: Encoding): number {
  const root = values.sets.create(encoding);
  return records.createCollection(noBytes, 0, 0, types.set, encoding, root);
}
