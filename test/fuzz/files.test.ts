/**
 * Checks that corrupt files, payloads, requests and rules never crash the server, and are processed
 * in time and memory proportional to their size. STARLING_FUZZ sets the number of inputs per
 * target, and STARLING_FUZZ_SEED the first seed. Use `main.ts` for long runs.
 *
 * A failing input is written to `test/fuzz/inputs`. Keep it there: every run retests those files.
 */
import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { extent } from '../../src/common/base/extent.conformance.ts';
import { targets } from './targets.ts';
import { inputs, readInTime, Trials } from './trials.ts';

const seed = Number(process.env.STARLING_FUZZ_SEED ?? 1);
const runs = process.env.STARLING_FUZZ;

for (const { few, target } of targets) {
  test(`${target.name}: mutated bytes are read or refused`, () => {
    const count = Number(runs ?? few / extent(2, 1));
    const trials = new Trials(target, seed);
    for (let i = 0; i < count; i++) trials.next();
    const { accepted } = trials;
    assert.ok(accepted > 0 && accepted < count, `${accepted} of ${count} accepted`);
  });

  test(`${target.name}: inputs that once failed now pass`, () => {
    for (const name of readdirSync(inputs)) {
      if (name.startsWith(`${target.name}-`)) readInTime(target, readFileSync(join(inputs, name)));
    }
  });
}
