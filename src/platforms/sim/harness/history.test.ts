/** The history checker on simulated servers: what is linearizable, and what is known not to be. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { repetitions } from '../../../common/base/extent.conformance.ts';
import type { SentinelScenario, SentinelStep } from '../sentinel/scenario.ts';
import { sentinels } from '../sentinel/stage.ts';
import { single } from '../single.ts';
import { playSeed, shrink } from './topology.ts';

test('a single primary that fsyncs every write is linearizable under all common faults', () => {
  let unknown = 0;
  for (let seed = 1; seed <= repetitions(4); seed++) {
    const { totals, violations } = playSeed(single, seed);
    assert.deepEqual(violations, [], `npm run sim -- ${seed} --single`);
    assert.ok((totals.get('completed operations') ?? 0) > 100);
    unknown += totals.get('unknown operations') ?? 0;
  }
  assert.ok(unknown > 0);
});

test('without fsync it is not, and the failure shrinks to the power loss', () => {
  const crash = { atMs: 900, is: 'crash', member: 0, forMs: 100 } as const;
  const steps = [
    { atMs: 300, is: 'pause', member: 0, forMs: 100 } as const,
    crash,
    { atMs: 1500, is: 'skew', member: 0, ms: 5000 } as const,
  ];
  const servers = [['--appendonly', 'yes', '--appendfsync', 'no']];
  const failing = { seed: 1, profile: 'alone', servers, steps, troubleMs: 2000 };
  assert.deepEqual(shrink(single, failing, 'H'), { ...failing, steps: [crash], troubleMs: 901 });
});

/** Members 0 to 2 are servers, and members 3 to 5 are Sentinels. */
function groupWith(syncReplicas: number, ...steps: SentinelStep[]): SentinelScenario {
  const plan = { quorum: 2, downAfterMs: 500, failoverTimeoutMs: 5000, parallelSyncs: 1 };
  return {
    ...{ seed: 1, profile: 'accidents', shards: [3], sentinels: 3, usesNames: false },
    ...{ plans: [[plan], [plan], [plan]], priorities: [100, 100, 100], writes: 'history' },
    ...{ syncReplicas, steps, troubleMs: 14_000 },
  };
}

/** Returns true if one of a few seeds has a counterexample whose operations match the pattern. */
function shows(scenario: SentinelScenario, pattern: RegExp): boolean {
  return Array.from({ length: 32 }, (_, i) => i + 1).some((seed) => {
    const { violations } = sentinels.stage({ ...scenario, seed }).play();
    for (const { invariant, text } of violations)
      assert.match(`${invariant} ${text}`, /^H not lin/);
    // Replace each operation's times with the phase in which it began.
    const phaseOf = (_: string, us: string): string =>
      Number(us) < scenario.troubleMs * 1000 ? 'partitioned' : 'healed';
    const texts = violations.map(({ text }) => text.replace(/^ +(\d+)\S+ us \w+ \w+:/gm, phaseOf));
    return texts.some((text) => pattern.test(text));
  });
}

/** Partitions the primary and one Sentinel from the other members. Clients still reach them all. */
const minority: SentinelStep = {
  atMs: 4000,
  is: 'split',
  members: [0, 3],
  isOneWay: false,
  forMs: 9000,
};

test('Sentinel is linearizable while nothing fails', () => {
  assert.deepEqual(sentinels.stage({ ...groupWith(0), troubleMs: 2000 }).play().violations, []);
});

test('Sentinel loses writes that a partitioned primary has acknowledged', () => {
  assert.ok(shows(groupWith(0, minority), /:\npartitioned SET .* -> \["OK"\]\nhealed GET .*$/));
});

test('with semi-synchronous writes, a replaced primary still serves stale reads', () => {
  const acknowledged = 'partitioned .*(SET|INCRBY|RPUSH) .* -> \\[.*';
  const staleRead = 'partitioned (GET|LRANGE)(?!.*RPUSH).*';
  assert.ok(shows(groupWith(1, minority), new RegExp(`:\n${acknowledged}\n${staleRead}$`)));
});

test('with semi-synchronous writes, clients can read a write that is later rolled back', () => {
  const rolledBack = /:\npartitioned .* -> "unknown"\npartitioned (GET|LRANGE) .*\nhealed .*$/;
  assert.ok(shows(groupWith(1, minority), rolledBack));
});
