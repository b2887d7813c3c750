/** A fixed sample of the comparison of operations. `npm run operations` runs new seeds. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { shippedProgram } from '../../../scripts/bundle.ts';
import { extent } from '../../../src/common/base/extent.conformance.ts';
import { runSeed, whyImpossible } from './run-seed.ts';

/** Seeds that have found a fault. A change to the generator changes what they mean. */
const faults = {
  'the promotion of a stale server': 5856,
  'a restore that Sentinel undoes': 204,
  'a false alarm after an idle upgrade': 355,
  'a false alarm after PUBLISH and SIGKILL': 3988,
  'a restored file that is ignored': 393,
  'flushed keys that return from the AOF': 661,
  'deleted keys that return from a snapshot': 28278,
  "MIGRATE to a name's old address": 100_044,
  'a chown that disables a failover': 100_216,
  'an upgrade that ignores the AOF': 100_699,
  'a restore of the whole directory that is undone': 200_643,
  'a stall after SHUTDOWN NOSAVE': 200_114,
};
/** Only a thorough run uses these. */
const furtherFaults = {
  "a sync with a name's old address": 100_126,
  'a restored AOF that is ignored': 122_182,
  'writes that are refused without a quorum': 100_934,
  'a restore with rsync that is undone': 100_368,
  'a lost DEL': 100_311,
  'an undone restore without birth times': 201_341,
  'an undone restore of a directory with an AOF': 202_355,
};
/** A cluster on small volumes, and a planned failover without `masterauth`. */
const furtherSeeds = [12, 629];
/** Restores of an identical file, which only `touch` reveals. */
const touchSeeds = [679_136_371, 524_397_142];
const server = await shippedProgram('starling-server');

describe('generated operations', { concurrency: 3, skip: whyImpossible() }, () => {
  const thorough = [...touchSeeds, ...Object.values(furtherFaults)];
  for (const seed of [...furtherSeeds, ...Object.values(faults), ...extent([], thorough)]) {
    test(`seed ${seed} leaves a user no worse off than on Redis`, async () => {
      const { report, verdict } = await runSeed(seed, server);
      assert.equal(verdict, 'passed', report);
    });
  }
});
