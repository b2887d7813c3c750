/**
 * `npm run sim -- --cluster`: runs the cluster scenario for a seed and prints its events. With
 * `--seeds N`, runs N seeds and prints those that fail.
 */
import { Prng } from '../../base/prng.ts';
import {
  type ClusterProfile,
  type ClusterScenario,
  clusterProfiles,
  clusterScenarioOf,
  namedProfiles,
} from './scenario.ts';
import { type ClusterOutcome, ClusterStage, type ClusterTrace } from './stage.ts';

/**
 * A scenario's profile selects its kinds of faults. Every seed that is a multiple of this number
 * uses the `addresses` profile. Adding `addresses` to the randomly chosen profiles would change the
 * scenarios of the other seeds.
 */
const addressSeedPeriod = 7;

/** Generates the scenario for a seed. Without `profile`, the seed also chooses the profile. */
export function drawCluster(seed: number, profile?: string): ClusterScenario {
  const random = new Prng(seed);
  const drawn = clusterProfiles[random.below(clusterProfiles.length)];
  const known = [...clusterProfiles, ...namedProfiles].find((each) => each === profile);
  const own: ClusterProfile = seed % addressSeedPeriod === 0 ? 'addresses' : drawn;
  return clusterScenarioOf(random, seed, known ?? own);
}

export function playCluster(scenario: ClusterScenario, trace?: ClusterTrace): ClusterOutcome {
  return new ClusterStage(scenario, trace).play();
}

export interface ClusterRun {
  readonly seed: number;
  /** Number of seeds to run. 0 runs one seed with a full trace. */
  readonly seeds: number;
  readonly profile: string | undefined;
  readonly untilFailure: boolean;
  readonly print: (line: string) => void;
}

/** Returns true if no invariant was violated. */
export function runClusters({ print, profile, seed, seeds, untilFailure }: ClusterRun): boolean {
  const tell = ({ violations }: ClusterOutcome): void => {
    for (const { invariant, text } of violations) print(`violation of ${invariant}: ${text}`);
  };
  if (seeds === 0) {
    const scenario = drawCluster(seed, profile);
    print(JSON.stringify({ ...scenario, steps: scenario.steps.length }));
    const outcome = playCluster(scenario, (atUs, who, text) => {
      print(`${(atUs / 1e6).toFixed(3)} ${who} ${text}`);
    });
    tell(outcome);
    return outcome.violations.length === 0;
  }
  let failed = 0;
  const sums = { virtualUs: 0, writes: 0, votes: 0, moved: 0, steps: 0 };
  for (let i = seed; i < seed + seeds; i++) {
    const scenario = drawCluster(i, profile);
    const outcome = playCluster(scenario);
    sums.virtualUs += outcome.virtualUs;
    sums.writes += outcome.writes;
    sums.votes += outcome.votes;
    sums.moved += outcome.moved;
    sums.steps += scenario.steps.length;
    if (outcome.violations.length === 0) continue;
    failed++;
    print(`seed ${i}`);
    tell(outcome);
    if (untilFailure) break;
  }
  const hours = (sums.virtualUs / 3.6e9).toFixed(1);
  const { moved, steps, votes, writes } = sums;
  print(
    `${seeds} clusters, ${failed} failed: ${hours} virtual hours, ${steps} faults and admin ` +
      `commands, ${votes} votes, ${moved} slots moved, ${writes} writes acknowledged`,
  );
  return failed === 0;
}
