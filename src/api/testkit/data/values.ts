/**
 * Converts plain JavaScript values to an in-memory RDB file.
 *
 *   string, number, bigint, bytes   a string
 *   array                           a list
 *   Set                             a set
 *   object, Map                     a hash
 *   sortedSet({ ada: 1 })           a sorted set
 *   json({ tags: ['a'] })           a JSON document
 *   timeSeries([[1000, 1.5]])       a time series
 *   expiring(value, 60_000)         the same value, with a time to live
 *
 * (1) A value that has no Redis type is rejected before anything is loaded. The error names its
 *     key.
 */
import { isDate, isMap, isSet, isUint8Array } from 'node:util/types';
import type { ByteSink } from '../../../database/persistence/rdb/byte-sink.ts';
import { ModuleOutput } from '../../../database/persistence/rdb/module-codec.ts';
import { RdbOutput } from '../../../database/persistence/rdb/rdb-output.ts';
import { opcodes, valueTypes } from '../../../database/persistence/rdb/types.ts';
import { jsonTextEncoding } from '../../../database/types/json/descriptor.ts';
import { milliseconds } from '../test-clock.ts';
import type { Data, Expiring, Json, SortedSet, Text, TimeSeries, Value } from './helpers.ts';
import { writeTimeSeries } from './time-series.ts';

const header = 'REDIS0011';
/**
 * The key that tags the results of `sortedSet`, `json`, `timeSeries` and `expiring`. It is a global
 * symbol, because a test runner may load several copies of this module.
 */
const kind = Symbol.for('starling.value');

interface Tagged {
  readonly [kind]?: 'sortedSet' | 'json' | 'timeSeries' | 'expiring';
}

export function sortedSetOf(members: SortedSet['members']): SortedSet {
  return Object.assign({ members }, { [kind]: 'sortedSet' as const });
}

export function jsonOf(document: unknown): Json {
  return Object.assign({ document }, { [kind]: 'json' as const });
}

export function timeSeriesOf(series: TimeSeries): TimeSeries {
  return Object.assign(series, { [kind]: 'timeSeries' as const });
}

export function expiringValue(value: Expiring['value'], ttl: number | string | Date): Expiring {
  const after = typeof ttl === 'string' ? milliseconds('expiring', ttl) : ttl;
  return Object.assign({ value, after }, { [kind]: 'expiring' as const });
}

/** Returns the data set as an RDB file. Relative TTLs count from `nowMs`. */
export function rdbOf(data: Data, database: number, nowMs: number): Uint8Array {
  const pieces: Uint8Array[] = [];
  const sink: ByteSink = {
    write: (bytes, start, end) => void pieces.push(bytes.slice(start, end)),
  };
  const output = new RdbOutput(sink, { compresses: false, sums: false });
  output.text(header);
  output.byte(opcodes.selectDb);
  output.length(database);
  const writer = new ValueWriter(output, nowMs);
  for (const [key, value] of entriesOf(data)) writer.key(key, value);
  output.byte(opcodes.end);
  output.checksum();
  return Buffer.concat(pieces);
}

class ValueWriter {
  readonly #output: RdbOutput;
  readonly #nowMs: number;
  /** The key and field being written, for error messages. */
  #place = '';

  constructor(output: RdbOutput, nowMs: number) {
    this.#output = output;
    this.#nowMs = nowMs;
  }

  key(key: Text, given: Value | Expiring): void {
    this.#place = String(key);
    const value = isTagged(given, 'expiring') ? this.#expiring(given) : given;
    const name = this.#bytes(key);
    if (typeof value !== 'object' || value === null || isUint8Array(value)) {
      this.#begin(valueTypes.string, name);
      this.#string(this.#bytes(value));
    } else if (isTagged(value, 'sortedSet')) this.#sortedSet(name, value);
    else if (isTagged(value, 'json')) this.#json(name, value);
    else if (isTagged(value, 'timeSeries')) this.#timeSeries(name, value);
    else if (Array.isArray(value)) this.#list(name, value);
    else if (isSet(value)) this.#set(name, value as ReadonlySet<Text>);
    else this.#hash(name, value as Exclude<typeof value, readonly Text[] | ReadonlySet<Text>>);
  }

