/** Creates empty sets, in a database or outside one. */

import type { Keyspace } from '../../../storage/keyspace/keyspace.ts';
import { type Encoding, types } from '../../../storage/values/value.ts';
import type { Context } from '../../engine/context.ts';

const noBytes = new Uint8Array(0);

/**
 * Creates an empty set for the key at argument `index` and returns its record (keyspace entry). The
 * set is sized for the `expected` members that the request lists from argument `first` onward.
 */
export function newSet(ctx: Context, index: number, first: number, expected: number): number {
  const { args, db, keyspace } = ctx;
  const { sets } = keyspace.values;
  const { bounds, bytes } = args;
  const encoding = sets.encodingFor(bytes, args.start(first), args.end(first), expected);
  const root = sets.createFor(encoding, bytes, bounds, first, first + expected);
  return db.addCollection(bytes, args.start(index), args.end(index), types.set, encoding, root);
}

/**
 * Creates a set outside any database, in which a command builds its result. Returns its record,
 * which has no key name. The caller must free it.
 */
export function temporarySet({ records, values }: Keyspace, encoding: Encoding): number {
  const root = values.sets.create(encoding);
  return records.createCollection(noBytes, 0, 0, types.set, encoding, root);
}
