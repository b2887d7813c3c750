/**
 * Runs the libraries on three primaries and on a single server, which take turns.
 *
 * (1) V8 optimizes a function after a number of calls in one process. A node that serves a library
 *     therefore gets as many operations as the single server, so that both are equally warm.
 */
import { report } from '../figures/summary.ts';
import { type Clients, cpuMeasurement, stopAll } from '../harness/cpu-time.ts';
import { startCluster } from '../harness/deployments.ts';
import type { Peers } from '../harness/peers.ts';
import { type Server, starlingProgram } from '../harness/server.ts';
import { measureTurns } from '../harness/turns.ts';
import { setups, startGroups, untilIdle } from './groups.ts';
import type { Library } from './libraries.ts';

export async function measureOnCluster(wanted: readonly Library[], peers: Peers): Promise<void> {
  const singles = await startGroups(peers, setups.plain);
  const clusters: Server[][] = [];
  for (const program of [starlingProgram, ...peers.values()]) {
    clusters.push(await startCluster(program, { hasReplicas: false }));
  }
  const groups = [...singles, ...clusters];
  await untilIdle(groups.flat());
  for (const { needsOneServer, open, operations, spreadsKeys, title } of wanted) {
    if (needsOneServer) continue;
    const clients: Clients[] = [];
    for (const group of groups) clients.push(await open(group[0].port, clusters.includes(group)));
    // See (1).
    const counts = groups.map(({ length }) => ((spreadsKeys ? length : 1) * operations) / 2);
    const rounds = await measureTurns(groups, clients, counts);
    report(cpuMeasurement(`${title}, one server`, rounds.slice(0, singles.length), peers));
    report(cpuMeasurement(`${title}, cluster`, rounds.slice(singles.length), peers));
  }
  await stopAll(groups.flat());
}
