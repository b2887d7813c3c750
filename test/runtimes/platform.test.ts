/** Runs the tests of the platform layer on Bun and Deno; see `platform.ts`. */
import { test } from 'node:test';
import { installRuntimes } from './installed.ts';
import { platformTests } from './platform.ts';

const skip =
  process.env.STARLING_RUNTIME !== undefined || process.env.STARLING_SERVER !== undefined;

test('platforms', { skip }, async (t) => {
  // Run serially, because these tests are timing-sensitive and the machine runs other tests too.
  for (const runtime of await installRuntimes()) await platformTests(t, runtime);
});
