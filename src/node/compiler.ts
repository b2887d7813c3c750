/**
 * Tunes V8's optimizing compilers and its heap for the server. The flags affect the whole process,
 * so they are set only in a standalone server, never in an embedded one.
 */
import { cachedDataVersionTag, setFlagsFromString } from 'node:v8';

/**
 * By default an optimized function inlines at most 920 bytes of bytecode. The hot path consists of
 * many small functions, so most of them would not be inlined, and each call costs 3 to 5 ns
 * (docs/decisions/inlining.md). The frequency in `--min-inlining-frequency` is how often a call
 * site runs for each call of the function that contains it.
 */
const inliningFlags = [
  '--max-inlined-bytecode-size=600',
  '--max-inlined-bytecode-size-cumulative=2500',
  '--max-inlined-bytecode-size-absolute=8000',
  '--reserve-inline-budget-scale-factor=3',
  '--min-inlining-frequency=0.05',
];

/**
 * By default TurboFan, the slow top-tier compiler, starts after 3,000 calls. A new server has not
 * taken its rarer branches by then, so much of that code would be discarded. Meanwhile the code of
 * Maglev, the middle tier, is nearly as fast (docs/decisions/new-server.md).
 */
const turboFanCalls = 40_000;
/**
 * TurboFan's code for a lone request is a fifth faster than Maglev's, so the warm-up has it
 * compiled in idle time (docs/decisions/application-cost.md).
 */
const earlyTurboFanCalls = 200;

/**
 * V8 aborts after a few collections in a row that leave the heap 80% full. The server collects
 * before it refuses a command, so a client that retries would cause just that.
 */
const fullHeapFlag = '--no-detect-ineffective-gcs-near-heap-limit';

/** Stays false if the user has turned TurboFan off, as with `--jitless`, so that it stays off. */
let hasPaused = false;

/**
 * Must be called at start-up, before the server runs. If V8 does not know a flag, it prints a
 * warning and ignores the flag.
 */
export function tuneCompilers(): void {
  for (const flag of [...inliningFlags, fullHeapFlag]) setFlagsFromString(flag);
  setOptimization('usual');
}

/**
 * A function gets the current threshold when it reaches Maglev, and keeps it until it has run that
 * often. If TurboFan is paused at that moment, the function gets the usual threshold instead.
 */
export function setOptimization(mode: 'usual' | 'early' | 'paused'): void {
  if (!hasMaglev()) return;
  const calls = mode === 'early' ? earlyTurboFanCalls : turboFanCalls;
  setFlagsFromString(`--invocation-count-for-turbofan=${calls}`);
  if (mode === 'paused') hasPaused ||= changeFlag('--no-turbofan');
  else if (hasPaused) hasPaused = !changeFlag('--turbofan');
}

/** Returns false if the flag already had that value. The tag is a hash of all flags. */
function changeFlag(flag: string): boolean {
  const tagBefore = cachedDataVersionTag();
  setFlagsFromString(flag);
  return cachedDataVersionTag() !== tagBefore;
}

/** Node.js 24 and later have Maglev on most processors. Without it, TurboFan must not wait. */
function hasMaglev(): boolean {
  return Reflect.get(process.config?.variables ?? {}, 'v8_enable_maglev') === 1;
}