  #expiring({ after, value }: Expiring): Value {
    const atMs = isDate(after) ? after.getTime() : this.#nowMs + after;
    if (!Number.isSafeInteger(atMs) || atMs <= 0) {
      throw new TypeError(`load: ${this.#place}: invalid time to live: ${after}`);
    }
    this.#output.byte(opcodes.expiryMs);
    this.#output.int64(atMs | 0, Math.floor(atMs / 2 ** 32));
    return value;
  }

  #begin(type: number, name: Uint8Array): void {
    this.#output.byte(type);
    this.#string(name);
  }

  #list(name: Uint8Array, values: readonly Text[]): void {
    const elements = values.map((value) => this.#bytes(value));
    if (elements.length === 0) this.#refuse('an empty array');
    this.#begin(valueTypes.list, name);
    this.#output.length(elements.length);
    for (const element of elements) this.#string(element);
  }

  #set(name: Uint8Array, values: ReadonlySet<Text>): void {
    const members = this.#distinct([...values].map((value) => [value, undefined] as const));
    if (members.length === 0) this.#refuse('an empty Set');
    this.#begin(valueTypes.set, name);
    this.#output.length(members.length);
    for (const [member] of members) this.#string(member);
  }

  #hash(name: Uint8Array, value: Extract<Value, object>): void {
    const isPlain = isMap(value) || isPlainObject(value);
    if (!isPlain) this.#refuse(describe(value));
    const given = entriesOf(value as Readonly<Record<string, Text>> | ReadonlyMap<Text, Text>);
    const key = this.#place;
    const fields = this.#distinct(given).map(([field, text]) => {
      this.#place = `${key}: ${Buffer.from(field).toString()}`;
      return [field, this.#bytes(text)] as const;
    });
    this.#place = key;
    if (fields.length === 0) this.#refuse('an empty object');
    this.#begin(valueTypes.hash, name);
    this.#output.length(fields.length);
    for (const [field, text] of fields) {
      this.#string(field);
      this.#string(text);
    }
  }

  #sortedSet(name: Uint8Array, { members }: SortedSet): void {
    const scored = this.#distinct(entriesOf(members));
    if (scored.length === 0) this.#refuse('an empty sorted set');
    this.#begin(valueTypes.zset2, name);
    this.#output.length(scored.length);
    for (const [member, score] of scored) {
      if (typeof score !== 'number' || Number.isNaN(score)) this.#refuse(`the score ${score}`);
      this.#string(member);
      this.#output.double(score);
    }
  }

  #json(name: Uint8Array, { document }: Json): void {
    let text: string | undefined;
    try {
      text = JSON.stringify(document);
    } catch (cause) {
      throw new TypeError(`load: ${this.#place}: the value cannot be converted to JSON`, { cause });
    }
    const bytes = this.#bytes(text);
    const module = new ModuleOutput(this.#output);
    this.#begin(valueTypes.module, name);
    module.id(jsonTextEncoding);
    module.string(bytes, 0, bytes.length);
    module.end();
  }

  #timeSeries(name: Uint8Array, series: TimeSeries): void {
    this.#begin(valueTypes.module, name);
    writeTimeSeries(new ModuleOutput(this.#output), series, (what) => this.#refuse(what));
  }

  /** Removes entries whose names encode to the same bytes, such as 1 and '1'. The last one wins. */
  #distinct<T>(entries: Iterable<readonly [Text, T]>): (readonly [Uint8Array, T])[] {
    const found = new Map<string, readonly [Uint8Array, T]>();
    for (const [name, value] of entries) {
      const bytes = this.#bytes(name);
      found.set(Buffer.from(bytes).toString('latin1'), [bytes, value]);
    }
    return [...found.values()];
  }

  #string(bytes: Uint8Array): void {
    this.#output.length(bytes.length);
    this.#output.raw(bytes, 0, bytes.length);
  }

  #bytes(value: unknown): Uint8Array {
    if (isUint8Array(value)) return value;
    if (typeof value === 'string') return Buffer.from(value);
    if (typeof value === 'number' || typeof value === 'bigint') return Buffer.from(String(value));
    return this.#refuse(describe(value));
  }

  #refuse(what: string): never {
    throw new TypeError(`load: ${this.#place}: ${what} cannot be stored`);
  }
}

function entriesOf<T>(
  data: Readonly<Record<string, T>> | ReadonlyMap<Text, T>,
): Iterable<readonly [Text, T]> {
  return isMap(data) ? data : Object.entries(data as Readonly<Record<string, T>>);
}

function isTagged(value: unknown, as: 'expiring'): value is Expiring;
function isTagged(value: unknown, as: 'json'): value is Json;
function isTagged(value: unknown, as: 'timeSeries'): value is TimeSeries;
function isTagged(value: unknown, as: 'sortedSet'): value is SortedSet;
function isTagged(value: unknown, as: Tagged[typeof kind]): boolean {
  return typeof value === 'object' && value !== null && (value as Tagged)[kind] === as;
}

/** Returns true for a plain object, even one from another realm such as a Jest sandbox. */
function isPlainObject(value: object): boolean {
  const prototype: unknown = Object.getPrototypeOf(value);
  return prototype === null || Object.getPrototypeOf(prototype) === null;
}

function describe(value: unknown): string {
  if (typeof value !== 'object' || value === null) return String(value);
  return `a value of type ${value.constructor?.name ?? 'object'}`;
}
