/** `npm run operations`: compares generated sequences of operations on Redis and Starling. */
import { randomInt } from 'node:crypto';
import { resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { shippedProgram } from '../../../scripts/bundle.ts';
import { runSeed, whyImpossible } from './run-seed.ts';
import { relocationSeedMin } from './variations.ts';

// A sequence starts dozens of servers, which are mostly idle.
process.env.STARLING_WARM_UP ??= 'no';

const usage = `npm run operations -- [SEED]... [option]...

Runs each seed (default: a random one) on Redis and on Starling. Exits with status 1 if one fails.

  --seeds N      runs N consecutive seeds, starting with each SEED
  --jobs N       runs N sequences at a time (default: 4)
  --server PATH  the starling-server.js to test (default: this checkout's)`;

const text = { type: 'string' } as const;
const { positionals, values } = parseArgs({
  options: { seeds: text, jobs: text, server: text, help: { type: 'boolean' } },
  allowPositionals: true,
});
const firsts =
  positionals.length > 0 ? positionals.map(Number) : [randomInt(relocationSeedMin, 1_000_000_000)];
const [count, jobs] = [Number(values.seeds ?? 1), Number(values.jobs ?? 4)];
const isValid = [count, jobs, ...firsts].every((it) => Number.isSafeInteger(it) && it > 0);
const complaint = values.help || !isValid ? usage : whyImpossible();
if (complaint) {
  console.error(complaint);
  process.exit(values.help ? 0 : 2);
}

const server = resolve(values.server ?? (await shippedProgram('starling-server')));
const seeds = firsts.flatMap((first) => Array.from({ length: count }, (_, i) => first + i));
const verdicts = { passed: 0, failed: 0, inconclusive: 0 };

async function work(): Promise<void> {
  for (let seed = seeds.shift(); seed !== undefined; seed = seeds.shift()) {
    const startMs = performance.now();
    const { differences, report, steps, verdict } = await runSeed(seed, server);
    const seconds = Math.round((performance.now() - startMs) / 1000);
    const facts = [`${steps.length} steps in ${seconds} s`, ...new Set(differences)];
    verdicts[verdict]++;
    console.log(verdict === 'passed' ? `seed ${seed} passed: ${facts.join(', ')}` : report);
  }
}

await Promise.all(Array.from({ length: jobs }, work));
console.log(
  Object.entries(verdicts)
    .map(([verdict, n]) => `${n} ${verdict}`)
    .join(', '),
);
if (verdicts.failed > 0 || verdicts.passed === 0) process.exitCode = 1;
