/**
 * Measures how a cluster scales to 100, 300 and 1000 nodes: cluster bus bytes per node per second,
 * and the time from a primary's failure until its slots are served again. Runs in virtual time,
 * without a network. Takes 15 minutes and 3 GB of memory, mostly for the largest cluster.
 *
 *   node dist/bench/cluster-size.js                default node timeout of 15 s
 *   node dist/bench/cluster-size.js 2000 100 300   node timeout in ms, then cluster sizes
 *
 * (1) Half of the nodes are primaries, and the rest are their replicas.
 * (2) Nodes ping each other at least once in a period of half the node timeout. Traffic is measured
 *     over one such period, after an initial period in which all nodes connect.
 */
import { Crowd } from './harness/crowd.ts';

const [nodeTimeoutMs = 15_000, ...given] = process.argv.slice(2).map(Number);
const sizes = given.length === 0 ? [100, 300, 1000] : given;
const failoverMsMax = 10 * nodeTimeoutMs;

console.log(`node timeout ${nodeTimeoutMs} ms`);
console.log(' nodes  bytes/s a node  packets/s a node  served after  known to all after');
for (const size of sizes) {
  const crowd = new Crowd(size, nodeTimeoutMs);
  const periodMs = nodeTimeoutMs / 2;
  crowd.run(periodMs);
  const before = { bytes: crowd.sentBytes, packets: crowd.packets };
  crowd.run(periodMs);
  const nodeSeconds = (size * periodMs) / 1000;
  const bytes = (crowd.sentBytes - before.bytes) / nodeSeconds;
  const packets = (crowd.packets - before.packets) / nodeSeconds;

  const [primary] = crowd.members;
  const successor = crowd.members[size / 2];
  const others = crowd.members.slice(1);
  const diedMs = crowd.nowMs;
  crowd.kill(primary);
  const isServed = (): boolean => {
    return (
      successor.cluster.slots.owners[0] === successor.cluster.myself &&
      successor.cluster.health.isOk
    );
  };
  const isKnown = (): boolean => {
    const { id } = successor.cluster.myself;
    return others.every(({ cluster }) => cluster.slots.owners[0]?.id === id && cluster.health.isOk);
  };
  const seconds = (isOver: () => boolean): string => {
    const isDone = isOver() || crowd.run(failoverMsMax, isOver);
    return isDone ? `${((crowd.nowMs - diedMs) / 1000).toFixed(1)} s` : 'never';
  };
  const cells = [
    String(size).padStart(6),
    bytes.toFixed(0).padStart(14),
    packets.toFixed(1).padStart(16),
    seconds(isServed).padStart(12),
    seconds(isKnown).padStart(18),
  ];
  console.log(cells.join('  '));
}
