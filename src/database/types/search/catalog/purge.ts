/**
 * A purge deletes the documents of an index, one per step, before the index is dropped. If the user
 * has ACL restrictions, the purge first checks the user's access to every document.
 *
 *   checking (if the user is restricted) ──▶ deleting ──▶ the index is dropped
 *
 * (1) The index's definition is dropped last. After a restart, failover or backup during the purge,
 *     the index is consistent with the remaining keys, and repeating the command finishes the work.
 * (2) No document is deleted unless the user may delete all of them.
 * (3) A key that is written during the purge is not deleted. The write either gives its document an
 *     ID above those that the purge visits, or removes the document from the index.
 */
import { endId, type IdCursor } from '../index/reader.ts';
import type { SearchIndex } from '../index/search-index.ts';

export interface PurgeOptions {
  /** Tests whether the user may delete a key. Undefined if the user is unrestricted. */
  readonly mayDelete?: ((key: string) => boolean) | undefined;
  /**
   * If set, only the documents are deleted, and the index stays usable. A cluster uses this option,
   * and drops the index after all shards have deleted their keys.
   */
  readonly keepsIndex?: boolean;
  ended?(error: string | undefined): void;
}

export class Purge {
  readonly options: PurgeOptions;
  hasDeleted = false;
  readonly #content: SearchIndex;
  readonly #lastId: number;
  #cursor: IdCursor;
  #isChecking = true;

  constructor(content: SearchIndex, options: PurgeOptions) {
    this.#content = content;
    this.options = options;
    this.#lastId = content.documents.lastId;
    this.#cursor = content.documents.all();
  }

  /** Checks or deletes one document. */
  step(remove: (key: string) => void): 'working' | 'done' | 'refused' {
    if (this.#isChecking) return this.#check() ? 'working' : 'refused';
    const key = this.#nextKey();
    if (key === undefined) return 'done';
    remove(key);
    this.hasDeleted = true;
    return 'working';
  }

  #check(): boolean {
    const { keepsIndex, mayDelete } = this.options;
    const key = mayDelete && this.#nextKey();
    if (key !== undefined) return mayDelete!(key);
    this.#isChecking = false;
    this.#cursor = this.#content.documents.all();
    // Close the index before deleting keys. Otherwise each deletion would also remove a vector from
    // the HNSW graph, which takes far longer than deleting the key.
    if (keepsIndex !== true) this.#content.close();
    return true;
  }

  #nextKey(): string | undefined {
    const { documents } = this.#content;
    const id = this.#cursor.next();
    return id === endId || id > this.#lastId ? undefined : documents.key(documents.slotOf(id));
  }
}
