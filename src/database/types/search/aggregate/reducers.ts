/**
 * The reducers of GROUPBY. Numeric reducers skip values that are not numbers. QUANTILE and
 * COUNT_DISTINCTISH are exact, so their results do not depend on the order of the rows.
 */
import { asciiUpper } from '../../../../common/base/ascii.ts';
import type { Prng } from '../../../../common/base/prng.ts';
import { refuse } from '../errors.ts';
import { compareValues, isList, numberOf, type Value, valueBytes } from '../expression/value.ts';
import { shown } from '../query/token-stream.ts';
import type { Budget } from './budget.ts';
import { ValueMap } from './value-map.ts';

export interface Reducer {
  /** The properties whose values are passed to `Accumulator.add`. */
  readonly properties: readonly string[];
  /** Creates the reducer's state for one group. */
  create(resources: Resources): Accumulator;
}

export interface Resources {
  readonly budget: Budget;
  readonly groupsMax: number;
  readonly random: Prng;
}

export interface Accumulator {
  /** Adds one row's values of the reducer's properties. A missing value is passed as null. */
  add(value: Value, second: Value): void;
  result(): Value;
}

const sampleSizeMax = 1000;
const setEntryBytes = 48;
const setBytes = 200;

const unary = new Map<string, Reducer['create']>([
  ['SUM', () => new Summary(({ count, sum }) => (count === 0 ? Number.NaN : sum))],
  ['AVG', () => new Summary(({ count, sum }) => sum / count)],
  ['MIN', () => new Summary(({ min }) => min)],
  ['MAX', () => new Summary(({ max }) => max)],
  ['STDDEV', () => new Deviation()],
  ['COUNT_DISTINCT', ({ budget }) => new Distinct(budget, false)],
  ['COUNT_DISTINCTISH', ({ budget }) => new Distinct(budget, false)],
  ['TOLIST', ({ budget }) => new Distinct(budget, true)],
]);

export function parseReducer(written: string, words: readonly string[]): Reducer {
  const name = asciiUpper(written);
  const word = (at: number): string =>
    words[at] ?? refuse('PARSE_ARGS', `Missing arguments for ${name}`);
  const create = unary.get(name);
  if (create !== undefined) return { properties: [word(0)], create };
  switch (name) {
    case 'COUNT':
      if (words.length > 0) refuse('PARSE_ARGS', 'Count accepts 0 values only');
      return { properties: [], create: () => new Count() };
    case 'QUANTILE': {
      const fraction = numberOf(word(1)) ?? inconvertible(name);
      if (fraction < 0 || fraction > 1)
        refuse('PARSE_ARGS', 'Percentage must be between 0.0 and 1.0');
      return { properties: [word(0)], create: ({ budget }) => new Quantile(budget, fraction) };
    }
    case 'RANDOM_SAMPLE': {
      const size = /^\d+$/.test(word(1)) ? Number(word(1)) : inconvertible(name);
      if (size > sampleSizeMax) refuse('PARSE_ARGS', 'Sample size too large');
      return { properties: [word(0)], create: (resources) => new Sample(resources, size) };
    }
    case 'FIRST_VALUE': {
      const isSorted = asciiUpper(words[1] ?? '') === 'BY';
      const properties = isSorted ? [word(0), word(2)] : [word(0)];
      const direction = ['ASC', 'DESC'].indexOf(asciiUpper(words[3] ?? ''));
      const end = isSorted ? 3 + Number(direction >= 0) : 1;
      if (end < words.length) {
        refuse(
          'ARG_UNRECOGNIZED',
          `Unknown argument \`${shown(words[end])}\` at position ${end} for ${name}`,
        );
      }
      return { properties, create: ({ budget }) => new First(budget, direction === 1 ? -1 : 1) };
    }
    default:
      return refuse('REDUCER_NOT_FOUND', `No such reducer: ${shown(written)}`);
  }
}

function inconvertible(name: string): never {
  return refuse(
    'PARSE_ARGS',
    `Bad arguments for ${name}: Could not convert argument to expected type`,
  );
}

class Count implements Accumulator {
  #count = 0;

  add(): void {
    this.#count++;
  }

  result(): Value {
    return this.#count;
  }
}

