/**
 * Measures how a cluster scales to 100, 300 and 1,000 nodes: each node's bus traffic and memory,
 * and the time until every slot is served again after one of three zones has gone silent. It runs
 * the nodes' state machines in virtual time, with 1 ms links and 10 ms fsyncs.
 *
 *   node bench/cluster-size.ts [--node-timeout MS] [--no-failover] [SIZE...]
 *
 * 1,000 nodes take about ten minutes, and need NODE_OPTIONS=--max-old-space-size=8000.
 *
 * (1) Half of the nodes are primaries, and the rest are their replicas.
 * (2) A node pings each node that it has not heard of for half the node timeout. Traffic is
 *     measured over two such periods, after a first one, without TCP and TLS.
 * (3) The memory is that of the node table and the links. It excludes sockets and the idle server.
 */
import { parseArgs } from 'node:util';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { Crowd } from '../src/platforms/sim/cluster/crowd.conformance.ts';
import {
  membersInZone,
  watchRecovery,
} from '../src/platforms/sim/cluster/crowd-failover.conformance.ts';

const { positionals, values: options } = parseArgs({
  allowPositionals: true,
  options: {
    'node-timeout': { type: 'string', default: '15000' },
    'no-failover': { type: 'boolean', default: false },
  },
});
const nodeTimeoutMs = Number(options['node-timeout']);
const sizes = positionals.length === 0 ? [100, 300, 1000] : positionals.map(Number);

setFlagsFromString('--expose-gc');
const collectGarbage = runInNewContext('gc') as () => void;

for (const size of sizes) measure(size);

function measure(size: number): void {
  const bytesBefore = liveBytes();
  const shards = Math.floor(size / 2);
  const timing = { nodeTimeoutMs, linkMs: 1, fsyncMs: 10 };
  const crowd = new Crowd({ seed: 1, shards, replicasEach: 1, ...timing });
  const { length } = crowd.members;
  const report = (text: string): void => console.log(`${length} nodes: ${text}`);

  crowd.run(nodeTimeoutMs / 2);
  report(`${((liveBytes() - bytesBefore) / length / 1e6).toFixed(2)} MB of memory for each`);

  const before = { bytes: crowd.sentBytes, packets: crowd.packets };
  crowd.run(nodeTimeoutMs);
  const nodeSeconds = (length * nodeTimeoutMs) / 1000;
  const kilobytes = ((crowd.sentBytes - before.bytes) / nodeSeconds / 1000).toFixed(0);
  const packets = ((crowd.packets - before.packets) / nodeSeconds).toFixed(1);
  report(`each sends ${kilobytes} kB/s in ${packets} packets/s`);
  if (options['no-failover']) return;

  crowd.stop(membersInZone(crowd, shards, 0), 'silent');
  const { electionsMs, rounds, totalMs, winners } = watchRecovery(crowd);
  const [total, elections] = [totalMs, electionsMs].map((ms) => (ms / 1000).toFixed(1));
  report(`${winners.length} lost primaries are replaced in ${rounds} elections`);
  report(`all slots are served ${total} s after the failure, ${elections} s after the first FAIL`);
}

function liveBytes(): number {
  collectGarbage();
  // Buffers are released after the collection that finds them.
  collectGarbage();
  const { arrayBuffers, heapUsed } = process.memoryUsage();
  return arrayBuffers + heapUsed;
}
