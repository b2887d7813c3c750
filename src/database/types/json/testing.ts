/** Test helpers: a naive model of JSON documents, and generators of random documents. */
import type { Prng } from '../../../common/base/prng.ts';

/**
 * A scalar is represented by its JSON text as the server stores it. Member names are stored the
 * same way, with their quotes.
 */
export type Model = string | Model[] | Map<string, Model>;

const scalars = [
  ...['null', 'true', 'false', '0', '-7', '123456', '18446744073709551615', '2.5', '-1e-7', '3.0'],
  ...['""', '"a,b"', '"]}"', '"\\"\\\\"', '"\\n\\u0001"', '"\xc3\xa9"', '"some longer text"'],
];

export function pick<T>(prng: Prng, items: readonly T[]): T {
  return items[prng.below(items.length)];
}

export function randomName(prng: Prng, names: number): string {
  return `"${pick(prng, ['m', 'a b', '\\\\', '\xc3\xa9'])}${prng.below(names)}"`;
}

/** Returns a random value that contains about `size` scalars. */
export function randomModel(prng: Prng, size: number): Model {
  if (size <= 1) {
    if (prng.chance(0.005)) return `"${'x'.repeat(prng.below(5000))}"`;
    return prng.chance(0.1) ? pick<Model>(prng, [[], new Map()]) : pick(prng, scalars);
  }
  const count = 1 + prng.below(prng.chance(0.5) ? Math.ceil(size) : 4);
  const children = Array.from({ length: count }, () => randomModel(prng, size / (count + 1)));
  if (prng.chance(0.5)) return children;
  return new Map(children.map((child) => [randomName(prng, 4 * count), child]));
}

export function modelText(model: Model): string {
  if (typeof model === 'string') return model;
  if (Array.isArray(model)) return `[${model.map(modelText).join()}]`;
  return `{${[...model].map(([name, value]) => `${name}:${modelText(value)}`).join()}}`;
}

/** Replaces, inserts or removes a few characters. */
export function mutated(prng: Prng, text: string, alphabet: string): string {
  let result = text;
  for (let left = 1 + prng.below(3); left > 0; left--) {
    const at = prng.below(result.length + 1);
    const inserted = prng.chance(0.7) ? alphabet[prng.below(alphabet.length)] : '';
    result = result.slice(0, at) + inserted + result.slice(at + prng.below(2));
  }
  return result;
}
