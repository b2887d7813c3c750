/**
 * Measures the CPU time of the work that a cluster adds, beside Redis and Valkey.
 *
 *   node bench/cluster-cost/main.ts six|thousand [ROW...] [--against 'NAME=COMMAND']...
 *
 * `six` runs three primaries and three replicas. `thousand` runs one node of a large cluster.
 * `--against` adds a server, such as another build.
 */
import assert from 'node:assert/strict';
import { parseArgs } from 'node:util';
import { peersWith, usualPeers } from '../harness/peers.ts';
import { exitOnSignals, moveToClientCore } from '../harness/server.ts';
import { measureSixNodes } from './six-nodes.ts';
import { measureThousandNodes } from './thousand-nodes.ts';

const { positionals, values } = parseArgs({
  options: { against: { type: 'string', multiple: true } },
  allowPositionals: true,
});
const [size, ...rows] = positionals;
assert(size === 'six' || size === 'thousand', 'the sizes are six and thousand');
const measure = size === 'six' ? measureSixNodes : measureThousandNodes;
exitOnSignals();
moveToClientCore();
await measure(
  peersWith(usualPeers, values.against),
  (row) => rows.length === 0 || rows.includes(row),
);
process.exit();
