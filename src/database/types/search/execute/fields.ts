/** Reads the values that FT.SEARCH returns and sorts by. */
import { numberText } from '../expression/value.ts';
import { checkPathLength } from '../index/json-source.ts';
import type { IndexReader, StoredDocument } from '../index/reader.ts';
import type { Field } from '../schema/definition.ts';
import type { Deadline } from './deadline.ts';
import type { QueryOptions } from './options.ts';
import type { SortKey } from './ranking.ts';

/** Null stands for a JSON null. With FORMAT EXPAND, every value is JSON text. */
export type FieldValue = string | null;

export class FieldReader {
  readonly #index: IndexReader;
  readonly #deadline: Deadline;
  readonly #isJson: boolean;
  readonly #listsMatches: boolean;
  readonly #isExpanded: boolean;

  constructor(index: IndexReader, { format, listsMatches }: QueryOptions, deadline: Deadline) {
    this.#deadline = deadline;
    this.#index = index;
    this.#isJson = index.definition.keyType === 'JSON';
    this.#listsMatches = listsMatches;
    this.#isExpanded = format === 'EXPAND';
  }

  /** All fields of the document, except its language, payload and score fields. */
  entries(document: StoredDocument): [string, FieldValue][] {
    const entries = document.entries();
    if (this.#isJson) return this.#listsMatches ? [['$', `[${entries[0][1]}]`]] : entries;
    const { languageField, payloadField, scoreField } = this.#index.definition;
    if ((languageField ?? payloadField ?? scoreField) === undefined) return entries;
    return entries.filter(
      ([name]) => name !== languageField && name !== payloadField && name !== scoreField,
    );
  }

  /** The value of a schema field, a hash field or a JSON path. */
  value(document: StoredDocument, slot: number, source: string): FieldValue | undefined {
    const field = this.#index.field(source);
    const path = field?.path ?? source;
    if (!this.#isJson) return document.hashValue(path);
    if (!path.startsWith('$')) return undefined;
    if (field === undefined) checkPathLength(path.length);
    this.#deadline.check();
    const texts = document.jsonTexts(path);
    if (texts.length === 0) return undefined;
    const [first] = texts;
    const isList = first.startsWith('[') || (this.#listsMatches && texts.length > 1);
    // As in Redis, a SORTABLE field with a single value is not returned as an array.
    const isSorted = field?.isSortable === true && !this.#isExpanded && !isList;
    if (isSorted && field.type === 'NUMERIC') {
      const number = this.#index.sortValue(field, slot);
      if (typeof number === 'number') return numberText(number);
    }
    if (this.#listsMatches && !isSorted) {
      return texts.length === 1 && first === '[]' ? undefined : `[${texts.join(',')}]`;
    }
    if (first === 'null') return null;
    if (first === 'true' || first === 'false') return first === 'true' ? '1' : '0';
    return first.startsWith('"') ? (document.jsonMatches(path)[0] as string) : first;
  }

  sortKey(field: Field, slot: number): SortKey {
    const index = this.#index;
    if (field.isSortable || field.type === 'NUMERIC') return index.sortValue(field, slot);
    const document = index.load(slot);
    if (!this.#isJson) return document.hashValue(field.path);
    this.#deadline.check();
    const [match] = document.jsonMatches(field.path);
    const first = Array.isArray(match) ? match[0] : match;
    return first === undefined || typeof first === 'object' ? undefined : String(first);
  }
}
