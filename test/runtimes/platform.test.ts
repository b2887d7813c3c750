/**
 * Runs the tests of the platform layer on each installed runtime; see `platform.ts`. Node 20 is
 * skipped, because `npm test` already runs the same tests on it. The versions between that and the
 * newest need a thorough run.
 */
import { test } from 'node:test';
import { extent } from '../../src/common/base/extent.conformance.ts';
import { installRuntimes } from './installed.ts';
import { platformTests } from './platform.ts';

const skip =
  process.env.STARLING_RUNTIME !== undefined || process.env.STARLING_SERVER !== undefined;

test('platforms', { skip }, async (t) => {
  // Run serially, because these tests are timing-sensitive and the machine runs other tests too.
  for (const runtime of await installRuntimes()) {
    if (!extent(/^Node 2[024]/, /^Node 20/).test(runtime.name)) await platformTests(t, runtime);
  }
});
