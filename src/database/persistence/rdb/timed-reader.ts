/**
 * Reads hashes with field TTLs and sets with member TTLs, in every RDB layout
 * (docs/formats/rdb.md). A member is laid out like a field without a value.
 *
 * Each call of `step` reads one unit of input. A unit is the header, one field with its value and
 * expiry time, or a whole listpack.
 */
import { unreachable } from '../../../common/base/assert.ts';
import { joinInt64 } from '../../../common/base/number.ts';
import { Element } from '../../../storage/structures/element.ts';
import { firstAt, integerAt, readOne } from '../../../storage/structures/listpack.ts';
import { acceptListpack } from '../../../storage/structures/listpack-check.ts';
import { encodings, types } from '../../../storage/values/value.ts';
import { missing, type RdbInput, RdbString } from './rdb-input.ts';
import { type TimedType, valueTypes } from './types.ts';
import { empty, more, type ValueBuilder, whole } from './value-builder.ts';

const int64Bytes = 8;
/** The latest expiry time that Redis accepts (EB_EXPIRE_TIME_MAX). */
const timeMax = 2 ** 48 - 1;
const noTime = 0;
/** Valkey's marker for a field without a TTL. */
const valkeyNoTime = -1;

interface Bytes {
  readonly bytes: Uint8Array;
  readonly start: number;
  readonly end: number;
}

export class TimedReader {
  readonly #builder: ValueBuilder;
  readonly #input: RdbInput;
  readonly #field = new RdbString();
  readonly #value = new RdbString();
  readonly #fieldEntry = new Element();
  readonly #valueEntry = new Element();
  /** Remaining fields; -1 before the count is read. */
  #left = -1;
  /** The earliest expiry time. In the `hashTimed` layout, field expiry times are relative to it. */
  #firstMs = 0;
  #isSet = false;

  constructor(builder: ValueBuilder, input: RdbInput) {
    this.#builder = builder;
    this.#input = input;
  }

  begin(): void {
    this.#left = -1;
  }

  /**
   * Reads one unit. Returns `more` (further units follow), `whole` (finished), `empty` (no fields),
   * `missing` (more input is needed) or `broken` (invalid input).
   */
  step(type: TimedType): number {
    this.#isSet = type === valueTypes.setTimed || type === valueTypes.setListpackTimed;
    switch (type) {
      case valueTypes.setTimed:
      case valueTypes.hashTimed:
      case valueTypes.hashTimedEarly:
      case valueTypes.hashTimedValkey: {
        if (this.#left < 0) return this.#head(type);
        const outcome = this.#one(type);
        if (outcome !== more) return outcome;
        this.#left--;
        return this.#left === 0 ? whole : more;
      }
      case valueTypes.setListpackTimed:
      case valueTypes.hashListpackTimed:
      case valueTypes.hashListpackTimedEarly:
        return this.#listpack(type);
      default:
        return unreachable(type);
    }
  }

  #head(type: TimedType): number {
    const input = this.#input;
    if (type === valueTypes.hashTimed || this.#isSet) {
      if (!input.has(int64Bytes)) return missing;
      this.#firstMs = this.#time();
      if (this.#firstMs < 0 || this.#firstMs > timeMax + 1) {
        return input.fail(`${this.#noun} read invalid minExpire value`);
      }
    }
    const count = input.length();
    if (count < 0) return count;
    if (count === 0) return empty;
    this.#left = count;
    this.#create(count);
    return more;
  }

