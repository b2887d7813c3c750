/**
 * The microbenchmark runner. It runs a function in several rounds of fixed duration and reports the
 * fastest round, because other load on the machine can only make a round slower. Compare ratios
 * within one run, never absolute results from different machines.
 *
 *   node bench/micro/number.ts
 */

const roundMs = 60;
const rounds = 7;

/** Accumulates results, so that the compiler cannot optimize the work away. */
let sink = 0;

/**
 * Runs a microbenchmark and prints nanoseconds per operation. Each call of `run` must perform
 * `operations` operations and return a number that depends on the work.
 */
export function leaf(name: string, operations: number, run: () => number): void {
  let best = Number.POSITIVE_INFINITY;
  for (let round = 0; round < rounds; round++) best = Math.min(best, measureRound(run));
  const nanoseconds = (best * 1e6) / operations;
  console.log(`${nanoseconds.toFixed(1).padStart(10)} ns  ${name}`);
  if (Number.isNaN(sink)) console.log('not a number');
}

/** Returns the mean milliseconds per call over one round. */
function measureRound(run: () => number): number {
  const start = performance.now();
  let runs = 0;
  let elapsed = 0;
  while (elapsed < roundMs) {
    sink += run();
    runs++;
    elapsed = performance.now() - start;
  }
  return elapsed / runs;
}
