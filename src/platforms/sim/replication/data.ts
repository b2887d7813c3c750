/**
 * Computes a fingerprint of a server's data set, so that equal data sets give equal strings. The
 * fingerprint consists of the DEBUG DIGEST, the expiry time of each key and the earliest field
 * expiry of each hash. `dataOf` also checks that every key can be looked up.
 */
import { latin1 } from '../../../common/base/bytes.ts';
import { Digester } from '../../../database/engine/digest.ts';
import type { Keyspace } from '../../../storage/keyspace/keyspace.ts';
import { keyAt, keyLength } from '../../../storage/structures/record.ts';
import { nextTime } from '../../../storage/values/timed-fields.ts';
import { hasTimes } from '../../../storage/values/timed-root.ts';
import { expiryOf } from '../../../storage/values/value.ts';

export interface Data {
  readonly word: string;
  /** A key that a scan of its database returns but a lookup does not find, if there is one. */
  readonly lost: string | undefined;
}

export function dataOf(keyspace: Keyspace): Data {
  const { arena, databases } = keyspace;
  const expiries: string[] = [];
  let lost: string | undefined;
  for (const db of databases) {
    if (db.size === 0) continue;
    for (let cursor = 0; cursor >= 0;) {
      const found: number[] = [];
      cursor = db.traversal.collect(cursor, found);
      for (const ref of found) {
        const bytes = arena.bytes(ref);
        const start = arena.base(ref) + keyAt(arena, ref);
        const end = start + keyLength(arena, ref);
        const expiry = expiryOf(arena, ref);
        const name = `${db.index}/${latin1(bytes, start, end)}`;
        if (expiry >= 0) expiries.push(`${name}@${expiry}`);
        if (hasTimes(arena, ref)) expiries.push(`${name}->@${nextTime(arena, ref)}`);
        if (db.find(bytes, start, end) !== ref) lost = name;
      }
    }
  }
  const digest = new Digester(keyspace).dataSet();
  return { word: [digest, ...expiries.sort()].join(' '), lost };
}
