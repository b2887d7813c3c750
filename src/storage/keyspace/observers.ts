/**
 * Key observers see every change to the keys, whether it was caused by a client, the primary,
 * expiry, eviction or loading. While no observer is registered, a change costs only one branch.
 *
 * An observer may read the keyspace but must not change keys. Key bytes are valid only during the
 * call.
 */

export interface KeyObserver {
  /**
   * Called after a key was written, deleted, expired, evicted, migrated or renamed, or after one of
   * its fields expired. A rename causes one call for each name.
   *
   * Look the key up to see its new value. The key's TTL may not have been set yet. A collection
   * that lost its last element may still exist, in which case `removing` is called afterwards.
   */
  changed(database: number, key: Uint8Array, start: number, end: number): void;
  /**
   * A key is being deleted or overwritten. `ref` refers to the stored key and its old value, and is
   * valid only during the call.
   */
  removing?(database: number, ref: number): void;
  /** A database is about to lose all its keys. */
  flushing(database: number): void;
  /** Two databases are about to exchange their keys. */
  swapping(database: number, other: number): void;
  /**
   * Keys were loaded or replaced in bulk, without calls to `changed`. The observer must read all
   * keys again.
   */
  loaded?(): void;
  /** A command, transaction or script has ended, so its changes to the keys are complete. */
  settle?(): void;
}

export class KeyObservers {
  /** True if any observer is registered. Callers on the hot path test this flag first. */
  isOn = false;
  #list: readonly KeyObserver[] = [];

  /** Does nothing if the observer is in the list already. */
  add(observer: KeyObserver): void {
    if (!this.#list.includes(observer)) this.#set([...this.#list, observer]);
  }

  remove(observer: KeyObserver): void {
    this.#set(this.#list.filter((other) => other !== observer));
  }

  /**
   * Runs `work` without notifying the observers. `work` must undo its changes before it returns.
   */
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
