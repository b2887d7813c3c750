/**
 * fast-check with a fixed seed, so that a property test gives the same result on every run.
 * STARLING_PROPERTY_SEED selects another seed.
 *
 * Plain `npm test` tries only the first fifth of a property's inputs. Every other run tries all.
 */
import * as library from 'fast-check';
import { isQuick } from './extent.conformance.ts';

// biome-ignore lint/performance/noBarrelFile lint/performance/noReExportAll: only `assert` differs
export * from 'fast-check';

const seed = Number(process.env.STARLING_PROPERTY_SEED ?? 1);
if (!Number.isSafeInteger(seed)) throw new Error('STARLING_PROPERTY_SEED must be an integer');
library.configureGlobal({ seed });

/** The library's default. */
const usualRuns = 100;

export const assert = ((property, parameters) => {
  const runs = parameters?.numRuns ?? usualRuns;
  return library.assert(property, { ...parameters, numRuns: isQuick ? Math.ceil(runs / 5) : runs });
}) as typeof library.assert;
