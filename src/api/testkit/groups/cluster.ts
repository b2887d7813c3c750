/** A cluster. Every node starts with a complete nodes.conf, so CLUSTER MEET is not needed. */

import { checkNumber } from '../../../host/options/check.ts';
import type { Server } from '../../../server/server.ts';
import { allocate } from '../../../tools/cluster/allocation.ts';
import { type InitialNode, initialNodesText } from '../../../topologies/cluster/initial-nodes.ts';
import type { RunningCluster, StartClusterOptions, WaitOptions } from '../index.ts';
import { electionMs, Group, withPrimaryPassword } from './group.ts';
import { busPortDistance, type GroupHost, type GroupServer, portMax } from './group-host.ts';
import { areShardsInSync, areSlotsServed, ownerOf, rolesOf } from './members.ts';

const primariesMin = 3;
/** Every node connects to every other, so a larger cluster is almost certainly a mistake. */
export const nodesMax = 100;

export async function clusterGroup(
  host: GroupHost,
  options: StartClusterOptions,
): Promise<ClusterGroup> {
  const port = options.port ?? 0;
  const primaries = options.primaries ?? 3;
  const replicas = options.replicas ?? 1;
  const count = primaries * (replicas + 1);
  checkNumber('primaries', primaries, primariesMin, nodesMax);
  checkNumber('replicas', replicas, 0, nodesMax);
  if (count > nodesMax) {
    throw new TypeError(`a cluster can have at most ${nodesMax} nodes, got ${count}`);
  }
  if (port !== 0) checkNumber('port', port, 1, portMax - busPortDistance - count + 1);
  const places = (await host.clusterAddresses(count)).map((at, i) => ({
    ...at,
    id: host.newId('node', i),
    shardId: host.newId('shard', i),
  }));
  const initialNodes = initialNodesOf(places, replicas);
  const directives = { ...withPrimaryPassword(options.directives), 'cluster-enabled': true };
  const specs = initialNodes.map((node) => ({
    at: node,
    directives,
    historyId: node.shardId,
    cluster: { nodesText: initialNodesText(initialNodes, node), busPort: node.busPort },
  }));
  return new ClusterGroup(host, await host.startServers(specs));
}

/**
 * Makes the first nodes primaries and divides the slots among them. The remaining nodes become
 * their replicas.
 */
function initialNodesOf(places: readonly InitialNode[], replicas: number): readonly InitialNode[] {
  const { assignments, shares } = allocate(places, replicas);
  const primaries = shares.map(({ node, first, last }) => ({
    ...node,
    slots: [first, last] as const,
  }));
  const followers = assignments.map(({ replica, primary }) => ({
    ...replica,
    shardId: primary.shardId,
    primaryId: primary.id,
  }));
  return [...primaries, ...followers];
}

/** A group whose clients take all its nodes as seeds. */
export abstract class SeededGroup extends Group {
  get ioredis(): RunningCluster['ioredis'] {
    return this.nodes.map(({ ioredis }) => ioredis);
  }

  get nodeRedis(): RunningCluster['nodeRedis'] {
    const rootNodes = this.nodes.map(({ nodeRedis }) => nodeRedis);
    const { password } = this.nodes[0];
    return password === undefined ? { rootNodes } : { rootNodes, defaults: { password } };
  }
}

class ClusterGroup extends SeededGroup implements RunningCluster {
  protected get isFormed(): boolean {
    return this.nodes.every(({ server }) => knowsLayout(server));
  }

  get failoverMs(): number | undefined {
    const timeoutMs = this.nodes[0].server.config.integer('cluster-node-timeout');
    return this.replicas.length > 0 ? 2 * timeoutMs + electionMs : undefined;
  }

  get primaries(): readonly GroupServer[] {
    return rolesOf(this.nodes).primaries;
  }

  get replicas(): readonly GroupServer[] {
    return rolesOf(this.nodes).replicas;
  }

  waitForClusterOk(options?: WaitOptions): Promise<void> {
    const what = 'the cluster does not serve all slots';
    return this.until(() => areSlotsServed(this.nodes), what, options);
  }

  waitForReplicas(options?: WaitOptions): Promise<void> {
    return this.until(() => areShardsInSync(this.nodes), 'the replicas are not in sync', options);
  }

  primaryOf(key: string | Uint8Array): GroupServer {
    return ownerOf(this.nodes, key);
  }
}

/** Returns true if the node sees all slots served, and lists all replicas to its clients. */
function knowsLayout(server: Server): boolean {
  const { cluster } = server.cluster ?? {};
  if (cluster?.health.isOk !== true) return false;
  if (server.replication.link === undefined && !cluster.myself.isPrimary) return false;
  const others = cluster.members.all.filter((node) => node !== cluster.myself);
  return others.every((node) => node.isPrimary || node.offset > 0);
}
