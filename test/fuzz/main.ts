/**
 * Fuzzes one target for a long time, and also checks the process for memory leaks:
 *
 *   node test/fuzz/main.ts NAME [COUNT [FIRST]]
 *
 * NAME is a target in `targets.ts`, COUNT defaults to 1,000,000, and FIRST is the number of the
 * first input. A failing input is written to `test/fuzz/inputs`, and the run continues.
 */
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { targets } from './targets.ts';
import { Trials } from './trials.ts';

const reports = 20;
const failuresMax = 10;
/** The allowed growth in memory usage from the first half of the run to the second. */
const growthBytesMax = 30_000_000;

const [name, count = '1000000', first = '1'] = process.argv.slice(2);
const target = targets.find((one) => one.target.name === name)?.target;
if (target === undefined) {
  console.error(`which one? ${targets.map((one) => one.target.name).join(' ')}`);
  process.exit(2);
}

setFlagsFromString('--expose-gc');
const collect = runInNewContext('gc') as () => void;

/**
 * Returns the memory in use after garbage collection. Yields to the event loop, because some memory
 * is released only between its iterations.
 */
async function usedBytes(): Promise<number> {
  collect();
  await new Promise(setImmediate);
  collect();
  const { arrayBuffers, heapUsed } = process.memoryUsage();
  return heapUsed + arrayBuffers;
}

const trials = new Trials(target, Number(first));
const total = Number(count);
const every = Math.ceil(total / reports);
const used: number[] = [];
let failures = 0;
for (let done = 1; done <= total && failures < failuresMax; done++) {
  try {
    trials.next();
  } catch (error) {
    failures++;
    console.error(`${name}-${trials.number - 1}:`, error);
  }
  if (done % every !== 0 && done !== total) continue;
  used.push(await usedBytes());
  const megabytes = ((used.at(-1) ?? 0) / 1e6).toFixed(1);
  console.log(`${done} inputs, ${trials.accepted} accepted, ${failures} failed, ${megabytes} MB`);
}
// A single measurement includes transient allocations, so compare the minimum of each half.
const half = used.length >>> 1;
const growth = Math.min(...used.slice(half)) - Math.min(...used.slice(1, half));
const isGrowing = growth > growthBytesMax;
if (isGrowing) console.error(`the process has grown by ${growth} bytes`);
process.exitCode = failures > 0 || isGrowing ? 1 : 0;
