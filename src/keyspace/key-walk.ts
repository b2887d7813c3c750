/**
 * A reusable iterator over all keys of a database. It reads through a `View`, so it works on both
 * live memory and snapshots. It is used to read snapshots.
 *
 * (1) Keys must not be added to or removed from the view during a walk.
 */
import type { View } from '../memory/view.ts';
import { recordCount } from '../structures/table-layout.ts';
import { TableWalk } from '../structures/table-walk.ts';
import { valueBlock } from '../values/value.ts';

/** The locations of a database's hash tables, which a `KeyWalk` in this or another thread needs. */
export interface DatabaseRoots {
  readonly index: number;
  readonly keysRoot: number;
  readonly expiringRoot: number;
}

export class KeyWalk {
  /** The number of keys in the database, and of keys with an expiry. */
  keys = 0;
  expiring = 0;
  readonly #view: View;
  readonly #walk: TableWalk;

  constructor(view: View) {
    this.#view = view;
    this.#walk = new TableWalk(view, valueBlock);
  }

  /** Starts the walk. Returns false if the database is empty. */
  begin({ expiringRoot, keysRoot }: DatabaseRoots): boolean {
    this.keys = recordCount(this.#view, keysRoot);
    this.expiring = recordCount(this.#view, expiringRoot);
    this.#walk.begin(keysRoot);
    return this.keys > 0;
  }

  /**
   * Returns a reference to the next key's record (the block that stores the key), or 0 at the end.
   */
  next(): number {
    return this.#walk.next();
  }
}
