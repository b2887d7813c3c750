/** Reduces the measurements of every command to their medians and the slowest calls. */
import { median } from '../harness/statistics.ts';
import type { Measurement } from './measurement.ts';

/** A shorter call costs an application less than its round trip. */
export const slowUs = 50;
/** Ends the name of a measurement at the small size. */
export const smallSuffix = ', small';
const slowestCount = 10;

/** Returns the rows of a section. Only the section `commands` is too long to publish whole. */
export function publishedRows(id: string, all: readonly Measurement[]): readonly Measurement[] {
  if (id !== 'commands' || all.length === 0) return all;
  const small = all.filter(({ name }) => name.endsWith(smallSuffix));
  const large = all.filter((one) => !small.includes(one));
  const slow = large.filter(({ own }) => median(own) > slowUs);
  slow.sort(worstFirst);
  return [
    ...medianRow('Median, small', small),
    ...medianRow('Median, large', large),
    ...medianRow(`Median, large, of the calls over ${slowUs} µs`, slow),
    { ...[...all].sort(worstFirst)[0], name: 'Worst of all calls, on small or large values' },
    ...slow.slice(0, slowestCount),
  ];
}

function worstFirst(a: Measurement, b: Measurement): number {
  return median(ratiosToRedis(a)) - median(ratiosToRedis(b));
}

function ratiosToRedis({ own, peers = {} }: Measurement): number[] {
  return own.map((us, round) => peers.Redis[round] / us);
}

/** The row has the median time and the median ratio of each round. */
function medianRow(name: string, calls: readonly Measurement[]): Measurement[] {
  if (calls.length === 0) return [];
  const byRound = (all: readonly (readonly number[])[]): number[] =>
    all[0].map((_, round) => median(all.map((samples) => samples[round])));
  const own = byRound(calls.map((call) => call.own));
  const scaled = byRound(calls.map(ratiosToRedis)).map((ratio, round) => ratio * own[round]);
  return [{ ...calls[0], name, own, peers: { Redis: scaled } }];
}
