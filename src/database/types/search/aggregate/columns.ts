/**
 * Fills a row of an aggregation with values from a document in the local index. A column describes
 * one such value and its position in the row.
 */

import { numberOf, type Row, type Value, valueBytes } from '../expression/value.ts';
import { checkPathLength } from '../index/json-source.ts';
import type { IndexReader, StoredDocument } from '../index/reader.ts';
import type { Budget } from './budget.ts';
import { type Column, fixedSlots, type Plan } from './plan.ts';

/** The cost of looking up a key, in the units of work that the query's `Deadline` counts. */
const lookupUnits = 16;

export class ColumnLoader {
  readonly #index: IndexReader;
  readonly #columns: readonly Column[];
  readonly #budget: Budget;
  readonly #isJson: boolean;

  /**
   * Returns two loaders: `early` for the columns that the pipeline reads, and `late` for those that
   * only the reply needs.
   */
  static split(
    index: IndexReader,
    { columns }: Plan,
    budget: Budget,
  ): { early: ColumnLoader; late: ColumnLoader } {
    const early = columns.filter(({ isUsedByPipeline }) => isUsedByPipeline);
    const late = columns.filter(({ isUsedByPipeline }) => !isUsedByPipeline);
    return {
      early: new ColumnLoader(index, early, budget),
      late: new ColumnLoader(index, late, budget),
    };
  }

  constructor(index: IndexReader, columns: readonly Column[], budget: Budget) {
    this.#index = index;
    this.#columns = columns;
    this.#budget = budget;
    this.#isJson = index.definition.keyType === 'JSON';
  }

  fill(row: Row): Row {
    const index = this.#index;
    const budget = this.#budget;
    const slot = row[fixedSlots.document] as number;
    let document: StoredDocument | undefined;
    let bytes = 0;
    for (const column of this.#columns) {
      const { field, kind } = column;
      let value: Value | undefined;
      if (kind === 'key') value = index.documents.key(slot);
      else if (kind === 'sortable') value = index.sortValue(field!, slot);
      else if (field?.type === 'NUMERIC' && !this.#isJson) value = index.sortValue(field, slot);
      if (value === undefined && kind !== 'sortable') {
        if (this.#isJson) budget.deadline.check();
        else budget.deadline.spend(lookupUnits);
        document ??= index.load(slot);
        value = this.#isJson ? jsonValue(document, column) : hashValue(document, column);
      }
      row[column.slot] = value;
      const size = valueBytes(value);
      bytes += size;
      budget.check(bytes);
      budget.spendBytes(size);
    }
    return row;
  }
}

function hashValue(document: StoredDocument, { field, kind, path }: Column): Value | undefined {
  if (kind === 'all') return document.entries().flat();
  const text = document.hashValue(path);
  return field?.type === 'NUMERIC' ? (numberOf(text) ?? text) : text;
}

/**
 * Returns the value of a column for a JSON document, which is normally the path's first match. A
 * boolean is converted to a number, and an array or object to JSON text.
 */
function jsonValue(document: StoredDocument, { kind, path }: Column): Value | undefined {
  checkPathLength(path.length);
  if (kind === 'json' || kind === 'many') {
    const texts = document.jsonTexts(path);
    if (texts.length === 0 || texts[0] === '[]') return undefined;
    const isSingle = texts.length === 1 && !texts[0].startsWith('[');
    return kind === 'many' && isSingle ? undefined : `[${texts.join()}]`;
  }
  if (path === '$') return document.jsonTexts(path)[0];
  const [match] = document.jsonMatches(path);
  const first = kind === 'first' && Array.isArray(match) ? match[0] : match;
  if (typeof first === 'boolean') return Number(first);
  return typeof first === 'object' && first !== null ? document.jsonTexts(path)[0] : first;
}
