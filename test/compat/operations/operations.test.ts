/** A fixed sample of the comparison of operations. `npm run operations` runs new seeds. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { describe, test } from 'node:test';
import { shippedProgram } from '../../../scripts/bundle.ts';
import { extent } from '../../../src/base/extent.conformance.ts';
import { differences } from './differences.ts';
import { runSeed, whyImpossible } from './run-seed.ts';

/**
 * Seeds that fail on 0.3.0. After a change to the generator, search for new ones with `--server`.
 */
const faults: readonly (readonly [seed: number, fault: string, problem: RegExp])[] = [
  [5856, 'the promotion of a stale server', /without newer data was promoted/],
  [204, 'a restore that Sentinel undoes', /a restore was undone/],
  [355, 'a false alarm after an idle upgrade', /has (\[.*\]), and refuses to sync to \1/],
  [3988, 'a false alarm after PUBLISH and SIGKILL', /has (\[.*\]), and refuses to sync to \1/],
  [393, 'a restored file that is ignored', /^Redis has \[.+\] on server0, but/],
  [661, 'flushed keys that return from the AOF', /^Redis has \[\] on server0, but/],
  [28278, 'deleted keys that return from a snapshot', /^Redis has \[\] on server0, but/],
];
/** A cluster on small volumes, and a planned failover without `masterauth`. */
const furtherSeeds = [12, 629];
const server = await shippedProgram('starling-server');

describe('generated operations', { concurrency: 3, skip: whyImpossible() }, () => {
  for (const seed of [...furtherSeeds, ...faults.map(([it]) => it)]) {
    test(`seed ${seed} leaves a user no worse off than on Redis`, async () => {
      const { report, verdict } = await runSeed(seed, server);
      assert.equal(verdict, 'passed', report);
    });
  }

  for (const [seed, fault, expected] of extent(faults.slice(0, 1), faults)) {
    test(`seed ${seed} finds ${fault} in 0.3.0`, async () => {
      const { problem, report } = await runSeed(
        seed,
        process.env.STARLING_RELEASED ?? '',
        'failed',
      );
      assert.match(problem, expected, report);
    });
  }
});

test('the manual lists exactly the differences that the comparison accepts', () => {
  const page = new URL('../../../../docs/reference/compatibility.md', import.meta.url);
  const [section] = readFileSync(page, 'utf8')
    .split('### Restarts, restores and failovers')[1]
    .split('\n#');
  assert.deepEqual(section.match(/(?<=^\| ).+?(?= \|)/gm)?.slice(2), Object.values(differences));
});
