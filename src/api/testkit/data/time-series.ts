/**
 * Writes a time series that was passed to `load` as an RDB module value. It uses version 1 of the
 * time series format, which lists the samples one by one, so the chunk encoder is not needed here.
 */
import { isDate } from 'node:util/types';
import type { ModuleOutput } from '../../../database/persistence/rdb/module-codec.ts';
import type { TimeSeries } from './helpers.ts';

const encoding = { name: 'TSDB-TYPE', version: 1 };
/** Version 1 of the format stores the chunk size in units of 16 bytes. */
const chunkUnits = 256;
const compressed = 2;

/**
 * Writes the series. If part of it is invalid, calls `refuse` with a description of that part.
 * `refuse` must throw.
 */
export function writeTimeSeries(
  output: ModuleOutput,
  { labels = {}, retention = 0, samples }: TimeSeries,
  refuse: (what: string) => never,
): void {
  const integer = (what: string, given: number | bigint | Date): bigint => {
    const value = isDate(given) ? given.getTime() : given;
    const isInteger = typeof value === 'bigint' || Number.isSafeInteger(value);
    const isValid = isInteger && value >= 0 && value < 2n ** 63n;
    return isValid ? BigInt(value) : refuse(`the ${what} ${given}`);
  };
  const sorted = samples
    .map(([time, value]) => [integer('timestamp', time), value] as const)
    .sort(([a], [b]) => Number(a - b));
  output.id(encoding);
  output.item(new Uint8Array(0));
  output.item(integer('retention', retention));
  output.unsigned(chunkUnits);
  output.unsigned(compressed);
  output.unsigned(Object.keys(labels).length);
  for (const [name, value] of Object.entries(labels)) {
    if (name === '' || !/^[^(),]+$/.test(`${value}`)) refuse(`the label '${name}=${value}'`);
    output.item(Buffer.from(name));
    output.item(Buffer.from(`${value}`));
  }
  // There are no compaction rules.
  output.unsigned(0);
  output.unsigned(sorted.length);
  for (const [i, [time, value]] of sorted.entries()) {
    if (time === sorted[i - 1]?.[0]) refuse(`a second sample at ${time}`);
    if (typeof value !== 'number') refuse(`the sample value ${value}`);
    output.item(time);
    output.double(value);
  }
  output.end();
}
