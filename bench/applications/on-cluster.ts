/** Runs the libraries on three primaries and on a single server, which take turns. */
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
  for (const { needsOneServer, open, operations, title } of wanted) {
    if (needsOneServer) continue;
    const clients: Clients[] = [];
    for (const group of groups) clients.push(await open(group[0].port, clusters.includes(group)));
    const rounds = await measureTurns(groups, clients, operations / 2);
    report(cpuMeasurement(`${title}, one server`, rounds.slice(0, singles.length), peers));
    report(cpuMeasurement(`${title}, cluster`, rounds.slice(singles.length), peers));
  }
  await stopAll(groups.flat());
}
