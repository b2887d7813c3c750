/** Variants of `test` for tests that the quicker tiers leave out. */
import { test } from 'node:test';
import { extent, isQuick } from './extent.conformance.ts';

const omit = async (): Promise<void> => {};

/**
 * For a test that needs more than about half a second, and that cannot be made quicker without
 * proving less. Plain `npm test` leaves it out, and every other run has it.
 */
export const slowTest = (isQuick ? omit : test) as typeof test;

/**
 * For a scenario that another test plays with other seeds, or in the simulator. Only thorough runs
 * have it.
 */
export const longTest = extent(omit, test) as typeof test;
