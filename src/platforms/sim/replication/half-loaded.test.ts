/**
 * A replica gets REPLICAOF NO ONE while it is loading another primary's data set. Its data then
 * matches no history, so a replica that requests a partial resync must get a full sync.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ReplicationScenario } from './scenario.ts';
import { replication } from './stage.ts';

const args = Object.entries({
  'repl-diskless-sync-delay': '0',
  rdbcompression: 'no',
  save: '',
  'loading-process-events-interval-bytes': '1024',
}).flatMap(([name, value]) => [`--${name}`, value]);

function scenarioOf(seed: number): ReplicationScenario {
  return {
    seed,
    profile: 'roles',
    servers: [-1, 0, 0, 0].map((follows) => ({ follows, skewMs: 0, args })),
    callers: [
      { is: 'writer', server: 0, requests: 100, pipelineMax: 4, restMsMax: 110, beatMs: 1 },
    ],
    steps: [
      { atMs: 1, is: 'burst', bytes: 60_000 },
      { atMs: 3300, is: 'follow', member: 3, whom: -1 },
      { atMs: 4000, is: 'follow', member: 1, whom: 3 },
      { atMs: 4032, is: 'follow', member: 1, whom: 0 },
      { atMs: 4035, is: 'follow', member: 1, whom: -1 },
      { atMs: 4040, is: 'follow', member: 2, whom: 1 },
    ],
    troubleMs: 5000,
    endsAsChain: false,
    // Each slice of loading takes one turn, and the data set needs about 60.
    turnUs: 1000,
    hasWitness: false,
  };
}

test('a server promoted while loading starts a new history', () => {
  for (const seed of [4, 5, 6])
    assert.deepEqual(replication.stage(scenarioOf(seed)).play().violations, []);
});