  get #noun(): string {
    return this.#isSet ? 'Set' : 'Hash';
  }

  #create(count: number): void {
    const { tables, values } = this.#builder.host;
    const { hashes } = values;
    const isSmall = !this.#isSet && count <= hashes.maxListpackEntries;
    const root = isSmall ? hashes.create() : tables.createFor(this.#input.plausibleCount(count));
    const encoding = isSmall ? encodings.listpack : encodings.table;
    this.#builder.createCollection(this.#isSet ? types.set : types.hash, encoding, root);
  }

  #one(type: TimedType): number {
    const input = this.#input;
    let atMs = noTime;
    if (type !== valueTypes.hashTimedValkey) {
      const length = input.length();
      if (length < 0) return length;
      const isRelative = (type === valueTypes.hashTimed || this.#isSet) && length !== noTime;
      atMs = isRelative ? this.#firstMs + length - 1 : length;
    }
    const outcome = input.string(this.#field);
    if (outcome < 0) return outcome;
    const valueOutcome = this.#isSet ? more : input.string(this.#value);
    if (valueOutcome < 0) return valueOutcome;
    if (type === valueTypes.hashTimedValkey) {
      if (!input.has(int64Bytes)) return missing;
      atMs = this.#time();
      if (atMs === valkeyNoTime) atMs = noTime;
      // The limit is thousands of years away, so clamping is harmless.
      else if (atMs > timeMax) atMs = timeMax;
    }
    if (atMs < 0 || atMs > timeMax) return input.fail(`invalid expireAt time: ${atMs}`);
    if (this.#add(this.#field, this.#value, atMs)) return more;
    return input.fail(`Duplicate ${this.#isSet ? 'set members' : 'hash fields'} detected`);
  }

  /** Reads a listpack of (field, value, expiry time) or (member, expiry time) tuples. */
  #listpack(type: TimedType): number {
    const input = this.#input;
    const isLate = type !== valueTypes.hashListpackTimedEarly;
    const entriesPerField = this.#isSet ? 2 : 3;
    // Skip the earliest expiry time, which the listpack also contains.
    if (isLate && input.skip(int64Bytes) < 0) return missing;
    const packed = this.#field;
    const outcome = input.string(packed);
    if (outcome < 0) return outcome;
    const count = acceptListpack(packed);
    if (count === 0) return empty;
    const { arena, values } = this.#builder.host;
    const isWhole = count > 0 && count % entriesPerField === 0;
    if (!isWhole) return input.fail(`${this.#noun} listpack integrity check failed.`);
    this.#create(count / entriesPerField);
    const ref = values.listpacks.adopt(packed.bytes, packed.start, packed.end);
    const isGood = this.#entries(ref, count / entriesPerField);
    arena.free(ref);
    return isGood ? whole : input.fail(`${this.#noun} listpack integrity check failed.`);
  }

  #entries(listpack: number, fields: number): boolean {
    const { arena } = this.#builder.host;
    let at = firstAt(arena, listpack);
    for (let i = 0; i < fields; i++) {
      const valueAt = readOne(arena, listpack, at, this.#fieldEntry);
      const timeAt = this.#isSet ? valueAt : readOne(arena, listpack, valueAt, this.#valueEntry);
      const atMs = integerAt(arena, listpack, timeAt);
      if (!(atMs >= 0 && atMs <= timeMax)) return false;
      if (!this.#add(this.#fieldEntry, this.#valueEntry, atMs)) return false;
      at = readOne(arena, listpack, timeAt, this.#valueEntry);
    }
    return true;
  }

  /** Returns false if the field is a duplicate. */
  #add(field: Bytes, value: Bytes, atMs: number): boolean {
    const { hashes, memberTimes, sets } = this.#builder.host.values;
    const { ref } = this.#builder;
    const { bytes, end, start } = field;
    if (!this.#isSet) {
      return atMs === noTime
        ? hashes.set(ref, bytes, start, end, value.bytes, value.start, value.end)
        : hashes.setTimed(ref, bytes, start, end, value.bytes, value.start, value.end, atMs);
    }
    const isNew = sets.add(ref, bytes, start, end);
    if (isNew && atMs !== noTime) memberTimes.setTime(ref, bytes, start, end, atMs);
    return isNew;
  }

  #time(): number {
    const input = this.#input;
    const atMs = joinInt64(input.int32(0), input.int32(4));
    input.at += int64Bytes;
    return atMs;
  }
}
