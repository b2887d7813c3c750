/**
 * The events that the keyspace reports to higher layers. The event classes are the flags of
 * `notify-keyspace-events`.
 */

export const eventClasses = {
  keyspace: 1 << 0,
  keyevent: 1 << 1,
  generic: 1 << 2,
  string: 1 << 3,
  list: 1 << 4,
  set: 1 << 5,
  hash: 1 << 6,
  zset: 1 << 7,
  expired: 1 << 8,
  evicted: 1 << 9,
  stream: 1 << 10,
  keyMiss: 1 << 11,
  loaded: 1 << 12,
  module: 1 << 13,
  newKey: 1 << 14,
  overwritten: 1 << 15,
  typeChanged: 1 << 16,
  fieldsOfKey: 1 << 19,
  fieldsOfEvent: 1 << 20,
  eventOfField: 1 << 21,
  fieldsOfBoth: 1 << 22,
  array: 1 << 23,
} as const;

/** Implemented by the engine. The key's bytes are valid only during the call. */
export interface KeyspaceListener {
  /** A key was created, modified or deleted. Used for WATCH and client-side caches. */
  changed(database: number, key: Uint8Array, start: number, end: number): void;
  /** Publishes a keyspace notification. */
  notify(
    eventClass: number,
    event: string,
    database: number,
    key: Uint8Array,
    start: number,
    end: number,
  ): void;
  /**
   * The server itself deleted a key, by expiry, eviction or the loss of its slot. The deletion must
   * be propagated to replicas and the AOF.
   */
  deleted(database: number, key: Uint8Array, start: number, end: number, isLazy: boolean): void;
  /** Publishes a notification about these fields of a hash. */
  fieldsNotified(
    eventClass: number,
    event: string,
    database: number,
    key: Uint8Array,
    fields: Iterable<Uint8Array>,
  ): void;
  /** The server deleted expired fields of a hash. */
  fieldsDeleted(
    database: number,
    command: 'HDEL' | 'SREM',
    key: Uint8Array,
    fields: Iterable<Uint8Array>,
  ): void;
  /** A key was created, or gained elements that a blocked client may be waiting for. */
  ready(database: number, key: Uint8Array, start: number, end: number): void;
  /**
   * A key is being removed or replaced. `ref` is its old record (the block that stores the key),
   * which is still readable.
   */
  gone(database: number, ref: number): void;
  /** A database is about to be flushed. Its keys still exist. */
  emptying(database: number): void;
  /** Two databases are about to be swapped. */
  swapping(database: number, other: number): void;
  /** Two databases were swapped, so keys that blocked clients wait for may now exist. */
  swapped(database: number, other: number): void;
}

/**
 * Publishes the `overwritten` event for a key whose whole value was replaced. Also publishes
 * `type_changed` if the new value has a different type.
 */
export function notifyOverwritten(
  listener: KeyspaceListener | undefined,
  database: number,
  key: Uint8Array,
  start: number,
  end: number,
  isTypeChanged: boolean,
): void {
  listener?.notify(eventClasses.overwritten, 'overwritten', database, key, start, end);
  if (!isTypeChanged) return;
  listener?.notify(eventClasses.typeChanged, 'type_changed', database, key, start, end);
}
