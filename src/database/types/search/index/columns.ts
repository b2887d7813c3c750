/**
 * Growable arrays of numbers that hold a value for each document or term of an index. They are
 * divided into pages, because growing a single array for a million documents would require a copy
 * that blocks for 10 ms or more.
 *
 * (1) The first page grows gradually, so that a small index stays small. The other pages are
 *     allocated at full size when they are first written.
 * (2) There is a class for each element type, so that V8 sees only one array type in each method.
 * (3) `bytes` is the allocated size, which never falls. A column's owner reuses free elements, and
 *     counts only the elements in use towards `maxmemory`.
 */

const pageShift = 14;
const pageLength = 16_384;
const pageMask = 16_383;
const lengthMin = 16;

const noInts = new Int32Array(0);
const noDoubles = new Float64Array(0);

/** 32-bit integers. An element that was never set is 0. */
export class IntColumn {
  bytes = 0;
  readonly #pages = [noInts];

  get(index: number): number {
    if (index >>> pageShift >= this.#pages.length) return 0;
    const page = this.#pages[index >>> pageShift];
    return (index & pageMask) < page.length ? page[index & pageMask] : 0;
  }

  set(index: number, value: number): void {
    const pages = this.#pages;
    const number = index >>> pageShift;
    while (number >= pages.length) pages.push(noInts);
    if ((index & pageMask) >= pages[number].length) {
      this.bytes -= pages[number].byteLength;
      pages[number] = extended(pages[number], lengthFor(index));
      this.bytes += pages[number].byteLength;
    }
    pages[number][index & pageMask] = value;
  }

  save(): Int32Array[] {
    return this.#pages;
  }

  restore(pages: readonly Int32Array[]): void {
    for (const [i, page] of pages.entries()) this.#pages[i] = page.slice();
    this.bytes = pages.reduce((sum, { byteLength }) => sum + byteLength, 0);
  }
}

/** Doubles. An element that was never set is NaN. */
export class DoubleColumn {
  bytes = 0;
  readonly #pages = [noDoubles];

  get(index: number): number {
    if (index >>> pageShift >= this.#pages.length) return Number.NaN;
    const page = this.#pages[index >>> pageShift];
    return (index & pageMask) < page.length ? page[index & pageMask] : Number.NaN;
  }

  set(index: number, value: number): void {
    const pages = this.#pages;
    const number = index >>> pageShift;
    while (number >= pages.length) pages.push(noDoubles);
    const { length } = pages[number];
    if ((index & pageMask) >= length) {
      pages[number] = extended(pages[number], lengthFor(index)).fill(Number.NaN, length);
      this.bytes += 8 * (pages[number].length - length);
    }
    pages[number][index & pageMask] = value;
  }

  save(): Float64Array[] {
    return this.#pages;
  }

  restore(pages: readonly Float64Array[]): void {
    for (const [i, page] of pages.entries()) this.#pages[i] = page.slice();
    this.bytes = pages.reduce((sum, { byteLength }) => sum + byteLength, 0);
  }
}

/** The new length of the page that must hold `index`. */
function lengthFor(index: number): number {
  return Math.min(pageLength, Math.max(lengthMin, Math.ceil(1.5 * (index + 1))));
}

/** Returns a longer copy of a page. */
export function extended<Page extends Int32Array | Float64Array>(page: Page, length: number): Page {
  const larger = new (page.constructor as new (length: number) => Page)(length);
  larger.set(page);
  return larger;
}
