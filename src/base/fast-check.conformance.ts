/**
 * fast-check with a fixed seed, so that a property test gives the same result on every run.
 * STARLING_PROPERTY_SEED selects another seed. Tests import fast-check only through this file.
 */
import fc from 'fast-check';

const seed = Number(process.env.STARLING_PROPERTY_SEED ?? 1);
if (!Number.isSafeInteger(seed)) throw new Error('STARLING_PROPERTY_SEED must be an integer');
fc.configureGlobal({ seed });

export { fc };
