/**
 * The interface for the index of one field. A field index identifies a document by its slot, a
 * small integer that stays the same while the document's key is indexed (reader.ts).
 *
 * A document is indexed in two phases, so that an invalid field leaves no partial entries. First
 * all its fields are parsed, and only then are they added.
 *
 * (1) A field index keeps its data outside the arena, the memory that holds the keyspace. The
 *     `fork()` method, which clones an embedded server, copies the whole arena but recreates the
 *     indexes. A copy of the index data would therefore be wasted.
 */
import type { SavedState } from '../../../../storage/memory/saved-state.ts';
import type { ErrorCode } from '../errors.ts';
import type { FrozenGraph } from '../vector/stored-graph.ts';

/** A JSON value. Strings are byte strings, and the members of objects are not available. */
export type JsonMatch = string | number | boolean | null | readonly JsonMatch[] | typeof jsonObject;

export const jsonObject = { isObject: true } as const;

export type FieldInput =
  /** The bytes are valid until `add` returns. */
  | { readonly kind: 'hash'; readonly bytes: Uint8Array }
  /** The matches of the field's path. There is at least one. */
  | { readonly kind: 'json'; readonly matches: readonly JsonMatch[] };

/** The reason why a document cannot be indexed, as FT.INFO shows it. */
export class IndexingFailure {
  readonly code: ErrorCode;
  readonly reason: string;

  constructor(code: ErrorCode, reason: string) {
    this.code = code;
    this.reason = reason;
  }
}

export interface FieldIndex<Value = unknown> {
  /**
   * The memory in use. It is read after every change, so it must take constant time. It must fall
   * when values are removed, or else eviction makes no progress.
   */
  readonly bytes: number;
  /** The number of removed values that `reclaim` has yet to free. */
  readonly markedCount?: number;
  /**
   * Parses a field's content without changing the index. Returns undefined if there is nothing to
   * index, as for a JSON null.
   */
  parse(input: FieldInput): Value | IndexingFailure | undefined;
  /**
   * Sets the slot's value. If the document is being updated, the slot still has its previous value,
   * which may equal the new value.
   */
  add(slot: number, value: Value): void;
  /** Removes the slot's value, if it has one. The slot may be reused immediately. */
  remove(slot: number): void;
  /** The value that a SORTABLE field stores. */
  sortValue?(value: Value): string | number | undefined;
  /**
   * Does about 0.1 ms of deferred work, and returns true if there is more. It is called at least
   * once per tick (the equivalent of Redis's `serverCron`).
   */
  maintain?(): boolean;
  /** Frees one removed value whose memory is still in use. Returns false if there is none. */
  reclaim?(): boolean;
  /**
   * Returns the state that is expensive to rebuild, as byte strings, for RDB files and `fork()`.
   */
  save?(): readonly Uint8Array[];
  /**
   * Makes the index's state available to another thread until `thaw` is called. It is the same
   * state that `save` returns, but it is not yet encoded.
   */
  freeze?(): FrozenGraph;
  thaw?(): void;
  /**
   * Passes saved state to a new, empty index. The caller then adds every document as usual, and
   * finally calls `built`. A document's slot may differ from the slot that it had when the state
   * was saved. The index must ignore state that is invalid or outdated.
   */
  restore?(pieces: readonly Uint8Array[]): void;
  /**
   * Does a small part of the work that must be done before documents are added. Returns true if
   * there is more.
   */
  prepare?(): boolean;
  /**
   * The whole content, for a restart image. Without these methods, an index that has such a field
   * is built again after a restart.
   */
  saveState?(): SavedState;
  restoreState?(saved: SavedState): void;
  /** Called after all existing keys have been added. */
  built?(): void;
  /**
   * Called when the index is dropped or replaced. Releases the resources that the garbage collector
   * cannot free.
   */
  close?(): void;
}
