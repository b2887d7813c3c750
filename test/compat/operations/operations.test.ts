/** A fixed sample of the comparison of operations. `npm run operations` runs new seeds. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { shippedProgram } from '../../../scripts/bundle.ts';
import { extent } from '../../../src/common/base/extent.conformance.ts';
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
/**
 * The same for 0.4.0. These and the next seeds restore files without `touch`. Only a thorough run
 * uses more than the first three.
 */
const laterFaults: typeof faults = [
  [100_044, "MIGRATE to a name's old address", /MIGRATE used an old address|IOERR/],
  [100_216, 'a chown that disables a failover', /no failover saved/],
  [100_699, 'an upgrade that ignores the AOF', /the AOF was ignored/],
  [100_126, "a sync with a name's old address", /syncs with the old address/],
  [122_182, 'a restored AOF that is ignored', /^Redis has \[.+\] on server0, but/],
  [100_934, 'writes that are refused without a quorum', /writes were refused/],
  [100_368, 'a restore with rsync that is undone', /a restore was undone/],
  [100_311, 'a lost DEL', /DEL .* is in no ledger/],
];
/** The same for 0.5.0. Only a thorough run uses more than the first two. */
const latestFaults: typeof faults = [
  [200_643, 'a restore of the whole directory that is undone', /a restore was undone/],
  [200_114, 'a stall after SHUTDOWN NOSAVE', /no failover saved/],
  [201_341, 'an undone restore without birth times', /a restore was undone/],
  [202_355, 'an undone restore of a directory with an AOF', /a restore was undone/],
];
/** A cluster on small volumes, and a planned failover without `masterauth`. */
const furtherSeeds = [12, 629];
/** Restores of an identical file without birth times, which only `touch` reveals. */
const touchSeeds = [679_136_371, 524_397_142];
const server = await shippedProgram('starling-server');

describe('generated operations', { concurrency: 3, skip: whyImpossible() }, () => {
  const sample = [
    ...faults,
    ...extent(laterFaults.slice(0, 3), laterFaults),
    ...extent(latestFaults.slice(0, 2), latestFaults),
  ];
  for (const seed of [...furtherSeeds, ...extent([], touchSeeds), ...sample.map(([it]) => it)]) {
    test(`seed ${seed} leaves a user no worse off than on Redis`, async () => {
      const { report, verdict } = await runSeed(seed, server);
      assert.equal(verdict, 'passed', report);
    });
  }

  const releases = [
    ['0.3.0', process.env.STARLING_RELEASED_0_3, extent(faults.slice(0, 1), faults)],
    // The last seed depends on a race between the client and the replica.
    [
      '0.4.0',
      process.env.STARLING_RELEASED_0_4,
      extent(laterFaults.slice(2, 3), laterFaults.slice(0, -1)),
    ],
    ['0.5.0', process.env.STARLING_RELEASED_0_5, extent(latestFaults.slice(0, 1), latestFaults)],
  ] as const;
  for (const [release, program = '', known] of releases) {
    for (const [seed, fault, expected] of known) {
      test(`seed ${seed} finds ${fault} in ${release}`, async () => {
        const { problem, report } = await runSeed(seed, program, 'failed');
        assert.match(problem, expected, report);
      });
    }
  }
});
