/** `npm run generated-tests [SEED]` gives new seeds to the tests that CI runs with fixed ones. */
import { spawnSync } from 'node:child_process';
import { randomInt } from 'node:crypto';
import { join } from 'node:path';

const runs = [
  ['--system', 'matrix/long-reads', 'matrix/permissions', 'inspection/promises'],
  ['--compat', 'compare-traffic', 'doctor-promises'],
];
const seed = process.argv[2] ?? `${randomInt(1e9)}`;
const seeds = { STARLING_SEED: seed, STARLING_PROPERTY_SEED: seed, COMPARE_SEED: seed };
const options = { env: { ...process.env, ...seeds }, stdio: 'inherit' } as const;
const runner = join(import.meta.dirname, 'test.ts');

for (const args of runs) {
  if (spawnSync(process.execPath, [runner, ...args], options).status !== 0) process.exitCode = 1;
}
console.log(`To repeat this run: npm run generated-tests ${seed}`);
