/**
 * The public types of the data that `load` accepts, and the functions that create the values for
 * which JavaScript has no literal. The package's declarations include this file's.
 */
import { expiringValue, jsonOf, sortedSetOf, timeSeriesOf } from './values.ts';

export type Text = string | number | bigint | Uint8Array;

/** Keys and their values. Use a Map for binary keys. */
export type Data =
  { readonly [key: string]: Value | Expiring } | ReadonlyMap<Text, Value | Expiring>;

/**
 * An array is stored as a list, a Set as a set, an object or Map as a hash, and `Text` as a string.
 */
export type Value =
  | Text
  | readonly Text[]
  | ReadonlySet<Text>
  | { readonly [field: string]: Text }
  | ReadonlyMap<Text, Text>
  | SortedSet
  | Json
  | TimeSeries;

/**
 * An object whose properties are all of type `Field`. Unlike a type with an index signature, this
 * type also accepts objects whose types are declared with `interface`.
 */
export type FieldsOf<Source, Field = Text> = object & { readonly [Name in keyof Source]: Field };

/** Like `Data`, but also accepts objects whose types are declared with `interface`. */
export type DataOf<Source> = object & {
  readonly [Key in keyof Source]: Value | Expiring | FieldsOf<Source[Key]>;
};

export interface SortedSet {
  readonly members: Readonly<Record<string, number>> | ReadonlyMap<Text, number>;
}

export interface Json {
  readonly document: unknown;
}

export interface TimeSeries {
  /** Pairs of a timestamp and a value, in any order. */
  readonly samples: readonly (readonly [time: number | bigint | Date, value: number])[];
  readonly labels?: Readonly<Record<string, string | number>>;
  /** The retention period in milliseconds. By default samples do not expire. */
  readonly retention?: number;
}

export interface Expiring {
  readonly value: Value;
  readonly after: number | Date;
}

/** Creates a sorted set for `load` from members and scores: `sortedSet({ ada: 12, bob: 7 })`. */
export function sortedSet(members: SortedSet['members']): SortedSet;
export function sortedSet<Members extends FieldsOf<Members, number>>(members: Members): SortedSet;
export function sortedSet(members: SortedSet['members']): SortedSet {
  return sortedSetOf(members);
}

/** Creates a JSON document for `load` from anything that `JSON.stringify` accepts. */
export function json(document: unknown): Json {
  return jsonOf(document);
}

/** Creates a time series for `load`: `timeSeries([[1000, 1.5]], { labels: { city: 'Oslo' } })`. */
export function timeSeries(
  samples: TimeSeries['samples'],
  options: Omit<TimeSeries, 'samples'> = {},
): TimeSeries {
  return timeSeriesOf({ ...options, samples });
}

/** Makes a value for `load` expire after a duration (`60_000` or `'1 minute'`) or at a Date. */
export function expiring(value: Value, after: number | string | Date): Expiring;
export function expiring<Hash extends FieldsOf<Hash>>(
  value: Hash,
  after: number | string | Date,
): Expiring;
export function expiring(value: Value, after: number | string | Date): Expiring {
  return expiringValue(value, after);
}
