/**
 * Tunes V8's optimizing compilers and its heap for the server. The flags affect the whole process,
 * so they are set only in a standalone server, never in an embedded one.
 */
import { setFlagsFromString } from 'node:v8';

/**
 * By default an optimized function inlines at most 920 bytes of bytecode. The hot path consists of
 * many small functions, so most of them would not be inlined, and each call costs 3 to 5 ns
 * (docs/decisions/compiler.md). The frequency in `--min-inlining-frequency` is how often a call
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
 * Maglev, the middle tier, is nearly as fast (docs/decisions/compiler.md).
 */
const tieringFlag = '--invocation-count-for-turbofan=40000';

/**
 * V8 aborts after a few collections in a row that leave the heap 80% full. The server collects
 * before it refuses a command, so a client that retries would cause just that.
 */
const fullHeapFlag = '--no-detect-ineffective-gcs-near-heap-limit';

/**
 * Must be called at start-up, before the server runs. If V8 does not know a flag, it prints a
 * warning and ignores the flag.
 */
export function tuneCompilers(): void {
  for (const flag of [...inliningFlags, fullHeapFlag]) setFlagsFromString(flag);
  if (hasMaglev()) setFlagsFromString(tieringFlag);
}

/** Node.js has Maglev on most processors. Without it, TurboFan must not wait. */
function hasMaglev(): boolean {
  return Reflect.get(process.config?.variables ?? {}, 'v8_enable_maglev') === 1;
}
