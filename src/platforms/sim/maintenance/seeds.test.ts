/** Maintenance scenarios. `SEEDS` sets the number of seeds per topology, and `SEED` the first. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { repetitions } from '../../../common/base/extent.conformance.ts';
import { playPlainSeed, playSeed } from '../harness/topology.ts';
import type { MaintenanceScenario, Round } from './scenario.ts';
import { maintenance } from './stage.ts';

const first = Number(process.env.SEED ?? 1);
const count = Number(process.env.SEEDS ?? repetitions(5));

for (const profile of maintenance.profiles) {
  test(`${profile}: operator commands at bad moments lose nothing`, () => {
    let promotions = 0;
    for (let seed = first; seed < first + count; seed++) {
      const { totals, violations } = playSeed(maintenance, seed, profile);
      assert.deepEqual(violations, [], `npm run sim -- ${seed} --maintenance --profile ${profile}`);
      promotions += totals.get('promotions') ?? 0;
    }
    assert.ok(count === 1 || promotions > 0);
  });
}

function assertSound(settings: Partial<MaintenanceScenario>, ...rounds: Partial<Round>[]): void {
  const usual = { awayMs: 50, missesBacklog: false, isBusy: false, stage: 0, afterUs: 300_000 };
  const scenario: MaintenanceScenario = {
    ...maintenance.draw(1, 'replication'),
    ...{ replicas: 1, joinsLate: false, isDiskless: true, syncDelaySeconds: 0, variant: 0 },
    ...settings,
    steps: rounds.map((round) => {
      return { atMs: 0, is: 'round', subject: 0, work: 'kill', orders: [], ...usual, ...round };
    }),
  };
  assert.deepEqual(maintenance.stage(scenario).play().violations, []);
}

test('a replica exits on SIGTERM although its full sync ends during the final save', () => {
  assertSound({ hasAof: true }, { missesBacklog: true, orders: ['subject: SIGTERM'] });
});

test('a replica that resumes at offset 0 knows later which writes of a former primary it has', () => {
  assertSound(
    { profile: 'cluster', hasAof: false },
    { orders: ['primary: SIGTERM'] },
    { orders: ['subject: CLUSTER FAILOVER'] },
    { missesBacklog: true },
  );
});

test('a failover while a replica loads its payload does not disturb the next full sync', () => {
  assert.deepEqual(playPlainSeed(maintenance, 424_907_914, 'cluster').violations, []);
});

test('a primary sends no PING to its replicas while it saves its final snapshot', () => {
  assert.deepEqual(playPlainSeed(maintenance, 581_716_076, 'replication').violations, []);
});

test('Sentinel discovers a replica that joined during a failover once REPLICAOF has moved it', () => {
  assert.deepEqual(playSeed(maintenance, 257_946_641, 'sentinels').violations, []);
});
