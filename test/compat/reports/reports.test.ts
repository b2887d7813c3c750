/**
 * Takes Starling and Redis 8.8 through the same states, and compares what they report about
 * themselves. `comparison.ts` has the rules, which apply to every field.
 *
 * (1) A scenario with findings is repeated. Only a finding that appears every time is a failure.
 * (2) STARLING_REPORTS_OF can name the script of another build of Starling to examine.
 */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { unmeasuredFields } from '../../../scripts/reference/unmeasured-fields.ts';
import { redisLatest, skipWithoutLatest } from '../redis-latest.ts';
import {
  constants,
  differences,
  type Finding,
  type Run,
  type Step,
  valuesOf,
} from './comparison.ts';
import { isFault } from './exceptions.ts';
import { buffers, clients, keys, maintenance, persistence } from './server-states.ts';
import { cluster, replication, sentinels } from './topology-states.ts';
import { Trial, type TrialOptions } from './trial.ts';

type Scenario = (trial: Trial) => Promise<void>;

interface Outcome {
  readonly redis: readonly Run[];
  readonly ours: Run;
  readonly findings: readonly Finding[];
}

const scenarios: Scenario[] = [
  clients,
  buffers,
  keys,
  persistence,
  maintenance,
  replication,
  cluster,
  sentinels,
];
const roundsMax = 4;
const script = process.env.STARLING_REPORTS_OF;
const starling = script === undefined ? {} : { launcher: [process.execPath], peer: script };

test('every figure that Redis reports exists and moves as it does there', {
  skip: skipWithoutLatest,
}, async (t) => {
  const ours: Run[] = [];
  const open = new Map<Scenario, readonly Finding[] | undefined>(
    scenarios.map((one) => [one, undefined]),
  );
  for (let round = 0; round < roundsMax && open.size > 0; round++) {
    const due = [...open.keys()];
    const outcomes = await Promise.all(due.map((scenario) => compare(t, scenario, round)));
    ours.push(...outcomes.map((outcome) => outcome.ours));
    for (const [i, { findings, redis }] of outcomes.entries()) {
      const earlier = open.get(due[i]);
      const left = [...findings, ...constants(redis, ours).filter(isFault)].filter(
        ({ summary }) => earlier?.some((one) => one.summary === summary) ?? true,
      );
      if (left.length === 0) open.delete(due[i]);
      else open.set(due[i], left);
      if (left.length > 0) t.diagnostic(`round ${round + 1}: ${left[0].summary}`);
    }
  }
  const failures = [...open.values()].flatMap((findings) => findings ?? []);
  // One example is enough for each field and kind of finding.
  const lines = new Map(
    failures.map((one) => [one.field + one.kind, `${one.summary}; ${one.values}`]),
  );
  const advice = 'Measure these, or list them in scripts/reference/unmeasured-fields.ts';
  assert.ok(lines.size === 0, `${advice}:\n${[...lines.values()].sort().join('\n')}`);
  const values = valuesOf(ours);
  for (const { fields, is } of unmeasuredFields) {
    if (is === 'omitted while 0') continue;
    for (const field of fields) {
      assert.deepEqual([...(values.get(field) ?? [])], is === 'absent' ? [] : [0], field);
    }
  }
});

async function compare(t: TestContext, scenario: Scenario, round: number): Promise<Outcome> {
  const run = async (options: TrialOptions): Promise<Run> => {
    const trial = new Trial(t, options);
    await scenario(trial);
    await trial.end();
    return trial.steps;
  };
  const program = { peer: redisLatest };
  const paces = [120, 300 + 100 * round];
  const redis = await Promise.all(
    paces.map((settleMs) => run({ program, settleMs, accepts: () => true })),
  );
  const findingsOf = (state: string, step: Step): Finding[] =>
    differences(
      state,
      redis.map((steps) => steps.get(state) as Step),
      step,
    ).filter(isFault);
  const accepts = (state: string, step: Step): boolean => findingsOf(state, step).length === 0;
  const ours = await run({ program: starling, settleMs: 100, accepts });
  return { redis, ours, findings: [...ours].flatMap(([state, step]) => findingsOf(state, step)) };
}
