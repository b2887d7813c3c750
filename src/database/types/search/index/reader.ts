/**
 * The interface through which queries read an index.
 *
 * A document has two numbers. Its ID is a positive 30-bit integer that orders the documents by
 * their last write: every write gives the document a new, higher ID. Its slot is a small integer
 * that can serve as an array index, and is unrelated to cluster hash slots. The slot stays the same
 * while the key is indexed. Once the key leaves the index, another document can reuse the slot.
 *
 * (1) An index that `openIndex` returns is complete and current: it reflects every earlier write,
 *     and holds no expired key or hash field.
 * (2) Cursors, slots and stored documents are valid until the command returns. An ID may be used in
 *     later commands, but it stops being live when its document is changed or deleted.
 * (3) Posting lists contain the IDs of deleted documents until those entries are reclaimed. A query
 *     therefore calls `slotOf` once for each result, to check that the ID is live.
 */
import type { ReplyWriter } from '../../../../common/resp/reply-writer.ts';
import type {
  Field,
  IndexDefinition,
  NumericField,
  TagField,
  TextField,
} from '../schema/definition.ts';
import type { Analyzer } from '../text/analysis.ts';
import type { Language } from '../text/languages.ts';
import type { FieldIndex, JsonMatch } from './field-index.ts';

/** The ID of an exhausted cursor. It is above every real ID, and still a small integer for V8. */
export const endId = 0x3fffffff;

export interface IndexReader {
  readonly definition: IndexDefinition;
  readonly analyzer: Analyzer;
  readonly documents: Documents;
  /** The terms of all TEXT fields. With INDEXEMPTY, an empty value is the term ''. */
  readonly terms: Terms;
  /**
   * True if the index was dropped or is being rebuilt. IDs that were obtained earlier are then
   * meaningless.
   */
  readonly isClosed: boolean;
  /** Finds a field by the name that queries use for it. */
  field(name: string): Field | undefined;
  /** The values of a TAG field, case-folded unless the field is case-sensitive. */
  tags(field: TagField): Terms;
  /** The live documents with a value in the range. */
  numericRange(field: NumericField, range: NumericRange, meter: Meter): IdCursor;
  /** The documents that lack the field. The field must be declared with INDEXMISSING. */
  missing(field: Field): IdCursor;
  /** The index of a GEO, GEOSHAPE or VECTOR field; undefined with NOINDEX. */
  fieldIndex(field: Field): FieldIndex | undefined;
  /**
   * The value of a SORTABLE field, or the first value of any NUMERIC field. Strings are case-folded
   * unless the field is declared with UNF. Returns undefined if the document has no value for the
   * field.
   */
  sortValue(field: Field, slot: number): string | number | undefined;
  /**
   * Reads the hash or JSON value of the document's key. The result is valid until the next call.
   */
  load(slot: number): StoredDocument;
  /** Records the use of a dialect, for FT.INFO. */
  countDialect(dialect: number): void;
}

/** Receives the cost of a query's work. Both methods throw if the query exceeds a limit. */
export interface Meter {
  /** One unit is about the cost of reading one entry of a posting list. */
  spend(units: number): void;
  /** Allocates an array for word positions. */
  positions(length: number): Int32Array;
}

export interface Documents {
  /** The number of live documents. */
  readonly count: number;
  /** The highest ID that was assigned. */
  readonly lastId: number;
  /** All slots are below this number. */
  readonly slotsEnd: number;
  /** The sum of `length` over the live documents. */
  readonly totalLength: number;
  /** Returns the slot for an ID, or -1 if the document was changed or deleted. */
  slotOf(id: number): number;
  /** Returns the ID of the document in a slot, or 0 if the slot is free. */
  idOf(slot: number): number;
  /** The slot of a key, or -1. */
  find(key: string): number;
  key(slot: number): string;
  /** The document's own score, from SCORE or SCORE_FIELD, with single precision. */
  score(slot: number): number;
  /** The document's length for the scorers: the sum of the frequencies of its words. */
  length(slot: number): number;
  /** The highest frequency of a term in the document. */
  frequencyMax(slot: number): number;
  /** All live documents. */
  all(): IdCursor;
}

/** Iterates over IDs in increasing order. A new cursor is positioned before its first ID. */
export interface IdCursor {
  /** The current ID. It is 0 until the cursor first advances, and `endId` after the last ID. */
  readonly id: number;
  /** An upper bound of the number of IDs. */
  readonly estimate: number;
  /** Advances, and returns the new `id`. */
  next(): number;
  /** Advances to the first ID at or above `target`, and returns it. It never moves backwards. */
  skipTo(target: number): number;
}

/**
 * A cursor over the documents that contain a term. Its `estimate` is the term's document frequency
 * over all fields, including deleted documents whose postings have not been reclaimed yet.
 */
export interface PostingCursor extends IdCursor {
  /**
   * The number of times that the term occurs in the current document, with each occurrence
   * multiplied by the weight of its field. It is 1 with NOFREQS.
   */
  readonly frequency: number;
  /**
   * The term's positions in increasing order. `readPositions` fills the start of this array and
   * returns the number of valid elements.
   */
  readonly positions: Int32Array;
  /**
   * Decodes the positions in the current document and returns their number, which is 0 with
   * NOOFFSETS. Positions start at 1, skip stop words and continue from one field to the next.
   */
  readPositions(): number;
}

export interface Terms {
  /**
   * Returns a cursor over the documents that contain the term, or undefined if the term is unknown.
   * With `fields`, the cursor yields only documents that have the term in one of those fields.
   */
  postings(term: string, fields?: readonly TextField[], meter?: Meter): PostingCursor | undefined;
  /**
   * Returns the first `limit` matching terms in byte order. Derived terms (stems, phonetic codes
   * and synonym groups) are not included.
   */
  expand(pattern: TermPattern, limit: number, options?: ExpansionOptions): string[];
}

export interface ExpansionOptions {
  /** Is called with the cost of each term that is tested, and can throw to stop the expansion. */
  readonly spend?: (units: number) => void;
  /** A matching term that fails this test is skipped, and does not count towards the limit. */
  readonly accepts?: ((term: string) => boolean) | undefined;
}

export type TermPattern =
  | { readonly kind: 'prefix' | 'suffix' | 'infix'; readonly text: string }
  /** `*` matches any characters and `?` one character. A backslash escapes the next one. */
  | { readonly kind: 'wildcard'; readonly text: string }
  /** Terms within a Levenshtein distance, counted in characters. */
  | { readonly kind: 'fuzzy'; readonly text: string; readonly distance: number };

export interface NumericRange {
  readonly min: number;
  readonly max: number;
  readonly excludesMin: boolean;
  readonly excludesMax: boolean;
}

/** The current content of a hash or JSON key, without expired fields. */
export interface StoredDocument {
  /** The language that the document's LANGUAGE_FIELD names, or else the language of the index. */
  readonly language: Language;
  /** The value of PAYLOAD_FIELD. */
  readonly payload: string | undefined;
  /** The fields of a hash in their stored order. A JSON document has the one field `$`. */
  entries(): [name: string, value: string][];
  /** Writes `entries` as a map, without creating strings. */
  replyEntries(reply: ReplyWriter): void;
  /** A field of a hash. Undefined for a JSON document. */
  hashValue(name: string): string | undefined;
  /** The values that a JSON path matches. Empty for a hash and for an invalid path. */
  jsonMatches(path: string): JsonMatch[];
  /** Like `jsonMatches`, but each match is JSON text. */
  jsonTexts(path: string): string[];
}
