/**
 * How often tests repeat themselves. Every commit runs each scenario. With STARLING_THOROUGH=1,
 * which the long run sets, it also runs with more rounds and seeds, and on more runtimes.
 */
export function extent<T>(usual: T, thorough: T): T {
  return process.env.STARLING_THOROUGH === '1' ? thorough : usual;
}

/** The number of seeds or random inputs, of which every commit runs a third. */
export function repetitions(thorough: number): number {
  return extent(Math.ceil(thorough / 3), thorough);
}

/** Whether this is plain `npm test`, whose tests all run again in full in the later tiers. */
export const isQuick = process.env.STARLING_QUICK === '1';
