/**
 * Runs tests twice against the bundled package: with embedded nodes, and with the simulated nodes
 * of `starling/lab`, which have the same API.
 */

import { type TestContext, test } from 'node:test';
import type { Lab } from 'starling/lab';
import { lab } from 'starling/lab';
import { bundleIfOld } from '../../scripts/bundle.ts';

await bundleIfOld();

export { lab };

export type World = Pick<Lab, Extract<keyof Lab, `start${string}`>>;
export type After = Pick<TestContext, 'after'>;

export function testBoth(name: string, work: (t: After, world: World) => Promise<void>): void {
  const whole = async (world: Lab): Promise<void> => {
    const ends: (() => unknown)[] = [];
    try {
      await work({ after: (end) => void ends.push(end as () => unknown) }, world);
    } finally {
      for (const end of ends) await end();
    }
  };
  test(name, () => lab.run(whole));
  test(`${name}, simulated`, () => lab.explore(whole, { seeds: 1, faults: false, log: 'silent' }));
}
