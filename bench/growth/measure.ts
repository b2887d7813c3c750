/**
 * Measures a probe on Starling and its peer. A round trip to an idle server costs more than most
 * commands, so each step is sent many times in one pipeline. A result is the median of several
 * runs, in which the servers take turns.
 */
import { median } from '../harness/statistics.ts';
import type { State } from './state.ts';
import type { Probe } from './subjects.ts';

export interface Cost {
  readonly name: string;
  readonly isRepeated: boolean;
  readonly ownUs: number;
  /** NaN if the peer lacks the command. */
  readonly peerUs: number;
}

/** A pipeline is full at this CPU time. */
const pipelineUs = 2000;
const calibrations = 3;
const runsPerEffort = 3;
/** V8 optimizes a function after some thousand calls. A warm-up ends at either limit. */
const warmUpPerEffort = { calls: 10_000, us: 60_000 };

/** Returns the cost of each step. Starling is the first of `states`. */
export async function measure(
  states: readonly State[],
  probe: Probe,
  effort: number,
): Promise<Cost[]> {
  const [own, peer] = states;
  const able = peer.supports({ steps: [...probe.steps, ...probe.fixtures] }) ? states : [own];
  await warmUp(own, probe, effort);
  const counts: number[] = [];
  for (const state of able) counts.push(await calibrate(state, probe));
  const runs: number[][][] = [[], []];
  for (let run = 0; run < runsPerEffort * effort; run++) {
    for (const [i, state] of able.entries()) runs[i].push(await state.run(probe, counts[i]));
  }
  return probe.steps.map((name, step) => {
    const [ownUs, peerUs] = runs.map((all, i) => median(all.map((us) => us[step])) / counts[i]);
    return { name, isRepeated: probe.isRepeated, ownUs, peerUs };
  });
}

/** Returns the number of calls that fills a pipeline. */
async function calibrate(state: State, probe: Probe): Promise<number> {
  const countMax = state.countMax(probe);
  let count = 1;
  // A run during which V8 compiles says nothing about the command, so the fastest run counts.
  let callUs = Number.POSITIVE_INFINITY;
  for (let i = 0; i < calibrations && count < countMax; i++) {
    callUs = Math.min(callUs, Math.max(...(await state.run(probe, count))) / count);
    count = Math.min(countMax, 2 ** Math.ceil(Math.log2(Math.max(1, pipelineUs / callUs))));
  }
  return count;
}

/** Gives V8 time to compile the probe's commands. */
async function warmUp(state: State, probe: Probe, effort: number): Promise<void> {
  if (state.warmed.has(probe.steps[0]) && effort === 1) return;
  state.warmed.add(probe.steps[0]);
  const count = Math.min(state.countMax(probe), 4 * (await calibrate(state, probe)));
  let [calls, us] = [effort * warmUpPerEffort.calls, effort * warmUpPerEffort.us];
  for (let runUs = Number.POSITIVE_INFINITY; count > 1 && calls > 0 && us > 0; calls -= count) {
    runUs = Math.min(runUs, Math.max(...(await state.run(probe, count))));
    us -= runUs;
  }
}
