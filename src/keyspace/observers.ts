/**
 * Key observers see every change to the keys, whether a client, the primary, expiry, eviction or a
 * load caused it. While no observer is registered, a change costs only one branch.
 *
 * An observer may read the keyspace but must not change keys. Key bytes are valid only during the
 * call.
 */

export interface KeyObserver {
  /**
   * The key was written, deleted, expired, evicted, migrated or renamed (once for each name), or
   * one of its fields expired. Called after the change: look the key up to see its new value. Its
   * TTL may not have been set yet. A collection that lost its last element may still exist, in
   * which case `removing` is called afterwards.
   */
  changed(database: number, key: Uint8Array, start: number, end: number): void;
  /** A key is being deleted or overwritten. `ref` is its old record, valid during the call. */
  removing?(database: number, ref: number): void;
  /** A database is about to lose all its keys. */
  flushing(database: number): void;
  /** Two databases are about to exchange their keys. */
  swapping(database: number, other: number): void;
  /** Keys were loaded or replaced in bulk, without calls of `changed`: all must be read again. */
  loaded?(): void;
  /** A command, transaction or script has ended, so the keys that it changed are complete. */
  settle?(): void;
}

export class KeyObservers {
  /** Callers on the hot path test this first. */
  isOn = false;
  #list: readonly KeyObserver[] = [];

  /** Does nothing if the observer is in the list already. */
  add(observer: KeyObserver): void {
    if (!this.#list.includes(observer)) this.#set([...this.#list, observer]);
  }

  remove(observer: KeyObserver): void {
    this.#set(this.#list.filter((other) => other !== observer));
  }

  /** Hides the changes of `work`, which must undo them before it returns. */
  ignoring(work: () => void): void {
    const list = this.#list;
    this.#set([]);
    try {
      work();
    } finally {
      this.#set(list);
    }
  }

  #set(list: readonly KeyObserver[]): void {
    this.#list = list;
    this.isOn = list.length > 0;
  }

  changed(database: number, key: Uint8Array, start: number, end: number): void {
    const list = this.#list;
    for (let i = 0; i < list.length; i++) list[i].changed(database, key, start, end);
  }

  removing(database: number, ref: number): void {
    const list = this.#list;
    for (let i = 0; i < list.length; i++) list[i].removing?.(database, ref);
  }

  flushing(database: number): void {
    for (const observer of this.#list) observer.flushing(database);
  }

  swapping(database: number, other: number): void {
    for (const observer of this.#list) observer.swapping(database, other);
  }

  settle(): void {
    const list = this.#list;
    for (let i = 0; i < list.length; i++) list[i].settle?.();
  }

  loaded(): void {
    for (const observer of this.#list) observer.loaded?.();
  }
}
