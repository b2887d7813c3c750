/**
 * How a benchmark program passes its samples to `npm run figures`, which names a file in the
 * environment. Without that file, `record` does nothing.
 */
import { appendFileSync } from 'node:fs';

export interface Measurement {
  /** Unique within the program's results. */
  readonly name: string;
  readonly unit: string;
  readonly better: 'higher' | 'lower';
  /** Starling's result in each round. */
  readonly own: readonly number[];
  /** The results, in the same rounds, of everything that Starling is compared with. */
  readonly peers?: Readonly<Record<string, readonly number[]>> | undefined;
  /** For a chart: each server's result in every `timelineStepMs` of one round. */
  readonly timelines?: Readonly<Record<string, readonly number[]>> | undefined;
}

export const timelineStepMs = 20;

export function record(measurement: Measurement): void {
  const path = process.env.BENCH_SAMPLES;
  if (path !== undefined) appendFileSync(path, `${JSON.stringify(measurement)}\n`);
}

/** Joins the rounds of the measurements that have the same name. */
export function pooled(all: readonly Measurement[]): Measurement[] {
  return [...new Set(all.map(({ name }) => name))].map((name) => {
    const same = all.filter((one) => one.name === name);
    const roundsOf = (peer: string) => [peer, same.flatMap((one) => one.peers?.[peer] ?? [])];
    const peers = same[0].peers && Object.fromEntries(Object.keys(same[0].peers).map(roundsOf));
    return { ...same[0], own: same.flatMap(({ own }) => own), peers };
  });
}

/** Returns `tiny` in a run that only checks that the benchmarks work. */
export function sized<T>(full: T, tiny: T): T {
  return process.env.BENCH_TINY === undefined ? full : tiny;
}
