/**
 * Reads consecutive cells of an array (layout.ts) as numbers, for the numeric operations of AROP.
 * Reading a run at a time keeps calls out of the loops over cells and over numbers.
 */
import type { View } from '../../../storage/memory/view.ts';
import { cellBytes, cellKinds, type Decimal, readDecimal } from './layout.ts';

const runMax = 256;
const zeros = 0x3030_3030;

const decimal: Decimal = { digits: 0, fraction: 0 };

export class DecimalRun {
  /** Number i is `digits[i]` × 10^-`fractions[i]`. */
  readonly digits: Float64Array = new Float64Array(runMax);
  readonly fractions: Uint8Array = new Uint8Array(runMax);
  count = 0;

  /**
   * Reads the cells from `from` to `to`, in either direction, and skips the empty ones. Stops at an
   * element that is not a plain decimal, or when the run is full. Returns the number of cells that
   * it has passed.
   */
  read(view: View, cells: number, from: number, to: number): number {
    const { digits, fractions } = this;
    const words = view.words(cells);
    const base = view.base(cells);
    const step = from <= to ? cellBytes : -cellBytes;
    const most = Math.min(runMax, Math.abs(to - from) + 1) | 0;
    const { decimal: decimalKind, text: emptyTextKind } = cellKinds;
    let count = 0;
    let passed = 0;
    for (let at = (base + cellBytes * from) | 0; passed < most; passed++, at = (at + step) | 0) {
      const head = words[at >>> 2];
      const rest = words[(at >>> 2) + 1];
      const kind = head & 0xff;
      const natural = kind > emptyTextKind && kind < decimalKind ? naturalIn(head, rest) : -1;
      if (natural >= 0) {
        digits[count] = natural;
        fractions[count++] = 0;
        continue;
      }
      if (kind === 0) continue;
      if (kind === cellKinds.block) break;
      if (kind === decimalKind) {
        digits[count] = rest * 0x10_0000 + (head >>> 12);
        fractions[count++] = (head >>> 8) & 15;
        continue;
      }
      const length = kind - emptyTextKind;
      if (!readDecimal(view.bytes(cells), at + 1, at + 1 + length, decimal)) break;
      digits[count] = decimal.digits;
      fractions[count++] = decimal.fraction;
    }
    this.count = count;
    return passed;
  }
}

/**
 * Returns the value of a cell with a string of 1 to 7 digits, or -1 if it has other characters. It
 * converts four digits at a time.
 */
function naturalIn(head: number, rest: number): number {
  // Replace the kind with a leading zero, and move the last digit to the end of the cell.
  const first = (head ^ zeros) & ~0xff;
  const shift = 64 - ((head & 0xff) << 3);
  let high = 0;
  let low = first << (shift - 32);
  if (shift < 32) {
    high = first << shift;
    low = ((rest ^ zeros) << shift) | ((first >>> 1) >>> (31 - shift));
  }
  // A byte is above 9 if it has a high bit, or gets one when 6 is added.
  const isText = ((high | low | (high + 0x0606_0606) | (low + 0x0606_0606)) & ~0x0f0f_0f0f) !== 0;
  return isText ? -1 : (Math.imul(10_000, fourDigits(high)) + fourDigits(low)) | 0;
}

/** The first digit is in the lowest byte. */
function fourDigits(word: number): number {
  const pairs = (Math.imul(word, 10) + (word >>> 8)) & 0x00ff_00ff;
  return Math.imul(pairs, (100 << 16) + 1) >>> 16;
}
