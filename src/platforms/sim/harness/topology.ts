/** A topology as the command line and the tests see it, and the shrinker for its failures. */
import { drawEnvironment, plainerThan } from '../environment.ts';
import type { Scenario } from './scenario.ts';
import type { Outcome, Stage } from './stage.ts';

export interface Topology<S extends Scenario = Scenario> {
  /** The kinds of scenario that can be requested by name. */
  readonly profiles: readonly S['profile'][];
  /** Generates the scenario for a seed. Without `profile`, the seed also chooses the profile. */
  draw(seed: number, profile?: S['profile']): S;
  stage(scenario: S): Stage;
  /** Returns variants with less of what the topology adds to a scenario, such as clients. */
  simplify?(scenario: S): S[];
}

/** Maximum number of scenarios that the shrinker tries. */
const triesMax = 300;

/** Returns the topology's scenario for a seed, in the environment of that seed. */
export function drawSeed<S extends Scenario>(
  topology: Topology<S>,
  seed: number,
  profile?: S['profile'],
): S {
  return { ...topology.draw(seed, profile), environment: drawEnvironment(seed) };
}

export function playSeed<S extends Scenario>(
  topology: Topology<S>,
  seed: number,
  profile?: S['profile'],
): Outcome {
  return topology.stage(drawSeed(topology, seed, profile)).play();
}

/** Plays a seed that was recorded in the plain environment, as `--plain` does. */
export function playPlainSeed<S extends Scenario>(
  topology: Topology<S>,
  seed: number,
  profile?: S['profile'],
): Outcome {
  return topology.stage(topology.draw(seed, profile)).play();
}

/** Simplifies a scenario for as long as it still violates the invariant. */
export function shrink<S extends Scenario>(
  topology: Topology<S>,
  failing: S,
  invariant: string,
): S {
  let tries = 0;
  const fails = (scenario: S): boolean => {
    if (++tries > triesMax) return false;
    const { violations } = topology.stage(scenario).play();
    return violations.some((violation) => violation.invariant === invariant);
  };
  for (let scenario = failing; ;) {
    const lastMs = Math.max(0, ...scenario.steps.map(({ atMs }) => atMs));
    const troubleMs = Math.max(lastMs + 1, Math.floor(scenario.troubleMs / 2));
    const plainer = scenario.environment === undefined ? [] : plainerThan(scenario.environment);
    const smaller: S | undefined = [
      ...plainer.map((environment) => ({ ...scenario, environment })),
      ...sublists(scenario.steps).map((steps) => ({ ...scenario, steps })),
      ...(topology.simplify?.(scenario) ?? []),
      ...(troubleMs < scenario.troubleMs ? [{ ...scenario, troubleMs }] : []),
    ].find(fails);
    if (smaller === undefined) return scenario;
    scenario = smaller;
  }
}

/** Returns the list without each half, then without each quarter, and so on down to each item. */
export function sublists<Item>(items: readonly Item[]): Item[][] {
  const lists: Item[][] = [];
  for (let size = Math.ceil(items.length / 2); size > 0; size = Math.floor(size / 2)) {
    for (let at = 0; at < items.length; at += size) {
      lists.push([...items.slice(0, at), ...items.slice(at + size)]);
    }
  }
  return lists;
}
