/**
 * Draws what large clusters meet: many shards over three availability zones, and faults that hit a
 * whole zone at once.
 *
 * (1) A zone mostly stays down for longer than the time limit of its failovers (outages.ts), so
 *     that a slow recovery is noticed.
 * (2) The node timeout is long enough for a wait of several timeouts to exceed that limit.
 */
import type { Prng } from '../../../common/base/prng.ts';
import type { Stop } from '../harness/scenario.ts';

export type ZoneFault =
  /** A `deaf` zone still sends, and a `mute` zone still receives. */
  | { is: 'zone'; zone: number; how: Stop | 'deaf' | 'mute' | 'isolated'; forMs: number }
  /** Stops `member`, or else the candidate, `afterUs` into the next election. */
  | { is: 'ambush'; member: number | undefined; how: Stop; afterUs: number; forMs: number };

type ZoneStep = ZoneFault & { readonly atMs: number };

const zones = 3;
const second = 1000;
const stops = ['pause', 'kill', 'crash'] as const;
const zoneFailures = [...stops, 'deaf', 'mute', 'isolated'] as const;

/** Nodes are numbered as in nodes-files.ts. The nodes of a shard are in different zones. */
export function zoneOf(node: number, shards: number): number {
  return ((node % shards) + Math.floor(node / shards)) % zones;
}

export function drawZones(random: Prng) {
  // The cost of a run grows with the square of the number of nodes.
  const shards = random.chance(0.2) ? 19 + random.below(30) : 6 + random.below(13);
  const replicasEach = shards <= 24 && random.chance(0.3) ? 2 : 1;
  const nodeTimeoutMs = random.chance(0.2) ? 15 * second : (4 + random.below(3)) * second;
  const outageMs = 2 * nodeTimeoutMs + 9 * second + shards * 100;
  const zone = random.below(zones);
  const steps: ZoneStep[] = [];
  let atMs = second + random.below(nodeTimeoutMs / 2);
  const fail = (which: number, forMs: number): void => {
    steps.push({ atMs, is: 'zone', zone: which, how: random.pick(zoneFailures), forMs });
    atMs += forMs;
  };
  // A flapping zone returns at about the time when it is marked as failed.
  for (let flaps = random.chance(0.3) ? 1 + random.below(2) : 0; flaps > 0; flaps--) {
    fail(zone, nodeTimeoutMs + random.below(nodeTimeoutMs));
    atMs += random.below(nodeTimeoutMs);
  }
  if (random.chance(0.4)) {
    const member = random.chance(0.5) ? random.below(shards * (1 + replicasEach)) : undefined;
    const afterUs = random.below(random.pick([5000, 500_000]));
    const forMs = 1 + random.below(random.pick([second, outageMs]));
    steps.push({ atMs, is: 'ambush', member, how: random.pick(stops), afterUs, forMs });
  }
  fail(zone, outageMs);
  return { shards, replicasEach, nodeTimeoutMs, steps, troubleMs: atMs };
}
