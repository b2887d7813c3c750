/**
 * Raises V8's inlining budgets. By default an optimized function inlines at most 920 bytes of
 * bytecode. The hot path consists of many small functions, so most of them would not be inlined,
 * and each call costs 3 to 5 ns (see docs/decisions/inlining.md).
 *
 * The flags affect the whole process, so they are set only in a standalone server, never in an
 * embedded one.
 */
import { setFlagsFromString } from 'node:v8';

/** Sizes are in bytes of bytecode. The frequency is calls per call of the enclosing function. */
const flags = [
  '--max-inlined-bytecode-size=600',
  '--max-inlined-bytecode-size-cumulative=2500',
  '--max-inlined-bytecode-size-absolute=8000',
  '--reserve-inline-budget-scale-factor=3',
  '--min-inlining-frequency=0.05',
];

/** Must be called first at start-up. V8 warns about an unknown flag and ignores it. */
export function inlineMore(): void {
  for (const flag of flags) setFlagsFromString(flag);
}
