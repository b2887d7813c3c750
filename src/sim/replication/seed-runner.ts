/** Runs the replication simulation with many seeds and aggregates the results. */
import { Prng } from '../../base/prng.ts';
import { Marks } from './marks.ts';
import { type Profile, profiles, type Scenario, scenarioOf } from './scenario.ts';
import { type Outcome, Stage, type Trace } from './stage.ts';

const noTrace: Trace = () => {};

/**
 * Generates the scenario for a seed. `profile` selects the kinds of fault. If it is undefined, the
 * seed also chooses the profile.
 */
export function draw(seed: number, profile: Profile | undefined): Scenario {
  const random = new Prng(seed);
  const drawn = random.chance(0.5) ? 'all' : profiles[random.below(profiles.length)];
  return scenarioOf(random, seed, profile ?? drawn);
}

export function play(scenario: Scenario, trace: Trace = noTrace): Outcome {
  return new Stage(scenario, trace).play();
}

export class SeedRunner {
  readonly marks = new Marks();
  readonly failures: { readonly scenario: Scenario; readonly outcome: Outcome }[] = [];
  seeds = 0;
  virtualUs = 0;
  requests = 0;
  steps = 0;
  compared = 0;

  play(scenario: Scenario): Outcome {
    const outcome = play(scenario);
    this.seeds++;
    this.virtualUs += outcome.virtualUs;
    this.requests += outcome.requests;
    this.steps += outcome.steps;
    this.compared += outcome.compared;
    this.marks.add(outcome.marks);
    if (outcome.violations.length > 0) this.failures.push({ scenario, outcome });
    return outcome;
  }
}
