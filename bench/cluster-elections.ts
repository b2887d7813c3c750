/**
 * How long a large cluster takes to recover from the loss of one of three zones, in virtual time.
 * Only the nodes' state machines run (src/sim/cluster/crowd.conformance.ts), with the default node
 * timeout, one replica per shard, links of 1 ms and fsyncs of 10 ms. The result does not depend on
 * the machine.
 *
 *   node dist/bench/cluster-elections.js [SEED [SHARDS...]]
 *
 * 500 shards need `node --max-old-space-size=12000`.
 */
import { Crowd } from '../src/sim/cluster/crowd.conformance.ts';
import {
  formCrowd,
  membersInZone,
  watchRecovery,
} from '../src/sim/cluster/crowd-failover.conformance.ts';

const [seed = 1, ...sizes] = process.argv.slice(2).map(Number);
const conditions = { replicasEach: 1, nodeTimeoutMs: 15_000, linkMs: 1, fsyncMs: 10 };
const seconds = (ms: number): string => `${(ms / 1000).toFixed(1)} s`;

console.log('| Shards | Zone | Elections | Requests | From the first FAIL | From the failure |');
console.log('| --- | --- | --- | --- | --- | --- |');
for (const shards of sizes.length > 0 ? sizes : [24, 128]) {
  const crowd = new Crowd({ ...conditions, seed, shards });
  formCrowd(crowd, 0);
  const how = seed % 2 === 1 ? 'silent' : 'killed';
  crowd.stop(membersInZone(crowd, shards, 0), how);
  const { electionsMs, rounds, totalMs, winners } = watchRecovery(crowd);
  const cells = [shards, how, winners.length, rounds, seconds(electionsMs), seconds(totalMs)];
  console.log(`| ${cells.join(' | ')} |`);
}
