/**
 * Writes an array in the RDB format of Redis 8.8 (docs/formats/rdb.md). The array is read either
 * from the live data set or from a snapshot. All elements are written as strings. Redis has other
 * encodings too, but accepts the string encoding for any element.
 */
import { type Integer, uint64Max } from '../../../common/base/integer.ts';
import { hiOf, hiOfBigint, loOf, loOfBigint } from '../../../common/base/number.ts';
import type { View } from '../../../storage/memory/view.ts';
import { Element } from '../../../storage/structures/element.ts';
import type { RdbOutput } from '../../persistence/rdb/rdb-output.ts';
import { ArrayCursor, countOf, insertedAt } from './cursor.ts';
import { arrayTags } from './rdb-reader.ts';

export class ArrayWriter {
  readonly #view: View;
  readonly #output: RdbOutput;
  readonly #cursor: ArrayCursor;
  readonly #element = new Element();

  constructor(view: View, output: RdbOutput) {
    this.#view = view;
    this.#output = output;
    this.#cursor = new ArrayCursor(view);
  }

  begin(root: number): void {
    const inserted = insertedAt(this.#view, root);
    this.#output.length(countOf(this.#view, root));
    this.#output.length(inserted === undefined ? 0 : 1);
    if (inserted !== undefined) this.#unsigned(inserted);
    this.#cursor.begin(root, 0, uint64Max);
  }

  /** Writes up to `elements` elements. Returns true when the whole array has been written. */
  step(elements: number): boolean {
    const cursor = this.#cursor;
    for (let left = elements; left > 0; left--) {
      if (!cursor.next()) return true;
      this.#unsigned(cursor.index);
      this.#output.length(arrayTags.string);
      cursor.read(this.#element);
      this.#output.element(this.#element);
    }
    return false;
  }

  #unsigned(value: Integer): void {
    if (typeof value === 'number') this.#output.unsigned(loOf(value), hiOf(value));
    else this.#output.unsigned(loOfBigint(value), hiOfBigint(value));
  }
}
