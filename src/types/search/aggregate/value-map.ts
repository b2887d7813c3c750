/** A map whose keys are values, compared by content. It iterates in insertion order. */
import { isList, type Value } from '../expression/value.ts';

export class ValueMap<Item> {
  readonly #items = new Map<string | number | null, Item>();

  get size(): number {
    return this.#items.size;
  }

  get(key: Value): Item | undefined {
    return this.#items.get(identityOf(key));
  }

  set(key: Value, item: Item): void {
    this.#items.set(identityOf(key), item);
  }

  items(): Iterable<Item> {
    return this.#items.values();
  }
}

/** A list's identity starts with a character above 0xff, so it cannot equal any byte string. */
function identityOf(value: Value): string | number | null {
  return isList(value) ? `\u0100${encoded(value)}` : value;
}

function encoded(value: Value): string {
  if (isList(value)) return `[${value.map(encoded).join()}]`;
  return typeof value === 'string' ? `${value.length}:${value}` : String(value);
}
