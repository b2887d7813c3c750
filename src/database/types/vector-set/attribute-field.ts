/**
 * Extracts one field from the attribute of a vector set element, without parsing the other fields.
 * The attribute is expected to be a JSON object.
 *
 * (1) The text after the field does not have to be valid JSON. A field counts as missing if its
 *     value is an object or is malformed.
 * (2) `true` is returned as 1 and `false` as 0. Unicode escapes in strings are not decoded.
 * (3) A list inside a list is returned as an empty list, because no operator reads its elements.
 */

/** A value in a filter expression. Strings have one character per byte. */
export type FieldValue = number | string | null | readonly FieldValue[];

const literals: readonly (readonly [string, FieldValue])[] = [
  ['true', 1],
  ['false', 0],
  ['null', null],
];
const escapes: Readonly<Record<string, string>> = { n: '\n', r: '\r', t: '\t' };
const innerList: FieldValue = [];
const numberText = /[-+.\deE]+/y;
const space = /[\t-\r ]*/y;

export function fieldOf(json: string, field: string): FieldValue | undefined {
  return new Scanner(json).field(field);
}

class Scanner {
  readonly #text: string;
  #at = 0;

  constructor(text: string) {
    this.#text = text;
  }

  field(name: string): FieldValue | undefined {
    if (!this.#takes('{')) return undefined;
    while (this.#next() === '"') {
      const start = this.#at + 1;
      if (!this.#skipString()) return undefined;
      const isIt = this.#text.slice(start, this.#at - 1) === name;
      if (!this.#takes(':')) return undefined;
      if (isIt) return this.#takes('[') ? this.#list() : this.#scalar();
      if (!this.#skipValue() || !this.#takes(',')) return undefined;
    }
    return undefined;
  }

  /** Skips whitespace and returns the next character. */
  #next(): string | undefined {
    space.lastIndex = this.#at;
    space.test(this.#text);
    this.#at = space.lastIndex;
    return this.#text[this.#at];
  }

  #takes(character: string): boolean {
    const isThere = this.#next() === character;
    if (isThere) this.#at++;
    return isThere;
  }

  #skipString(): boolean {
    const text = this.#text;
    for (let at = this.#at + 1; at < text.length; at++) {
      if (text[at] === '\\') at++;
      else if (text[at] === '"') {
        this.#at = at + 1;
        return true;
      }
    }
    return false;
  }

  #skipValue(): boolean {
    const first = this.#next();
    if (first === '"') return this.#skipString();
    if (first === '{') return this.#skipNested('{', '}');
    if (first === '[') return this.#skipNested('[', ']');
    return this.#plain() !== undefined;
  }

  #skipNested(opening: string, closing: string): boolean {
    const text = this.#text;
    let depth = 0;
    while (this.#at < text.length) {
      const character = text[this.#at];
      if (character === '"') {
        if (!this.#skipString()) return false;
        continue;
      }
      this.#at++;
      if (character === opening) depth++;
      else if (character === closing && --depth === 0) return true;
    }
    return false;
  }

  #scalar(): FieldValue | undefined {
    if (this.#next() !== '"') return this.#plain();
    const start = this.#at + 1;
    if (!this.#skipString()) return undefined;
    const text = this.#text.slice(start, this.#at - 1);
    if (!text.includes('\\')) return text;
    return text.replace(/\\(.)/gs, (_, escaped: string) => escapes[escaped] ?? escaped);
  }

  /** Parses a number, `true`, `false` or `null`. */
  #plain(): FieldValue | undefined {
    for (const [word, value] of literals) {
      if (!this.#text.startsWith(word, this.#at)) continue;
      this.#at += word.length;
      return value;
    }
    numberText.lastIndex = this.#at;
    const found = numberText.exec(this.#text);
    if (found === null) return undefined;
    this.#at = numberText.lastIndex;
    const value = Number(found[0]);
    return Number.isNaN(value) ? undefined : value;
  }

  /** Reads what follows `[`. It does not recurse, because nothing limits the nesting; see (3). */
  #list(): FieldValue | undefined {
    const values: FieldValue[] = [];
    let depth = 1;
    for (let isFirst = true; ;) {
      if (this.#takes('[')) {
        if (depth++ === 1) values.push(innerList);
        isFirst = true;
        continue;
      }
      if (!isFirst || this.#next() !== ']') {
        const value = this.#scalar();
        if (value === undefined) return undefined;
        if (depth === 1) values.push(value);
      }
      while (!this.#takes(',')) {
        if (!this.#takes(']')) return undefined;
        if (--depth === 0) return values;
      }
      isFirst = false;
    }
  }
}
