/**
 * Limits the size of one query's result, which can be far larger than the stored data. Compressed
 * samples can take a hundred times more memory once decoded. With the EMPTY option, just two
 * samples can produce any number of buckets.
 */
import { refuse } from './command-support.ts';

const valuesMax = 20_000_000;
const emptyValuesMax = 2_000_000;
const seriesBytesMax = 512 * 1024 * 1024;
/** The heap memory that each series in a result uses, excluding its key and labels. */
const seriesOverheadBytes = 512;

export class ResultBudget {
  #values = 0;
  #emptyValues = 0;
  #seriesBytes = 0;

  spend(values: number): void {
    this.#values += values;
    if (this.#values > valuesMax) exceeded(`${valuesMax} values`);
  }

  /** Counts a series whose key and labels take `bytes` in the reply. */
  spendOnSeries(bytes: number): void {
    this.#seriesBytes += seriesOverheadBytes + bytes;
    if (this.#seriesBytes <= seriesBytesMax) return;
    refuse('the result has more than 512 MiB of keys and labels; use a narrower filter');
  }

  /**
   * Counts the values of empty buckets. Call this before producing the buckets. The same values
   * must also be counted with `spend`.
   */
  spendOnEmpty(values: number): void {
    this.#emptyValues += values;
    if (this.#emptyValues > emptyValuesMax) exceeded(`${emptyValuesMax} values of empty buckets`);
  }
}

function exceeded(limit: string): never {
  return refuse(`the result has more than ${limit}; use COUNT, a shorter range or larger buckets`);
}
