/** A checksum of elements that bounds the work for each, and counts that work. */
import { Checksum } from '../../../common/base/checksum.ts';
import type { Element } from '../../../storage/structures/element.ts';

/** The number of elements in one part of a value. */
export const partElements = 128;
/** The `window` with which elements are read in full. */
export const wholeElements = 0;

const windowBytes = 4096;
/** Reading an element costs about as much as reading this many more of its bytes. */
const elementCost = 64;

export class ElementSum extends Checksum {
  /** The work so far, in bytes. */
  cost = 0;
  /** Selects which 4 KiB of a longer element are read. The leader draws it for each round. */
  window = wholeElements;

  reset(): this {
    this.value = 1;
    return this;
  }

  element({ bytes, end, start }: Pick<Element, 'bytes' | 'start' | 'end'>): this {
    const length = end - start;
    const isWhole = length <= windowBytes || this.window === wholeElements;
    const from = isWhole
      ? start
      : start + windowBytes * (this.window % Math.ceil(length / windowBytes));
    const to = isWhole ? end : Math.min(end, from + windowBytes);
    this.cost += elementCost + to - from;
    return this.word(length).bytes(bytes, from, to);
  }
}
