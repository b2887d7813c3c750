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

/** The steps that may grow, each with the dimensions in which it may. */
const exceptions: readonly (readonly [step: RegExp, dimension: RegExp])[] = [
  // It measures up to 2,048 items. Redis keeps a running size, which would slow every write.
  [/^MEMORY USAGE/, /group|consumer|waiters|pending|producers/],
  // The peer has no modules, so it has none of these items. These steps report on all of them.
  [/^INFO everything/, /^indexes/],
  // The peer lacks these commands, and every server has to read a name.
  [/^(?:TS|FT)\./, /^name sizes/],
  // The rules of a series are a list, which each sample is passed through.
  [/RULE source/, /^compaction rules of one/],
];

const ownFactor = ({ large, small }: Costs): number => large.ownUs / small.ownUs;
/** NaN if the peer lacks the command. */
const peerFactor = ({ large, small }: Costs): number => large.peerUs / small.peerUs;
const speed = ({ ownUs, peerUs }: Cost): number => peerUs / ownUs;

/** `timed` has the costs whose speed counts. */
export function faultsOf(result: Result, timed = [result.small, result.large]): string[] {
  const { dimension, large } = result;
  const mayGrow = exceptions.some(
    ([step, where]) => step.test(large.name) && where.test(dimension),
  );
  const factorMax = factorRatioMax * Math.max(1, peerFactor(result) || 1);
  const faults: string[] = [];
  if (!mayGrow && ownFactor(result) > factorMax) faults.push('grows');
  if (large.isRepeated && timed.some((cost) => speed(cost) < speedMin)) faults.push('slow');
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
