/** Counts events in equal time buckets, for the timeline. */

/** Labels for the event kinds that the server reports. */
export const kinds: Readonly<Record<string, string>> = {
  failover: 'Failover',
  election: 'Election',
  reach: 'Connectivity',
  sync: 'Replication',
  writes: 'Lost writes',
  slots: 'Slots',
  slow: 'Slow command',
  pause: 'Pause',
  eviction: 'Eviction',
  save: 'Persistence',
  config: 'Configuration',
  life: 'Start and stop',
  state: 'State',
};

export interface Bucket {
  readonly from: number;
  readonly to: number;
  readonly count: number;
  /** The most severe level among the events in the bucket. */
  readonly level: string;
}

const bucketsMax = 60;
const levels = ['info', 'warning', 'error'];

export function bucketsOf(
  events: readonly { readonly at: number; readonly level: string }[],
  from: number,
  to: number,
): Bucket[] {
  const width = (to - from) / bucketsMax;
  const counts = new Array<number>(bucketsMax).fill(0);
  const worst = new Array<number>(bucketsMax).fill(0);
  for (const { at, level } of events) {
    const i = Math.min(Math.max(Math.floor((at - from) / width), 0), bucketsMax - 1);
    counts[i]++;
    worst[i] = Math.max(worst[i], levels.indexOf(level));
  }
  return counts.map((count, i) => ({
    from: Math.floor(from + i * width),
    to: Math.ceil(from + (i + 1) * width),
    count,
    level: levels[worst[i]],
  }));
}
