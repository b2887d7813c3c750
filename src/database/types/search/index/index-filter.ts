/**
 * The FILTER option of FT.CREATE: an expression over a key's fields that decides whether the key is
 * indexed. The IF option of FT.ADD is evaluated in the same way.
 */
import { ReplyError } from '../../../engine/reply-error.ts';
import { Expression } from '../expression/expression.ts';
import { isTruthy } from '../expression/value.ts';
import type { Field } from '../schema/definition.ts';
import { doubleOf } from '../schema/words.ts';
import type { KeyDocument } from './key-document.ts';

export class IndexFilter {
  readonly #expression: Expression;

  /** FT.ADD sets `isLenient` to false, so that any missing field fails its condition. */
  constructor(text: string, { isLenient = true } = {}) {
    this.#expression = new Expression(text, { isLenient });
  }

  /** The hash fields or JSON paths that the filter reads. */
  paths(fieldNamed: (name: string) => Field | undefined): string[] {
    return [...this.#expression.properties].map((name) => fieldNamed(name)?.path ?? name);
  }

  /** A document is excluded if evaluating the expression fails. */
  accepts(
    key: string,
    document: KeyDocument,
    fieldNamed: (name: string) => Field | undefined,
  ): boolean {
    const property = (name: string): string | number | undefined => {
      if (name === '__key') return key;
      const field = fieldNamed(name);
      const value = document.scalar(field?.path ?? name);
      return field?.type === 'NUMERIC' && typeof value === 'string'
        ? (doubleOf(value) ?? value)
        : value;
    };
    try {
      return isTruthy(this.#expression.evaluate(property));
    } catch (error) {
      if (error instanceof ReplyError) return false;
      throw error;
    }
  }
}
