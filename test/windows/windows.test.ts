/** Runs the platform tests and the smoke tests under Wine. */
import { test } from 'node:test';
import { shippedProgram } from '../../scripts/bundle.ts';
import { makeExecutable } from '../../scripts/executables.ts';
import { embeddedRun } from '../runtimes/embedded-run.ts';
import { shortRun } from '../runtimes/short-run.ts';
import { platformTests } from './platform.ts';
import { findWine, wineProgram } from './wine.ts';

const program = await shippedProgram('starling-server');

const wine = await findWine();
const skip = typeof wine === 'string' && wine;

test('Windows', { concurrency: 2, skip }, async (t) => {
  if (typeof wine === 'string') return;
  const { environment, words } = wine;
  // The subtests run concurrently because the smoke tests mostly wait for failovers.
  await Promise.all([
    shortRun(t, { name: 'Windows', server: [...words, program], environment }),
    makeExecutable('win-x64').then((file) =>
      shortRun(t, {
        name: 'Executable',
        repeats: true,
        server: [wineProgram, file, 'server'],
        environment,
      }),
    ),
    embeddedRun(t, { name: 'Windows', ...wine }),
    platformTests(t, wine),
  ]);
});
