/** Parses the two forms of well-known text (WKT) that GEOSHAPE fields accept: POINT and POLYGON. */

export const wktBytesMax = 1024 * 1024;
/** Larger coordinates could overflow in the geometry predicates. */
const coordinateMax = 1e100;

export type Position = [x: number, y: number];

/**
 * The rings (closed outlines) of a polygon: first the outer ring, then the holes. A point is stored
 * as one ring with one position.
 */
export type Rings = Position[][];

/** Thrown for text or geometry that is invalid. */
export class InvalidShape {
  readonly reason: string;

  constructor(reason: string) {
    this.reason = reason;
  }
}

const numeral = /[-+]?(?:\d+(?:\.\d*)?|\.\d+)(?:[eE][-+]?\d+)?/y;

/** Each returned polygon ring ends with its first position. Consecutive duplicates are removed. */
export function parseWkt(text: string): Rings {
  if (text.length > wktBytesMax)
    throw new InvalidShape(`shape is longer than ${wktBytesMax} bytes`);
  const reader = new Reader(text);
  let rings: Rings;
  if (reader.take('POINT')) {
    reader.expect('(');
    rings = [[reader.position()]];
    reader.expect(')');
  } else if (reader.take('POLYGON')) {
    rings = reader.list(() => closed(reader.list(() => reader.position())));
  } else {
    throw new InvalidShape('unknown geometry type (expected POINT or POLYGON, in upper case)');
  }
  reader.expectEnd();
  return rings;
}

function closed(positions: readonly Position[]): Position[] {
  const ring = [...positions, positions[0]].filter(
    ([x, y], i, all) => i === 0 || x !== all[i - 1][0] || y !== all[i - 1][1],
  );
  if (ring.length < 4) throw new InvalidShape('invalid geometry: Geometry has too few points');
  return ring;
}

class Reader {
  readonly #text: string;
  #at = 0;

  constructor(text: string) {
    this.#text = text;
  }

  take(word: string): boolean {
    this.#skipWhitespace();
    if (!this.#text.startsWith(word, this.#at)) return false;
    this.#at += word.length;
    return true;
  }

  expect(word: string): void {
    if (!this.take(word)) throw this.#expected(`'${word}'`);
  }

  expectEnd(): void {
    this.#skipWhitespace();
    if (this.#at < this.#text.length) throw this.#expected('the end of the text');
  }

  list<Item>(item: () => Item): Item[] {
    const items: Item[] = [];
    this.expect('(');
    do items.push(item());
    while (this.take(','));
    this.expect(')');
    return items;
  }

  position(): Position {
    const x = this.#number();
    if (this.#text[this.#at] > ' ') throw this.#expected('a space');
    return [x, this.#number()];
  }

  #number(): number {
    this.#skipWhitespace();
    numeral.lastIndex = this.#at;
    const value = Number(numeral.exec(this.#text)?.[0]);
    if (!(Math.abs(value) <= coordinateMax)) throw this.#expected('a coordinate');
    this.#at = numeral.lastIndex;
    return value;
  }

  #skipWhitespace(): void {
    while (this.#text[this.#at] <= ' ') this.#at++;
  }

  #expected(what: string): InvalidShape {
    return new InvalidShape(`invalid WKT: expected ${what} at offset ${this.#at}`);
  }
}
