import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Info } from '../../../common/replies/info.ts';
import { clusterSummary } from './cluster-summary.ts';
import { findingsOf } from './findings.ts';
import { History } from './history.ts';
import type { Topology, TopologyNode } from './topology.ts';

function shard(keys: number, health?: string, ageSeconds = 0): string {
  const backup = `backup_health:${health}\nbackup_error:no space\nbackup_safe_time:9`;
  const lines = health === undefined ? [] : [backup, `backup_safe_age_seconds:${ageSeconds}`];
  return [`db0:keys=${keys},expires=0`, ...lines].join('\n');
}

/** The first primary serves the console. Each of the others has reported these fields, if any. */
function cluster(...others: (string | undefined)[]): Topology {
  const nodes = [undefined, ...others].map((data, i): TopologyNode => {
    const figures = { offset: 0, lag: null, memory: null, requestsPerSecond: null, version: null };
    return {
      ...{ id: `${i}`, address: `n${i}:6379`, role: 'primary', primary: null, state: 'online' },
      ...{ slots: [[i, i]], isHere: i === 0 },
      ...figures,
      ...(data === undefined ? {} : { data }),
    };
  });
  return { kind: 'cluster', nodes, moves: [], missing: [] };
}

const own = new Info(shard(1000, 'ok', 2));

test("a cluster's summary has the keys of all shards and the oldest of their backups", () => {
  assert.deepEqual(clusterSummary(cluster(shard(200, 'ok', 600), shard(30, 'ok', 5)), own), {
    keys: '1,230 in 3 shards',
    backups: 'restorable to 10 min ago',
  });
});

test('the summary names shards that have not replied or have no backups', () => {
  assert.deepEqual(clusterSummary(cluster(shard(200), undefined), new Info(shard(1, 'ok', 600))), {
    keys: '201 in 2 shards; unknown for 1 shard',
    backups: 'restorable to 10 min ago; off for 1 shard; unknown for 1 shard',
  });
});

test("another shard's failing backup is a finding", () => {
  const topology = cluster(shard(1, 'err', 600));
  assert.equal(clusterSummary(topology, own).backups, 'failing, restorable to 10 min ago');
  const [{ level, text }] = findingsOf({ info: own, history: new History(), slow: [], topology });
  assert.equal(level, 'bad');
  assert.match(text, /^Shard of n1:6379: Backups are not working: no space/);
});
