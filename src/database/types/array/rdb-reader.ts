/**
 * Reads arrays in the RDB format of Redis 8.8 (docs/formats/rdb.md).
 *
 * (1) Each call of `step` reads either the header or one element with its index. If the input ends
 *     partway through, the caller rewinds and repeats the call when more bytes have arrived.
 * (2) If an index occurs twice, the last value wins, as in Redis.
 */
import { uint64Max } from '../../../common/base/integer.ts';
import { writeInt64, writeShortDouble } from '../../../common/base/number.ts';
import { encodings, rootOf } from '../../../storage/values/value.ts';
import { missing, type RdbInput, RdbString } from '../../persistence/rdb/rdb-input.ts';
import { more, type ValueBuilder, whole } from '../../persistence/rdb/value-builder.ts';
import { indexOfHalves } from './cursor.ts';
import { arraysOf, arrayTag } from './tag.ts';

/** The tag before each value. A short string has up to 7 bytes. */
export const arrayTags = { string: 0, integer: 1, double: 2, shortString: 3 } as const;

const valueBytes = 8;
const point = 0x2e;
const zero = 0x30;
const letterE = 0x65;

export class ArrayReader {
  readonly #builder: ValueBuilder;
  readonly #input: RdbInput;
  readonly #value = new RdbString();
  /** Remaining elements; -1 before the count is read. */
  #left = -1;

  constructor(builder: ValueBuilder, input: RdbInput) {
    this.#builder = builder;
    this.#input = input;
  }

  begin(): void {
    this.#left = -1;
  }

  /**
   * Reads the header or one element. Returns `more` if the array continues, `whole` if it is
   * complete, `missing` if more input is needed, or `broken` if the input is invalid.
   */
  step(): number {
    if (this.#left < 0) return this.#head();
    const outcome = this.#element();
    if (outcome !== more) return outcome;
    this.#left--;
    return this.#left === 0 ? whole : more;
  }

  #head(): number {
    const input = this.#input;
    const arrays = arraysOf(this.#builder.host.values);
    const count = input.length();
    if (count < 0) return count;
    if (count === 0) return input.fail('Empty array (count == 0) is invalid');
    const hasInserted = input.length();
    if (hasInserted < 0) return hasInserted;
    if (hasInserted > 1) return input.fail(`Invalid array insert_idx_flag ${hasInserted}`);
    const outcome = hasInserted === 1 ? input.unsigned() : 0;
    if (outcome < 0) return outcome;
    const root = arrays.create();
    if (hasInserted === 1) arrays.setInserted(root, this.#number());
    this.#builder.createCollection(arrayTag, encodings.registered, root);
    this.#left = count;
    return more;
  }

  /** Returns the number that `input.unsigned` last read. */
  #number(): number | bigint {
    const { high, low } = this.#input;
    return indexOfHalves(low, high);
  }

  #element(): number {
    const input = this.#input;
    const { arena, values } = this.#builder.host;
    const outcome = input.unsigned();
    if (outcome < 0) return outcome;
    const index = this.#number();
    if (input.isEncoded || index === uint64Max) return input.fail(`Invalid array index ${index}`);
    const tag = input.length();
    if (tag < 0) return tag;
    const valueOutcome = this.#read(tag);
    if (valueOutcome < 0) return valueOutcome;
    const { bytes, end, start } = this.#value;
    arraysOf(values).set(rootOf(arena, this.#builder.ref), index, bytes, start, end);
    return more;
  }

  #read(tag: number): number {
    const input = this.#input;
    const value = this.#value;
    if (tag === arrayTags.string || tag === arrayTags.shortString) return input.string(value);
    if (tag !== arrayTags.integer && tag !== arrayTags.double) {
      return input.fail(`Unknown array element type_tag ${tag}`);
    }
    if (!input.has(valueBytes)) return missing;
    value.own(textBytesMax);
    if (tag === arrayTags.integer) {
      value.end = writeInt64(input.int32(0), input.int32(4), value.bytes, 0);
      input.at += valueBytes;
    } else {
      value.end = writeFraction(input.double(), value.bytes);
    }
    return more;
  }
}

/** Enough bytes for the text of any double, plus the `.0` that is appended to a whole number. */
const textBytesMax = 40;

/** Formats a double that was originally written with a decimal point. Returns the length. */
function writeFraction(value: number, target: Uint8Array): number {
  const end = writeShortDouble(value, target, 0);
  const isWhole = Number.isInteger(value) && !target.subarray(0, end).includes(letterE);
  if (!isWhole) return end;
  target[end] = point;
  target[end + 1] = zero;
  return end + 2;
}
