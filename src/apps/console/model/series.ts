/**
 * Reads a time series for plotting.
 *
 * (1) A plot has at most `pointsMax` points. If a range has more samples than that, the server
 *     aggregates them into buckets.
 * (2) Timestamps have 63 bits, so they are bigints.
 * (3) An empty bucket or a NaN value is represented as null, which is drawn as a gap.
 */

import {
  bytesOf,
  fieldsOf,
  listOf,
  numberOf,
  pairsOf,
  type Reply,
} from '../../../common/replies/reply.ts';
import { day, span, timeOfDay, unknown } from '../../../common/replies/units.ts';
import type { Words } from './edits.ts';

const pointsMax = 500;

/** Both ends are included. */
export interface Period {
  readonly from: bigint;
  readonly to: bigint;
}

interface Rule {
  readonly destination: string;
  readonly aggregator: string;
  readonly bucketMs: number;
}

export interface SeriesInfo {
  readonly samples: number;
  /** Undefined if the series has no samples. */
  readonly extent: Period | undefined;
  readonly retentionMs: number;
  readonly duplicatePolicy: string;
  readonly labels: readonly (readonly [string, string])[];
  readonly source: string | undefined;
  readonly rules: readonly Rule[];
}

export function seriesInfo(reply: Reply): SeriesInfo {
  const fields = fieldsOf(reply);
  const samples = numberOf(fields.get('totalSamples'));
  const [from, to] = ['firstTimestamp', 'lastTimestamp'].map((name) => bytesOf(fields.get(name)));
  const source = fields.get('sourceKey') ?? null;
  return {
    samples,
    extent: samples > 0 && from && to ? { from: BigInt(from), to: BigInt(to) } : undefined,
    retentionMs: numberOf(fields.get('retentionTime')),
    duplicatePolicy: bytesOf(fields.get('duplicatePolicy')) || unknown,
    labels: pairsOf(fields.get('labels')).map(([name, value]) => [bytesOf(name), bytesOf(value)]),
    source: source === null ? undefined : bytesOf(source),
    rules: pairsOf(fields.get('rules')).map(([destination, rule]) => ({
      destination: bytesOf(destination),
      bucketMs: numberOf(listOf(rule)[0]),
      aggregator: bytesOf(listOf(rule)[1]).toLowerCase(),
    })),
  };
}

/**
 * Returns the last `ms` milliseconds of a series, or the whole series if `ms` is 0. The period ends
 * at the latest sample, not at the current time.
 */
export function lastPeriod({ from, to }: Period, ms: number): Period {
  const start = to - BigInt(ms);
  return { from: ms > 0 && start > from ? start : from, to };
}

export interface Points {
  readonly period: Period;
  /** The duration of a bucket, or 0 if the points are the samples themselves. */
  readonly bucketMs: number;
  readonly times: readonly bigint[];
  readonly lines: readonly { readonly name: string; readonly values: (number | null)[] }[];
}

export async function readPoints(
  runOne: (command: Words) => Promise<Reply>,
  key: string,
  period: Period,
): Promise<Points> {
  const { from, to } = period;
  const range = ['TS.RANGE', key, String(from), String(to)];
  const samples = listOf(await runOne([...range, 'COUNT', String(pointsMax + 1)]));
  if (samples.length <= pointsMax) return { period, bucketMs: 0, ...columnsOf(samples, ['value']) };
  const bucket = (to - from) / BigInt(pointsMax) + 1n;
  const names = ['avg', 'max', 'min'];
  const aggregation = ['ALIGN', '-', 'AGGREGATION', names.join(), String(bucket), 'EMPTY'];
  const buckets = listOf(await runOne([...range, ...aggregation]));
  return { period, bucketMs: Number(bucket), ...columnsOf(buckets, names) };
}

function columnsOf(rows: readonly Reply[], names: Words): Pick<Points, 'lines' | 'times'> {
  const valueAt = (row: Reply, at: number): number | null => {
    const value = numberOf(listOf(row)[at]);
    return Number.isFinite(value) ? value : null;
  };
  return {
    times: rows.map((row) => BigInt(bytesOf(listOf(row)[0]))),
    lines: names.map((name, i) => ({ name, values: rows.map((row) => valueAt(row, i + 1)) })),
  };
}

/** Whether a timestamp is before the year 10000. Later ones are displayed as numbers. */
export function isDate(ms: bigint): boolean {
  return ms < 253_402_300_800_000n;
}

export function timestampText(ms: bigint): string {
  if (!isDate(ms)) return String(ms);
  const fraction = ms % 1000n === 0n ? '' : `.${String(ms % 1000n).padStart(3, '0')}`;
  return `${day(Number(ms))} ${timeOfDay(Number(ms))}${fraction}`;
}

/**
 * Formats a label for the time axis. `stepMs` is the interval between labels. Shorter intervals get
 * more precise labels.
 */
export function tickText(ms: number, stepMs: number): string {
  const time = timeOfDay(ms);
  if (stepMs < 1000) return `${time}.${String(Math.round(ms) % 1000).padStart(3, '0')}`;
  if (stepMs < 60_000) return time;
  if (stepMs < 3_600_000) return time.slice(0, 5);
  // Steps of a day or more show only the date. The threshold is 23 hours because that is the length
  // of the day on which daylight saving time starts.
  return stepMs < 23 * 3_600_000 ? `${day(ms).slice(5)} ${time.slice(0, 5)}` : day(ms);
}

export function durationText(ms: number): string {
  return ms < 60_000 && ms % 1000 !== 0 ? `${ms} ms` : span(ms / 1000);
}