class Summary implements Accumulator {
  count = 0;
  sum = 0;
  min = Number.POSITIVE_INFINITY;
  max = Number.NEGATIVE_INFINITY;
  readonly #select: (summary: Summary) => number;

  constructor(select: (summary: Summary) => number) {
    this.#select = select;
  }

  add(value: Value): void {
    const number = numberOf(value);
    if (number === undefined) return;
    this.count++;
    this.sum += number;
    if (number < this.min) this.min = number;
    if (number > this.max) this.max = number;
  }

  result(): Value {
    return this.#select(this);
  }
}

/** The sample standard deviation, by Welford's algorithm. */
class Deviation implements Accumulator {
  #count = 0;
  #mean = 0;
  #squares = 0;

  add(value: Value): void {
    if (isList(value)) for (const element of value) this.add(element);
    const number = numberOf(value);
    if (number === undefined) return;
    const difference = number - this.#mean;
    this.#mean += difference / ++this.#count;
    this.#squares += difference * (number - this.#mean);
  }

  result(): Value {
    return this.#count > 1 ? Math.sqrt(this.#squares / (this.#count - 1)) : 0;
  }
}

/** The nearest-rank quantile. */
class Quantile implements Accumulator {
  readonly #budget: Budget;
  readonly #fraction: number;
  readonly #numbers: number[] = [];

  constructor(budget: Budget, fraction: number) {
    this.#budget = budget;
    this.#fraction = fraction;
  }

  add(value: Value): void {
    if (isList(value)) for (const element of value) this.add(element);
    const number = numberOf(value);
    if (number === undefined) return;
    this.#budget.hold(valueBytes(number));
    this.#numbers.push(number);
  }

  result(): Value {
    const count = this.#numbers.length;
    this.#budget.deadline.spend(4 * count);
    const rank = Math.max(1, Math.ceil(this.#fraction * count));
    return new Float64Array(this.#numbers).sort()[rank - 1] ?? Number.NaN;
  }
}

class Distinct implements Accumulator {
  readonly #budget: Budget;
  readonly #isListed: boolean;
  readonly #values = new ValueMap<Value>();

  constructor(budget: Budget, isListed: boolean) {
    budget.hold(setBytes);
    this.#budget = budget;
    this.#isListed = isListed;
  }

  add(value: Value): void {
    if (this.#isListed && isList(value)) for (const element of value) this.add(element);
    else if (value !== null && this.#values.get(value) === undefined) {
      this.#budget.hold(setEntryBytes + 2 * valueBytes(value));
      this.#values.set(value, value);
    }
  }

  result(): Value {
    return this.#isListed ? [...this.#values.items()] : this.#values.size;
  }
}

/** Reservoir sampling. */
class Sample implements Accumulator {
  readonly #resources: Resources;
  readonly #size: number;
  readonly #values: Value[] = [];
  #seen = 0;

  constructor(resources: Resources, size: number) {
    this.#resources = resources;
    this.#size = size;
  }

  add(value: Value): void {
    if (value === null) return;
    const { budget, random } = this.#resources;
    const at = ++this.#seen <= this.#size ? this.#seen - 1 : random.below(this.#seen);
    if (at >= this.#size) return;
    budget.hold(valueBytes(value) - (at < this.#values.length ? valueBytes(this.#values[at]) : 0));
    this.#values[at] = value;
  }

  result(): Value {
    return this.#values;
  }
}

/**
 * FIRST_VALUE: returns the value from the row that sorts first by the BY property (`key`). Rows
 * without that property sort last.
 */
class First implements Accumulator {
  readonly #budget: Budget;
  readonly #sign: number;
  #value: Value | undefined;
  #key: Value = null;

  constructor(budget: Budget, sign: number) {
    this.#budget = budget;
    this.#sign = sign;
  }

  add(value: Value, key: Value): void {
    if (this.#value !== undefined) {
      if (key === null) return;
      if (this.#key !== null && this.#sign * compareValues(key, this.#key) >= 0) return;
    }
    const released = valueBytes(this.#value) + valueBytes(this.#key);
    this.#budget.hold(valueBytes(value) + valueBytes(key) - released);
    this.#value = value;
    this.#key = key;
  }

  result(): Value {
    return this.#value ?? null;
  }
}
