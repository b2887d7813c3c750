/**
 * `slowTest` is `test` for a test that needs more than about half a second, and that cannot be made
 * quicker without proving less. Plain `npm test` leaves it out, and every other run has it.
 */
import { test } from 'node:test';
import { isQuick } from './extent.conformance.ts';

const omit = async (): Promise<void> => {};

export const slowTest = (isQuick ? omit : test) as typeof test;
