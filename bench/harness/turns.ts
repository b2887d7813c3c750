/** Measures groups of processes in turn. A group's CPU time is the sum of its processes. */
import { setTimeout as sleep } from 'node:timers/promises';
import { sized } from '../figures/measurement.ts';
import type { Clients, Rounds } from './cpu-time.ts';
import { cpuStopwatch } from './process-stats.ts';
import type { Server } from './server.ts';

export type Groups = readonly (readonly Server[])[];

const warmUpRounds = sized(3, 0);
const rounds = sized(7, 1);
const idleRounds = sized(5, 1);
const idleRoundSeconds = sized(2, 0.1);

/**
 * Returns the microseconds per operation. Only a group's own turn counts, because its nodes also
 * use CPU time while they wait for the other groups. `count` is the number of operations in a
 * round, for all groups or for each.
 */
export async function measureTurns(
  groups: Groups,
  clients: readonly Clients[],
  count: number | readonly number[],
): Promise<Rounds> {
  const samples = groups.map((): number[] => []);
  for (let round = -warmUpRounds; round < rounds; round++) {
    for (const [i, group] of groups.entries()) {
      const operations = sized(typeof count === 'number' ? count : count[i], 5);
      const seconds = cpuStopwatch(group.map(({ pid }) => pid));
      await clients[i].run(operations);
      if (round >= 0) samples[i].push((1e6 * seconds()) / operations);
    }
  }
  for (const opened of clients) await opened.close();
  return samples;
}

/** Returns the share of a core that a process of each group uses without clients. */
export async function measureIdle(groups: Groups): Promise<Rounds> {
  const samples = groups.map((): number[] => []);
  for (let round = 0; round < idleRounds; round++) {
    const watches = groups.map((group) => cpuStopwatch(group.map(({ pid }) => pid)));
    await sleep(1000 * idleRoundSeconds);
    for (const [i, { length }] of groups.entries()) {
      samples[i].push(watches[i]() / idleRoundSeconds / length);
    }
  }
  return samples;
}
