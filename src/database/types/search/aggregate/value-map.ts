/**
 * A map whose keys are aggregation values (strings, numbers, null or lists), compared by content.
 * It iterates in insertion order.
 */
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

/**
 * Returns the Map key for a value. A list is encoded as a string that starts with a character above
 * 0xff. String values contain only characters up to 0xff, so they cannot collide with a list.
 */
function identityOf(value: Value): string | number | null {
  return isList(value) ? `\u0100${encoded(value)}` : value;
}

function encoded(value: Value): string {
  if (isList(value)) return `[${value.map(encoded).join()}]`;
  return typeof value === 'string' ? `${value.length}:${value}` : String(value);
}
