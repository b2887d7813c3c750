/** Rewrites an array as ARMSET commands, followed by ARSEEK if it has an insert position. */
import { addIntegers, uint64Max } from '../../../common/base/integer.ts';
import type { View } from '../../../storage/memory/view.ts';
import { Element } from '../../../storage/structures/element.ts';
import { ElementBatch } from '../../persistence/aof/element-batch.ts';
import type { RequestOutput } from '../../persistence/aof/request-output.ts';
import type { TypeRewriter } from '../../persistence/type-codecs.ts';
import { ArrayCursor, countOf, insertedAt } from './cursor.ts';

export class ArrayRewriter implements TypeRewriter {
  readonly #view: View;
  readonly #output: RequestOutput;
  readonly #batch: ElementBatch;
  readonly #cursor: ArrayCursor;
  readonly #element = new Element();
  #root = 0;
  #left = 0;

  constructor(view: View, output: RequestOutput) {
    this.#view = view;
    this.#output = output;
    this.#batch = new ElementBatch(output);
    this.#cursor = new ArrayCursor(view);
  }

  begin(root: number): void {
    this.#root = root;
    this.#left = countOf(this.#view, root);
    this.#cursor.begin(root, 0, uint64Max);
  }

  step(key: () => Element): boolean {
    const cursor = this.#cursor;
    const output = this.#output;
    const next = (to: RequestOutput): void => {
      cursor.next();
      to.text(String(cursor.index));
      cursor.read(this.#element);
      to.element(this.#element);
    };
    this.#left -= this.#batch.write({ name: 'ARMSET', wordsPerElement: 2, key, next }, this.#left);
    if (this.#left > 0) return false;
    const inserted = insertedAt(this.#view, this.#root);
    if (inserted !== undefined) {
      output.head(3);
      output.text('ARSEEK');
      output.element(key());
      output.text(String(addIntegers(inserted, 1)));
    }
    return true;
  }
}
