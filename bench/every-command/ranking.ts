/** Ranks the measured calls, and checks how their cost grows with the data. */

import { slowUs } from '../figures/slowest.ts';
import { amountText, ratioText } from '../figures/summary.ts';
import { median } from '../harness/statistics.ts';

export interface Timing {
  readonly ownUs: number;
  readonly peerUs: number;
  readonly bytes: number;
}

export interface Call {
  readonly name: string;
  /** As COMMAND DOCS gives it. */
  readonly complexity: string;
  readonly small: Timing | undefined;
  /** At a tenth of the large size. */
  readonly tenth: Timing | undefined;
  readonly large: Timing | undefined;
}

/** Allows for a logarithmic factor, CPU caches and noise. */
const tolerance = 3;

type LargeCall = Call & { readonly large: Timing };

/** Lists first the call that loses the most time against the peer at the large size. */
export function rankingText(calls: readonly Call[]): string {
  const ranked = calls.filter((call): call is LargeCall => call.large !== undefined);
  ranked.sort((a, b) => lostUs(b.large) - lostUs(a.large));
  const slow = ranked.filter(({ large }) => large.ownUs > slowUs);
  const belowHalf = slow.filter(({ large }) => ratioOf(large) < 0.5);
  const tooFast = slow.filter(growsTooFast);
  return [
    line(['lost µs', 'own µs', 'peer µs', 'ratio', 'if small', 'growth'], 'call'),
    ...ranked.map(lineOf),
    `\nSmall: ${medianText(calls.flatMap(({ small }) => small ?? []))}`,
    `Large: ${medianText(ranked.map(({ large }) => large))}`,
    `Over ${slowUs} µs: ${medianText(slow.map(({ large }) => large))}`,
    `Of these, ${belowHalf.length} are below 0.5 and ${tooFast.length} exceed their complexity`,
    ...tooFast.map((call) => `${lineOf(call)}: ${call.complexity}`),
  ].join('\n');
}

function lineOf({ large, name, small, tenth }: LargeCall): string {
  const times = [lostUs(large), large.ownUs, large.peerUs].map(amountText);
  const ratios = [large, small].map((timing) => (timing ? ratioText(ratioOf(timing)) : '-'));
  return line([...times, ...ratios, tenth ? amountText(large.ownUs / tenth.ownUs) : '-'], name);
}

function line(cells: readonly string[], name: string): string {
  return `${cells.map((cell) => cell.padStart(10)).join('')}  ${name}`;
}

function medianText(timings: readonly Timing[]): string {
  if (timings.length === 0) return 'no calls';
  return `${timings.length} calls, median ${ratioText(median(timings.map(ratioOf)))}`;
}

function lostUs({ ownUs, peerUs }: Timing): number {
  return ownUs - peerUs;
}

function ratioOf({ ownUs, peerUs }: Timing): number {
  return peerUs / ownUs;
}

/**
 * A constant or logarithmic command may grow only as its request and reply do. Any other command
 * may grow linearly, because each input scales only one factor of a product such as O(N*M).
 */
function growsTooFast({ complexity, large, tenth }: LargeCall): boolean {
  if (tenth === undefined) return false;
  const isConstant = /^O\((?:1|log N|log\(N\))\)(?!.*(?:O\(|each|per))/i.test(complexity);
  return large.ownUs / tenth.ownUs > tolerance * (isConstant ? large.bytes / tenth.bytes : 10);
}
