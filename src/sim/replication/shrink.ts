/**
 * Shrinks a failing scenario: removes faults, clients and requests for as long as the smaller
 * scenario still violates the same invariant.
 */

import type { Scenario } from './scenario.ts';
import { play } from './seed-runner.ts';

/** Maximum number of scenarios to try. */
const triesMax = 300;

export function shrink(failing: Scenario, invariant: string): Scenario {
  let tries = 0;
  const fails = (scenario: Scenario): boolean => {
    if (++tries > triesMax) return false;
    return play(scenario).violations.some((violation) => violation.invariant === invariant);
  };
  let scenario = failing;
  for (let before = -1; before !== sizeOf(scenario); ) {
    before = sizeOf(scenario);
    scenario = withFewer(scenario, 'steps', 0, fails);
    scenario = withFewer(scenario, 'callers', 1, fails);
    scenario = withLess(scenario, fails);
  }
  return scenario;
}

function sizeOf({ callers, steps, troubleMs }: Scenario): number {
  return steps.length * 1000 + troubleMs + callers.reduce((sum, { requests }) => sum + requests, 0);
}

/**
 * Tries removing each half of the list `what`, then each quarter, and so on down to single items.
 */
function withFewer(
  failing: Scenario,
  what: 'steps' | 'callers',
  least: number,
  fails: (scenario: Scenario) => boolean,
): Scenario {
  let scenario = failing;
  for (let size = Math.ceil(scenario[what].length / 2); size > 0; size = Math.floor(size / 2)) {
    for (let at = 0; at < scenario[what].length; ) {
      const rest = [...scenario[what].slice(0, at), ...scenario[what].slice(at + size)];
      const smaller: Scenario = { ...scenario, [what]: rest };
      if (rest.length >= least && fails(smaller)) scenario = smaller;
      else at += size;
    }
  }
  return scenario;
}

/** Tries fewer requests and a shorter fault period. */
function withLess(failing: Scenario, fails: (scenario: Scenario) => boolean): Scenario {
  let scenario = failing;
  const lastMs = Math.max(0, ...scenario.steps.map(({ atMs }) => atMs));
  const candidates: readonly ((from: Scenario) => Scenario)[] = [
    (from) => ({ ...from, troubleMs: Math.max(lastMs + 1, Math.floor(from.troubleMs / 2)) }),
    (from) => ({
      ...from,
      callers: from.callers.map((it) => ({ ...it, requests: Math.ceil(it.requests / 2) })),
    }),
  ];
  for (const change of candidates) {
    const smaller = change(scenario);
    if (sizeOf(smaller) < sizeOf(scenario) && fails(smaller)) scenario = smaller;
  }
  return scenario;
}
