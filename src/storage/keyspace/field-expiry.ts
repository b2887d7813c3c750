/**
 * Deletes expired hash fields, publishes the event, and propagates the deletion to replicas and the
 * AOF. The members of a set expire in the same way, so "hash" and "field" here include them.
 *
 *   lazy expiry       deletes the expired fields that a command names, before the command runs
 *   active expiry     deletes the rest, earliest first
 *
 * (1) A hash that loses its last field is deleted too.
 */

import type { Arena } from '../memory/arena.ts';
import { ByteList } from '../structures/byte-list.ts';
import { keyAt, keyLength } from '../structures/record.ts';
import type { ElementTimes } from '../values/member-times.ts';
import { hasTimes, indexedAt } from '../values/timed-root.ts';
import { typeOf, types } from '../values/value.ts';
import type { Values } from '../values/values.ts';
import type { Database } from './database.ts';
import { eventClasses, type KeyspaceListener } from './events.ts';
import type { KeyspaceReaders } from './readers.ts';
import type { ExpiryMode } from './settings.ts';

interface FieldExpiryHost {
  readonly arena: Arena;
  readonly values: Values;
  readonly listener: KeyspaceListener | undefined;
  readonly readers: KeyspaceReaders | undefined;
  readonly nowMs: number;
  readonly expiryLeadMs: number;
  readonly expiryMode: ExpiryMode;
  mayExpire(ref: number): boolean;
}

/** The fields that a request names: its arguments `first`, `first + step`, ... before `end`. */
export interface NamedFields {
  readonly bytes: Uint8Array;
  readonly bounds: Int32Array;
  readonly first: number;
  readonly end: number;
  readonly step: number;
}

export class FieldExpiry {
  /** The number of fields deleted by expiry. */
  expired = 0;
  readonly #host: FieldExpiryHost;

  constructor(host: FieldExpiryHost) {
    this.#host = host;
  }

  /**
   * Returns true if the hash has expired fields and this server is responsible for deleting them.
   */
  isDue(ref: number): boolean {
    const { arena, expiryLeadMs, expiryMode, nowMs } = this.#host;
    if (!hasTimes(arena, ref) || expiryMode !== 'delete') return false;
    return indexedAt(arena, ref) < nowMs + expiryLeadMs && this.#host.mayExpire(ref);
  }

  /** Deletes the named fields that have expired. Returns false if the hash was deleted too. */
  deleteNamed(db: Database, ref: number, named: NamedFields): boolean {
    const times = this.#timesOf(ref);
    const { bounds, bytes, end, first, step } = named;
    const names = new ByteList();
    times.beginBatch(ref, (end - first) / step);
    for (let i = first; i < end; i += step) {
      const start = bounds[2 * i];
      const to = bounds[2 * i + 1];
      // An expired field is hidden from `has`, but `delete` still finds it.
      if (times.has(ref, bytes, start, to)) continue;
      this.#host.readers?.changing(ref);
      if (times.delete(ref, bytes, start, to)) names.push(bytes, start, to);
    }
    times.endBatch(ref);
    return this.#deleted(db, ref, names);
  }

  /** Deletes up to `most` expired fields. Returns false if the hash was deleted too. */
  deleteOldest(db: Database, ref: number, most: number): boolean {
    const names = new ByteList();
    const { expiryLeadMs, nowMs } = this.#host;
    this.#host.readers?.changing(ref);
    this.#timesOf(ref).deleteOldest(ref, nowMs + expiryLeadMs, most, names);
    return this.#deleted(db, ref, names);
  }

  #timesOf(ref: number): ElementTimes {
    return this.#host.values.timesOf(typeOf(this.#host.arena, ref));
  }

  #deleted(db: Database, ref: number, names: ByteList): boolean {
    const { arena, listener } = this.#host;
    db.fieldsChanged(ref);
    if (names.length === 0) return true;
    this.expired += names.length;
    const isEmpty = this.#timesOf(ref).count(ref) === 0;
    const isSet = typeOf(arena, ref) === types.set;
    const start = arena.base(ref) + keyAt(arena, ref);
    const key = arena.bytes(ref).slice(start, start + keyLength(arena, ref));
    if (isEmpty) db.delete(ref);
    if (listener === undefined) return !isEmpty;
    listener.fieldsDeleted(db.index, isSet ? 'SREM' : 'HDEL', key, names);
    listener.changed(db.index, key, 0, key.length);
    const eventClass = isSet ? eventClasses.set : eventClasses.hash;
    const event = isSet ? 'sexpired' : 'hexpired';
    listener.notify(eventClass, event, db.index, key, 0, key.length);
    listener.fieldsNotified(eventClass, event, db.index, key, names);
    if (isEmpty) listener.notify(eventClasses.generic, 'del', db.index, key, 0, key.length);
    return !isEmpty;
  }
}
