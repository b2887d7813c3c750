/**
 * Pure functions that choose the manual failovers of `spread`. Each shard's primary is chosen from
 * its nodes so as to minimize, in this order:
 *
 *   1. the primaries that a machine has beyond the number that the cluster can lose;
 *   2. the sum of the squares of the zones' primaries, which also minimizes the fullest zone;
 *   3. the same sum for the machines;
 *   4. the number of failovers.
 *
 * (1) Single improving failovers do not find the best layout. To move a primary from zone a to
 *     zone c, one shard may have to move from a to b, and another from b to c. The choice is
 *     therefore a minimum-cost flow: shard -> machine -> zone -> sink.
 * (2) Goal 1 conflicts with goal 2 only if some zone must keep half of the primaries, as with two
 *     zones. The cluster can then still be made to survive the loss of a machine.
 * (3) The same host in two zones counts as two machines.
 */
import type { ShardNodes } from '../members.ts';
import type { Location } from '../zones.ts';
import { Arc, send, Vertex } from './flow.ts';

export interface Failover<N> {
  readonly primary: N;
  readonly replica: N;
}

/** The weights of the goals. Each exceeds all that the later goals can add up to. */
const weights = { excess: 1n << 96n, zone: 1n << 64n, machine: 1n << 32n, failover: 1n };

/** Any replica in `shards` may be promoted. Returns the failovers in the order to run them. */
export function planSpread<N extends Location>(shards: readonly ShardNodes<N>[]): Failover<N>[] {
  const network = new Network(losableCount(shards.length));
  const choices = shards.map(({ primary, replicas }) => {
    const source = new Vertex();
    const arcs = [primary, ...replicas].map((node) => {
      const cost = node === primary ? 0n : weights.failover;
      return { node, arc: new Arc(source, network.machine(node), () => cost) };
    });
    send(source, network.sink);
    return arcs;
  });
  const failovers = shards.flatMap(({ primary }, i) =>
    choices[i]
      .filter(({ arc, node }) => arc.flow > 0 && node !== primary)
      .map(({ node }) => ({ primary, replica: node })),
  );
  return inSafeOrder(failovers);
}

/** Returns how many of `count` primaries can fail together while the others remain a majority. */
export function losableCount(count: number): number {
  return Math.floor((count - 1) / 2);
}

/** Returns the primaries of `shards` after `failovers`. */
export function primariesAfter<N>(
  shards: readonly ShardNodes<N>[],
  failovers: readonly Failover<N>[],
): N[] {
  const successors = new Map(failovers.map(({ primary, replica }) => [primary, replica]));
  return shards.map(({ primary }) => successors.get(primary) ?? primary);
}

/** The machines and zones of the flow network. */
class Network {
  readonly sink = new Vertex();
  readonly #zones = new Map<string, Vertex>();
  readonly #machines = new Map<string, Vertex>();
  readonly #losable: number;

  constructor(losable: number) {
    this.#losable = losable;
  }

  machine(location: Location): Vertex {
    const zone = vertexOf(this.#zones, location.zone, {
      to: this.sink,
      costOf: (unit) => squareGrowth(unit) * weights.zone,
    });
    return vertexOf(this.#machines, machineKey(location), {
      to: zone,
      costOf: (unit) =>
        squareGrowth(unit) * weights.machine + (unit > this.#losable ? weights.excess : 0n),
    });
  }
}

/** Creates the vertex and its outgoing arc on first use. */
function vertexOf(all: Map<string, Vertex>, key: string, exit: Pick<Arc, 'to' | 'costOf'>): Vertex {
  const known = all.get(key);
  if (known !== undefined) return known;
  const { from } = new Arc(new Vertex(), exit.to, exit.costOf);
  all.set(key, from);
  return from;
}

/** Returns n² - (n - 1)². */
function squareGrowth(n: number): bigint {
  return BigInt(2 * n - 1);
}

/** See (3). A host contains no space. */
function machineKey({ machine, zone }: Location): string {
  return `${machine} ${zone}`;
}

/**
 * The command can be interrupted at any point, so no zone or machine should be fuller on the way
 * than at the start or the end. The next failover is therefore the one whose target lacks the most
 * primaries. Only an exchange between places that lack none overfills one of them, by one primary.
 */
function inSafeOrder<N extends Location>(failovers: readonly Failover<N>[]): Failover<N>[] {
  const zones = new Map<string, number>();
  const machines = new Map<string, number>();
  const addLack = (node: N, count: number): void => {
    zones.set(node.zone, (zones.get(node.zone) ?? 0) + count);
    machines.set(machineKey(node), (machines.get(machineKey(node)) ?? 0) + count);
  };
  const zoneLack = ({ replica }: Failover<N>): number => zones.get(replica.zone) ?? 0;
  const machineLack = ({ replica }: Failover<N>): number => machines.get(machineKey(replica)) ?? 0;
  for (const { primary, replica } of failovers) {
    addLack(primary, -1);
    addLack(replica, 1);
  }
  const left = [...failovers];
  return failovers.map(() => {
    left.sort((a, b) => zoneLack(b) - zoneLack(a) || machineLack(b) - machineLack(a));
    const [next] = left.splice(0, 1);
    addLack(next.primary, 1);
    addLack(next.replica, -1);
    return next;
  });
}
