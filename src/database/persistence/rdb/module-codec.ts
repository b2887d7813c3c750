/**
 * The encoding that Redis modules use for their values and auxiliary data: a 64-bit module ID,
 * then items that are each preceded by a tag, then an end tag (docs/formats/rdb.md).
 */
import { bigintOf, hiOf, hiOfBigint, loOf, loOfBigint } from '../../../common/base/number.ts';
import type { ModuleItem } from '../../../storage/keyspace/auxiliary.ts';
import type { Element } from '../../../storage/structures/element.ts';
import { missing, type RdbInput, RdbString } from './rdb-input.ts';
import type { RdbOutput } from './rdb-output.ts';

export const itemTags = { end: 0, signed: 1, unsigned: 2, float: 3, double: 4, string: 5 } as const;

/** A module ID is nine characters of 6 bits each, followed by a version of 10 bits. */
export interface ModuleId {
  readonly name: string;
  readonly version: number;
}

const alphabet = 'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_';
const nameLength = 9;
const versionBits = 10n;
const floatBytes = 4;
const doubleBytes = 8;
const floats = new Float32Array(1);
const floatBits = new Int32Array(floats.buffer);

/** Reads a module ID. Returns `missing` if bytes are still to come, or `broken` if invalid. */
export function readModuleId(input: RdbInput): ModuleId | number {
  const outcome = input.unsigned();
  if (outcome < 0) return outcome;
  const id = BigInt.asUintN(64, bigintOf(input.low, input.high));
  let name = '';
  for (let i = 0, rest = id >> versionBits; i < nameLength; i++, rest >>= 6n) {
    name = alphabet[Number(rest & 63n)] + name;
  }
  return { name, version: Number(BigInt.asUintN(Number(versionBits), id)) };
}

/**
 * Reads tagged items. Every method returns a negative code if it cannot read its item: `missing` if
 * the bytes have not arrived yet, or `broken` if they are invalid.
 */
export class ModuleInput {
  readonly input: RdbInput;
  /** The result of the last `double()`. */
  value = Number.NaN;
  /** The result of the last `item()`; undefined for the end tag. */
  lastItem: ModuleItem | undefined;
  readonly #text = new RdbString();

  constructor(input: RdbInput) {
    this.input = input;
  }

  /**
   * Reads an unsigned integer. The result is rounded if it is above 2^53, but `input.low` and
   * `input.high` hold the exact 32-bit halves.
   */
  unsigned(): number {
    const { input } = this;
    let outcome = this.#expect(itemTags.unsigned, 'an integer');
    if (outcome >= 0) outcome = input.unsigned();
    return outcome < 0 ? outcome : (input.high >>> 0) * 2 ** 32 + (input.low >>> 0);
  }

  /** Reads a double into `value`. */
  double(): number {
    const outcome = this.#expect(itemTags.double, 'a double');
    if (outcome < 0) return outcome;
    if (!this.input.has(doubleBytes)) return missing;
    this.value = this.input.double();
    return 0;
  }

  string(target: RdbString): number {
    const outcome = this.#expect(itemTags.string, 'a string');
    return outcome < 0 ? outcome : this.input.string(target);
  }

  end(): number {
    return this.#expect(itemTags.end, 'the end tag');
  }

  /** Reads an item of any kind into `lastItem`. A string is valid until the next read. */
  item(): number {
    const { input } = this;
    const tag = input.length();
    this.lastItem = undefined;
    if (tag <= itemTags.end) return tag;
    switch (tag) {
      case itemTags.signed:
      case itemTags.unsigned: {
        const outcome = input.unsigned();
        this.lastItem = BigInt.asUintN(64, bigintOf(input.low, input.high));
        return outcome;
      }
      case itemTags.float:
        if (!input.has(floatBytes)) return missing;
        floatBits[0] = input.int32(0);
        this.lastItem = floats[0];
        return input.skip(floatBytes);
      case itemTags.double:
        if (!input.has(doubleBytes)) return missing;
        this.lastItem = input.double();
        return 0;
      case itemTags.string: {
        const text = this.#text;
        const outcome = input.string(text);
        this.lastItem = text.bytes.subarray(text.start, text.end);
        return outcome;
      }
      default:
        return input.fail(`Unknown tag ${tag} in module data`);
    }
  }

  #expect(tag: number, what: string): number {
    const found = this.input.length();
    if (found < 0) return found;
    return found === tag ? 0 : this.input.fail(`Invalid module data: expected ${what}`);
  }
}

export class ModuleOutput {
  readonly output: RdbOutput;

  constructor(output: RdbOutput) {
    this.output = output;
  }

  id({ name, version }: ModuleId): void {
    let id = 0n;
    for (const character of name) id = (id << 6n) | BigInt(alphabet.indexOf(character));
    id = (id << versionBits) | BigInt(version);
    this.output.unsigned(loOfBigint(id), hiOfBigint(id));
  }

  /** Writes a safe integer. A negative value is stored in two's complement, as in Redis. */
  unsigned(value: number): void {
    this.unsigned64(loOf(value), hiOf(value));
  }

  unsigned64(low: number, high: number): void {
    this.output.byte(itemTags.unsigned);
    this.output.unsigned(low, high);
  }

  double(value: number): void {
    this.output.byte(itemTags.double);
    this.output.double(value);
  }

  string(bytes: Uint8Array, start: number, end: number): void {
    this.output.byte(itemTags.string);
    this.output.string(bytes, start, end);
  }

  element(element: Element): void {
    this.output.byte(itemTags.string);
    this.output.element(element);
  }

  item(item: ModuleItem): void {
    if (typeof item === 'bigint') this.unsigned64(loOfBigint(item), hiOfBigint(item));
    else if (typeof item === 'number') this.double(item);
    else this.string(item, 0, item.length);
  }

  end(): void {
    this.output.byte(itemTags.end);
  }
}
