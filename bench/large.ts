/**
 * Measures the CPU time per request with a large data set, and compares it with that of Redis,
 * Valkey and a Starling server without huge pages.
 *
 *   node bench/large.ts [KEYS]       4 million by default; each takes about 250 bytes
 */
import { sized } from './figures/measurement.ts';
import { report } from './figures/summary.ts';
import { cpuMeasurement, measureWarm, startAll } from './harness/cpu-time.ts';
import { largeRows, populate, populated } from './harness/large-data.ts';
import { usualPeers } from './harness/peers.ts';
import { exitOnSignals, moveToClientCore, starlingProgram } from './harness/server.ts';

const keys = Number(process.argv[2] ?? sized(4_000_000, 5000));
const smallPages = [...starlingProgram, '--huge-pages', 'no'];
const peers = new Map([...usualPeers, ['`huge-pages no`', smallPages]]);
/** One command is compiled quickly. */
const method = { warmUpMs: sized(1500, 0) };

exitOnSignals();
moveToClientCore();
const servers = await startAll(peers, { server: populated });
for (const { port } of servers) await populate(port, keys);
for (const row of largeRows(keys)) {
  report(cpuMeasurement(row.name, await measureWarm(row, servers, method), peers));
}
process.exit(0);
