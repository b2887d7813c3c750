/**
 * Checks a second run against the spreads of the first, as they are printed. Ratios are checked if
 * a measurement has any, because absolute values follow the speed of the machine.
 */
import type { Measurement } from './measurement.ts';
import type { Run } from './results.ts';
import { publishedRows } from './slowest.ts';
import {
  amountText,
  ratiosOf,
  ratioText,
  type Summary,
  summaryOf,
  summaryText,
} from './summary.ts';

/**
 * - `within`: the second median is within the first spread.
 * - `overlapping`: only the two spreads overlap.
 * - `unchecked`: the results differ, but they are single observations and state no spread.
 */
export const verdicts = ['within', 'overlapping', 'apart', 'missing', 'unchecked'] as const;

export interface Comparison {
  readonly verdict: (typeof verdicts)[number];
  readonly text: string;
}

export function compareRuns(first: Run, second: Run): Comparison[] {
  return [...first].flatMap(([id, { measurements }]) =>
    publishedRows(id, measurements).flatMap((one): Comparison[] => {
      const all = second.get(id)?.measurements ?? [];
      const other = [...all, ...publishedRows(id, all)].find(({ name }) => name === one.name);
      const others = other && figuresOf(other);
      const text = one.peers === undefined ? amountText : ratioText;
      return [...figuresOf(one)].map(([column, stated]) => {
        const title = `${id}: ${one.name}, ${column}`;
        const found = others?.get(column);
        if (found === undefined) return { verdict: 'missing', text: title };
        const verdict = verdictOf(asPrinted(stated, text), asPrinted(found, text));
        return {
          verdict: verdict === 'apart' && one.own.length === 1 ? 'unchecked' : verdict,
          text: `${title}: ${summaryText(stated, text)}, then ${summaryText(found, text)}`,
        };
      });
    }),
  );
}

function figuresOf(measurement: Measurement): Map<string, Summary> {
  if (measurement.peers !== undefined) return ratiosOf(measurement);
  return new Map([['Starling', summaryOf(measurement.own)]]);
}

function asPrinted({ high, low, median }: Summary, text: (value: number) => string): Summary {
  const round = (value: number): number => Number(text(value).replaceAll(',', ''));
  return { median: round(median), low: round(low), high: round(high) };
}

function verdictOf(stated: Summary, found: Summary): Comparison['verdict'] {
  if (found.median >= stated.low && found.median <= stated.high) return 'within';
  return found.low <= stated.high && found.high >= stated.low ? 'overlapping' : 'apart';
}
