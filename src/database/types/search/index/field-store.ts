/**
 * Everything that an index keeps for one field, except the words of a TEXT field, which are in the
 * dictionary that all TEXT fields share.
 */

import { latin1 } from '../../../../common/base/bytes.ts';
import type { Keyspace } from '../../../../storage/keyspace/keyspace.ts';
import type { StateOf } from '../../../../storage/memory/saved-state.ts';
import type { Field } from '../schema/definition.ts';
import { foldForSorting } from '../text/case-folding.ts';
import type { BytePool } from './byte-pool.ts';
import { Dictionary, noPayload } from './dictionary.ts';
import type { DocumentTable } from './document-table.ts';
import { type FieldIndex, type FieldInput, IndexingFailure } from './field-index.ts';
import { createFieldIndex } from './field-indexes.ts';
import { numbersOf, tagsOf, textsOf } from './field-values.ts';
import { NumericIndex } from './numeric-index.ts';
import { StringColumn } from './string-column.ts';

export interface IndexParts {
  readonly keyspace: Keyspace;
  readonly pool: BytePool;
  readonly documents: DocumentTable;
}

/** The valid content of a field in one document. */
export interface ParsedField {
  /** The values of a TEXT field, or the tags of a TAG field. */
  readonly texts?: readonly string[];
  readonly numbers?: readonly number[];
  /** The value that `FieldIndex.parse` returned, for a GEO, GEOSHAPE or VECTOR field. */
  readonly value?: unknown;
  readonly sortText?: string | undefined;
}

export class FieldStore {
  readonly field: Field;
  readonly tags: Dictionary | undefined;
  readonly numbers: NumericIndex | undefined;
  readonly index: FieldIndex | undefined;
  readonly sortTexts: StringColumn | undefined;

  constructor(field: Field, { documents, keyspace, pool }: IndexParts) {
    this.field = field;
    if (field.type === 'TAG') this.tags = new Dictionary(pool, keyspace.hasher);
    if (field.type === 'NUMERIC') this.numbers = new NumericIndex(pool, documents, field.isIndexed);
    else if (field.isSortable) this.sortTexts = new StringColumn(pool);
    this.index = createFieldIndex(field, documents, keyspace);
  }

  /** The memory in use, excluding the blocks in the `BytePool`. */
  get bytes(): number {
    const { index, numbers, sortTexts, tags } = this;
    return (
      (tags?.bytes ?? 0) + (numbers?.bytes ?? 0) + (index?.bytes ?? 0) + (sortTexts?.bytes ?? 0)
    );
  }

  parse(input: FieldInput, tagsMax: number): ParsedField | IndexingFailure {
    const { field } = this;
    if (!field.isIndexed && !field.isSortable) return {};
    if (field.type === 'NUMERIC') {
      const numbers = numbersOf(input);
      return numbers instanceof IndexingFailure ? numbers : { numbers };
    }
    if (field.type !== 'TEXT' && field.type !== 'TAG') return this.#parseValue(input);
    const values = textsOf(input, field.type);
    if (values instanceof IndexingFailure) return values;
    const texts = field.type === 'TAG' ? tagsOf(values, field, tagsMax) : values;
    if (texts instanceof IndexingFailure) return texts;
    const [first] = field.isSortable ? values : [];
    const sortText = first === undefined || field.isUnnormalized ? first : foldForSorting(first);
    return { texts: field.isIndexed ? texts : [], sortText };
  }

  /**
   * Replaces this field's values for the document in `slot`. `parsed` is undefined if the document
   * has no values for the field or is being deleted.
   */
  set(slot: number, id: number, parsed: ParsedField | undefined): void {
    const { index, tags } = this;
    if (tags !== undefined) for (const tag of parsed?.texts ?? []) tags.add(tag, id, noPayload);
    this.numbers?.set(slot, parsed?.numbers ?? []);
    this.sortTexts?.set(slot, parsed?.sortText);
    if (parsed?.value === undefined || !this.field.isIndexed) index?.remove(slot);
    else index?.add(slot, parsed.value);
  }

  save() {
    return {
      tags: this.tags?.save() ?? null,
      numbers: this.numbers?.save() ?? null,
      sortTexts: this.sortTexts?.save() ?? null,
      index: this.index?.saveState?.() ?? null,
    };
  }

  restore(saved: StateOf<FieldStore>): void {
    this.tags?.restore(saved.tags!);
    this.numbers?.restore(saved.numbers!);
    this.sortTexts?.restore(saved.sortTexts!);
    this.index?.restoreState?.(saved.index);
  }

  #parseValue(input: FieldInput): ParsedField | IndexingFailure {
    const value = this.index!.parse(input);
    if (value instanceof IndexingFailure) return value;
    if (value === undefined || !this.field.isSortable) return { value };
    const first =
      input.kind === 'hash' ? latin1(input.bytes, 0, input.bytes.length) : input.matches.flat()[0];
    return { value, sortText: typeof first === 'string' ? first : undefined };
  }
}
