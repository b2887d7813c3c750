/** Slow disks, long links and failing DNS, one at a time. `--conditions` combines them. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { playSeed } from '../harness/topology.ts';
import { type Conditions, goodConditions } from './conditions.ts';
import { migrateWhileSyncing } from './replication-scripts.ts';
import { ConditionsStage } from './stage.ts';
import { lastingConditions } from './topology.ts';

const cases: readonly (readonly [sentence: string, profile: string, Partial<Conditions>])[] = [
  ['lookups of a dead name do not keep the other members apart', 'dead-name', {}],
  ['slow disks elect a leader in one term', 'election', { syncMs: 200 }],
  ['distant members elect a leader in one term', 'election', { roundTripMs: 300 }],
  ['a large value on a slow link causes no election', 'large-value', { megabitsPerSecond: 10 }],
  ['a slot migration takes a few round trips', 'slot-migration', { roundTripMs: 150 }],
  ['a snapshot fills a long link', 'snapshot', { roundTripMs: 150 }],
  ['a shard move fills a long link', 'shard-move', { roundTripMs: 150 }],
  ['a busy leader hands over to a distant member', 'handover', { roundTripMs: 300, syncMs: 300 }],
  ['MIGRATE does not time out while it makes progress', 'migrate', { megabitsPerSecond: 10 }],
];

for (const [sentence, profile, bad] of cases) {
  test(sentence, () => {
    const conditions = { ...goodConditions, ...bad };
    const scenario = { ...lastingConditions.draw(1, profile), conditions, isLarge: false };
    assert.deepEqual(lastingConditions.stage(scenario).play().violations, []);
  });
}

test('a slot migration completes although its last exchange takes over a second', () => {
  assert.deepEqual(playSeed(lastingConditions, 77_458_328, 'slot-migration').violations, []);
});

test('a slot migration completes although the target waits for an fsync after every write', () => {
  const conditions = { ...goodConditions, syncMs: 300 };
  const scenario = { ...lastingConditions.draw(1, 'slot-migration'), conditions };
  assert.deepEqual(new ConditionsStage(scenario, migrateWhileSyncing).play().violations, []);
});
