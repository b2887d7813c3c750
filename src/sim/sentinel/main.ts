/** Runs Sentinel simulations from the command line; see `src/sim/main.ts`. */
import { groupProfiles } from './scenario.ts';
import { play } from './stage.ts';

const hourUs = 3_600_000_000;

export interface GroupsPlan {
  readonly seed: number;
  /** The kind of scenario to generate. If undefined, the kind is derived from each seed. */
  readonly profile: string | undefined;
  /** Number of seeds to run. 0 runs one seed with a full trace. */
  readonly seeds: number;
  /** Stop at the first failing seed. */
  readonly stops: boolean;
  readonly print: (line: string) => void;
}

/** Returns true if no invariant was violated. */
export function runGroups({ print, profile, seed, seeds, stops }: GroupsPlan): boolean {
  const known = groupProfiles.find((each) => each === profile);
  const sum = { seeds: 0, failed: 0, elections: 0, promotions: 0, writes: 0, virtualUs: 0 };
  for (let i = 0; i < Math.max(1, seeds); i++) {
    const outcome = play(seed + i, seeds === 0 ? print : undefined, known);
    sum.seeds++;
    sum.elections += outcome.elections;
    sum.promotions += outcome.promotions;
    sum.writes += outcome.writes;
    sum.virtualUs += outcome.virtualUs;
    if (outcome.violations.length === 0) continue;
    sum.failed++;
    print(`seed ${seed + i}`);
    for (const { invariant, text } of outcome.violations) {
      print(`violation of ${invariant}: ${text}`);
    }
    if (stops) break;
  }
  print(
    `${sum.seeds} seeds, ${sum.failed} failed: ${(sum.virtualUs / hourUs).toFixed(1)} virtual ` +
      `hours, ${sum.elections} elections, ${sum.promotions} promotions, ${sum.writes} writes`,
  );
  return sum.failed === 0;
}
