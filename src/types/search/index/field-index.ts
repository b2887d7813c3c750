/**
 * The interface of the index of one field. It identifies documents by slot (reader.ts).
 *
 * A document is indexed in two phases, so that an invalid field leaves no partial entries: all its
 * fields are parsed, and only then is each one added.
 *
 * (1) A field index keeps its data outside the keyspace's arena. `fork()` copies that whole arena
 *     but recreates the indexes, so a copy of their data would be wasted.
 */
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
  readonly reason: string;

  constructor(reason: string) {
    this.reason = reason;
  }
}

export interface FieldIndex<Value = unknown> {
  /** The memory in use. It is read after every change, so it must take constant time. */
  readonly bytes: number;
  /** Changes nothing. Returns undefined if there is nothing to index, as for a JSON null. */
  parse(input: FieldInput): Value | IndexingFailure | undefined;
  /**
   * Sets the slot's value. If the document is being updated, the slot still has its previous value,
   * which may be equal.
   */
  add(slot: number, value: Value): void;
  /** Removes the slot's value, if it has one. The slot may be reused immediately. */
  remove(slot: number): void;
  /** The value that a SORTABLE field stores. */
  sortValue?(value: Value): string | number | undefined;
  /**
   * Does about 0.1 ms of deferred work, and returns true if there is more. It is called at least
   * once per tick.
   */
  maintain?(): boolean;
  /** State that is expensive to rebuild, as strings, for RDB files and `fork()`. */
  save?(): readonly Uint8Array[];
  /**
   * Makes the index's state available to another thread until `thaw` is called. It is the same
   * state that `save` returns, but it is not yet encoded.
   */
  freeze?(): FrozenGraph;
  thaw?(): void;
  /**
   * Offers saved state to a new, empty index. Every document is then added as usual, with a slot
   * that may differ, and `built` is called. State that is invalid or outdated must be ignored.
   */
  restore?(pieces: readonly Uint8Array[]): void;
  /**
   * Does a small part of the work that must be done before documents are added. Returns true if
   * there is more.
   */
  prepare?(): boolean;
  /** All existing keys have been added. */
  built?(): void;
  /** The index was dropped or replaced. Releases what the garbage collector cannot. */
  close?(): void;
}
