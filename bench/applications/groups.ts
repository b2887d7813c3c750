/** Starts Starling and its peers with or without the AOF and a replica. */
import { setTimeout as sleep } from 'node:timers/promises';
import { sized } from '../figures/measurement.ts';
import { startGroup } from '../harness/deployments.ts';
import type { Peers } from '../harness/peers.ts';
import { cpuStopwatch } from '../harness/process-stats.ts';
import { type Server, starlingProgram } from '../harness/server.ts';

export interface Setup {
  readonly replicas: number;
  readonly args: readonly string[];
}

/** Redis rewrites in a child process, whose CPU time would not be counted. */
const aof = ['--appendonly', 'yes', '--auto-aof-rewrite-percentage', '0'];

export const setups = {
  plain: { replicas: 0, args: [] },
  aof: { replicas: 0, args: aof },
  replica: { replicas: 1, args: [] },
  durable: { replicas: 1, args: aof },
} as const satisfies Record<string, Setup>;

/** Longer than the time after which an idle Starling begins its warm-up. */
const idleMs = sized(2500, 0);
const idleShareMax = 0.02;

/** Returns a primary and its replicas for Starling, and then for each peer. */
export function startGroups(peers: Peers, { args, replicas }: Setup): Promise<Server[][]> {
  const programs = [starlingProgram, ...peers.values()];
  return Promise.all(programs.map((program) => startGroup(program, replicas, args)));
}

export async function untilIdle(servers: readonly Server[]): Promise<void> {
  if (idleMs === 0 || servers.length === 0) return;
  await sleep(idleMs);
  for (let isIdle = false; !isIdle;) {
    const watches = servers.map(({ pid }) => cpuStopwatch([pid]));
    await sleep(1000);
    isIdle = watches.every((seconds) => seconds() < idleShareMax);
  }
}
