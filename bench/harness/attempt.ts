/**
 * Runs the measurement for each row of the benchmark report separately, so that a failure in one
 * row does not affect the others.
 */
import { type BenchOptions, isWanted } from './options.ts';
import type { Figure, RowResult } from './report.ts';

/** Measures one row. An error becomes the row's result. */
export type Attempt = (name: string, measure: () => Promise<RowResult>) => Promise<RowResult>;

export interface FigureRow {
  readonly row: string;
  readonly measure: () => Promise<readonly Figure[]>;
}

/** Measures the rows that the `--rows` option selects. */
export async function measureFigures(
  { rows: wanted }: Pick<BenchOptions, 'rows'>,
  rows: readonly FigureRow[],
  attempt: Attempt,
): Promise<RowResult[]> {
  const results: RowResult[] = [];
  for (const { measure, row } of rows) {
    if (!isWanted(wanted, row)) continue;
    results.push(await attempt(row, async () => ({ is: 'figures', figures: await measure() })));
  }
  return results;
}
