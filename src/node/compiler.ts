/**
 * Raises V8's inlining budgets. By default an optimized function inlines at most 920 bytes of
 * bytecode. The hot path consists of many small functions, so most of them would not be inlined,
 * and each call costs 3 to 5 ns (see docs/decisions/inlining.md).
 *
 * The flags affect the whole process, so they are set only in a standalone server, never in an
 * embedded one.
 */
import { setFlagsFromString } from 'node:v8';

/**
 * Sizes are in bytes of bytecode. The frequency in `--min-inlining-frequency` is how often a call
 * site runs for each call of the function that contains it.
 */
const flags = [
  '--max-inlined-bytecode-size=600',
  '--max-inlined-bytecode-size-cumulative=2500',
  '--max-inlined-bytecode-size-absolute=8000',
  '--reserve-inline-budget-scale-factor=3',
  '--min-inlining-frequency=0.05',
];

/**
 * Must be called at start-up, before the server runs. If V8 does not know a flag, it prints a
 * warning and ignores the flag.
 */
export function inlineMore(): void {
  for (const flag of flags) setFlagsFromString(flag);
}
