/** Judges and formats the costs of a step at two sizes. */
import { table } from '../harness/report.ts';
import type { Cost } from './measure.ts';

export interface Result {
  readonly dimension: string;
  readonly small: Cost;
  readonly large: Cost;
}

type Costs = Pick<Result, 'small' | 'large'>;

const factorRatioMax = 2;
const speedMin = 0.5;
const nameLengthMax = 70;

const ownFactor = ({ large, small }: Costs): number => large.ownUs / small.ownUs;
/** NaN if the peer lacks the command. */
const peerFactor = ({ large, small }: Costs): number => large.peerUs / small.peerUs;
const speed = ({ ownUs, peerUs }: Cost): number => peerUs / ownUs;

export function faultsOf(costs: Costs): string[] {
  const { large, small } = costs;
  const faults: string[] = [];
  if (ownFactor(costs) > factorRatioMax * Math.max(1, peerFactor(costs) || 1)) faults.push('grows');
  if (large.isRepeated && Math.min(speed(small), speed(large)) < speedMin) faults.push('slow');
  return faults;
}

export function resultsText(results: readonly Result[]): string {
  const heads = ['Dimension', 'Step', 'µs, small', 'µs, large', 'Factor', "Redis's factor"];
  const rows = results.map((result) => {
    const { dimension, large, small } = result;
    const numbers = [small.ownUs, large.ownUs, ownFactor(result), peerFactor(result)];
    const cells = [...numbers, speed(small), speed(large)].map((value) =>
      Number.isNaN(value) ? '' : `${Number(value.toPrecision(2))}`,
    );
    return [dimension, large.name.slice(0, nameLengthMax), ...cells, faultsOf(result).join(', ')];
  });
  return table([...heads, 'Speed, small', 'Speed, large', 'Finding'], rows);
}
