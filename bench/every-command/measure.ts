/**
 * Measures an input at one size on Starling and its peer. A result is the median of several runs,
 * in which the servers take turns.
 */
import type { Client } from '../../test/sweep/server.ts';
import { sized } from '../figures/measurement.ts';
import type { Server } from '../harness/server.ts';
import { median } from '../harness/statistics.ts';
import { CpuClock } from './cpu-clock.ts';
import { callNumber, type Input } from './inputs.ts';
import type { Timing } from './ranking.ts';
import { Trial } from './trial.ts';

export interface Bench {
  /** Starling is the first. */
  readonly servers: readonly Server[];
  readonly clients: readonly Client[];
  readonly effort: number;
}

/** A pipeline is full at this time on the peer, or at this size of its requests and replies. */
const pipelineUs = 1500;
const pipelineBytes = 3_000_000;
const callsMax = 10 ** callNumber.length;
/** A pipeline of few calls that is shorter than this on both servers is mostly a round trip. */
const measurableUs = 400;
const fewCalls = 100;
const calibrations = sized(3, 1);
/** Some inputs take quadratic time. They get fewer runs. */
const inputMsMax = 700;
/** V8 shares the server's core, and can take a second to compile a command with large inputs. */
const warmUpMsMax = 3000;
const runsPerEffort = 5;

/** Returns the timing of each step, or undefined if it fails or is too short to measure. */
export async function measure(
  { clients, effort, servers }: Bench,
  input: Input,
  size: number,
): Promise<(Timing | undefined)[]> {
  const trials = clients.map((client) => new Trial(client, input, size));
  const outcomes = await Promise.all(trials.map((trial) => trial.prepare()));
  const clocks = servers.map(({ pid }) => new CpuClock(pid));
  let counts = input.steps.map(() => 1);
  for (let i = 0; i < calibrations && input.isRepeatable; i++) {
    const times = await trials[1].run(clocks[1]);
    const loads = times.map((us, step) =>
      Math.max(us / pipelineUs, (counts[step] * outcomes[1][step].bytes) / pipelineBytes),
    );
    counts = countsAfter(input, counts, loads);
    if (counts.every((count) => count === 1)) break;
    for (const trial of trials) trial.setCounts(counts);
  }
  for (const [i, { isStarling }] of servers.entries()) {
    if (isStarling) await warmUp(trials[i], clocks[i], effort);
  }
  const endMs = performance.now() + inputMsMax * effort;
  const runs: number[][][] = [[], []];
  do {
    for (const [i, trial] of trials.entries()) runs[i].push(await trial.run(clocks[i]));
  } while (
    runs[0].length < runsPerEffort * effort &&
    (performance.now() < endMs || input.isRepeatable)
  );
  for (const clock of clocks) clock.close();
  return counts.map((count, i) => {
    const [own, peer] = runs.map((all) => median(all.map((times) => times[i])));
    const isTooShort = count < fewCalls && Math.max(own, peer) < measurableUs;
    if (isTooShort || outcomes.some((steps) => steps[i].hasFailed)) return undefined;
    return { ownUs: own / count, peerUs: peer / count, bytes: outcomes[0][i].bytes };
  });
}

/**
 * Returns the counts that fill the pipelines, given how full they are. Steps with numbered keys
 * build on each other, so they get the same number of calls.
 */
function countsAfter({ steps }: Input, counts: number[], loads: number[]): number[] {
  const linked = loads.filter((_, i) => steps[i].includes(callNumber));
  const linkedLoad = linked.reduce((sum, load) => sum + load, 0) / linked.length;
  return counts.map((count, i) => {
    const load = steps[i].includes(callNumber) ? linkedLoad : loads[i];
    return Math.min(callsMax, Math.ceil(count / load));
  });
}

/** Runs until V8's compiler threads have been nearly idle for some runs, or until a time limit. */
async function warmUp(trial: Trial, clock: CpuClock, effort: number): Promise<void> {
  const endMs = performance.now() + warmUpMsMax * effort;
  for (let quiet = 0; quiet < 3 * effort && performance.now() < endMs;) {
    const [allUs, mainUs] = [clock.readUs(), clock.mainThreadUs()];
    await trial.run(clock);
    quiet = 0.9 * (clock.readUs() - allUs) < clock.mainThreadUs() - mainUs ? quiet + 1 : 0;
  }
}
