/**
 * Reduces the samples of a measurement to medians and spreads. A ratio is computed for each round,
 * in the direction in which a value above 1 means that Starling is better.
 */
import { median, percentile } from '../harness/statistics.ts';
import { type Measurement, record } from './measurement.ts';

/** The median of the rounds, with their 10th and 90th percentiles. */
export interface Summary {
  readonly median: number;
  readonly low: number;
  readonly high: number;
}

export function summaryOf(samples: readonly number[]): Summary {
  const sorted = [...samples].sort((a, b) => a - b);
  return { median: median(sorted), low: percentile(sorted, 10), high: percentile(sorted, 90) };
}

/** Returns the ratio to each peer. */
export function ratiosOf({ better, own, peers = {} }: Measurement): Map<string, Summary> {
  const ratio = (peer: number, round: number): number =>
    better === 'higher' ? own[round] / peer : peer / own[round];
  return new Map(Object.entries(peers).map(([name, peer]) => [name, summaryOf(peer.map(ratio))]));
}

export function ratioText(value: number): string {
  return value.toFixed(value < 0.01 ? 4 : 2);
}

/** Rounds to three significant digits, and to two below 10. */
export function amountText(value: number): string {
  return value.toLocaleString('en-US', { maximumSignificantDigits: Math.abs(value) < 10 ? 2 : 3 });
}

function withUnit(text: string, unit: string): string {
  return /^[a-zµ]/i.test(unit) ? `${text} ${unit}` : text + unit;
}

/** Leaves out a spread that rounds to a single value. */
export function summaryText(summary: Summary, text = ratioText, unit = '×'): string {
  const [low, high] = [text(summary.low), text(summary.high)];
  return withUnit(text(summary.median), unit) + (low === high ? '' : ` (${low}–${high})`);
}

/** Gives a multiple, such as "× maxmemory", in percent, so that it is not taken for a ratio. */
export function ownText({ own, unit }: Measurement): string {
  const samples = unit.startsWith('× ') ? own.map((multiple) => 100 * multiple) : own;
  return summaryText(summaryOf(samples), amountText, unit.replace(/^× /, '% of '));
}

/** Records a measurement and prints it. */
export function report(measurement: Measurement): void {
  record(measurement);
  const ratios = [...ratiosOf(measurement)].map(([peer, ratio]) => `${peer} ${summaryText(ratio)}`);
  console.log(`${measurement.name}: ${[ownText(measurement), ...ratios].join(', ')}`);
}
