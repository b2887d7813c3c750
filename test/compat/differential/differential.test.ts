import assert from 'node:assert/strict';
import { test } from 'node:test';
import { extent } from '../../../src/common/base/extent.conformance.ts';
import { differential } from './differential.ts';
import { readOptions } from './options.ts';
import type { Protocol } from './side.ts';

/** Commands per run in CI. `main.ts` sends more. */
const commands = extent(5000, 10_000);

const given = process.env.COMPAT_PROTOCOL;
const protocols = given === undefined ? (['2', '3', 'both'] satisfies Protocol[]) : [given];

for (const protocol of protocols) {
  test(`random commands have the replies and effects of Redis, protocol ${protocol}`, async () => {
    const report = await differential(readOptions(['--protocol', protocol], process.env, commands));
    assert(report.isEqual, report.text);
  });
}

/** Newer servers, if the environment provides them. */
const newer = {
  'Valkey 9': process.env.STARLING_VALKEY,
  'Redis 8.0': process.env.STARLING_REDIS,
  'Redis 8.8': process.env.STARLING_REDIS_LATEST,
};

for (const [name, program] of Object.entries(newer)) {
  const skip = program === undefined && 'the environment names none';
  test(`random commands have the replies and effects of ${name}`, { skip }, async () => {
    const args = ['--protocol', 'both', '--peer', program ?? ''];
    const report = await differential(readOptions(args, process.env, commands));
    assert(report.isEqual, report.text);
  });
}
