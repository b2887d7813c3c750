/** The console's view of a standalone server, a cluster node or a Raft member. */
import type { Cluster } from '../../../topologies/cluster/cluster.ts';
import { type ClusterNode, nodeFlags } from '../../../topologies/cluster/node.ts';
import type { ObservedEvent } from '../journal/timeline.ts';
import type { DataServer } from './host.ts';
import { raftLagBytes, raftTopology } from './raft-subject.ts';
import type { NodeAddress } from './remote-nodes.ts';
import { shardTopology } from './shard-subject.ts';
import {
  endpointText,
  type KnownNode,
  type KnownTopology,
  type NodeMetrics,
  type SlotMove,
  type SlotRange,
  type Subject,
} from './subject.ts';

export function serverSubject(
  server: DataServer,
  journal: () => readonly ObservedEvent[],
): Subject {
  return {
    figures: () => metricsOf(server),
    journal,
    knownTopology: (here) => {
      const { cluster, raft, shard } = server;
      if (raft !== undefined) {
        const group = raftTopology(raft.status, here);
        return shard?.state === undefined ? group : shardTopology(group, shard.state);
      }
      return cluster === undefined
        ? standaloneTopology(server, here)
        : clusterOf(cluster.cluster, here, server.config.bool('tls-cluster'));
    },
  };
}

function metricsOf({ memory, raft, replication }: DataServer): NodeMetrics {
  const { link, offset, replicas } = replication;
  let lagBytes = Number.NaN;
  if (raft !== undefined) lagBytes = raftLagBytes(raft.status);
  else if (link === undefined) {
    for (const { ackOffset, isOnline } of replicas.all()) {
      if (isOnline) lagBytes = Math.max(Number.isNaN(lagBytes) ? 0 : lagBytes, offset - ackOffset);
    }
  } else if (link.state === 'connected') lagBytes = link.readOffset - offset;
  return { memoryBytes: memory.usedBytes, lagBytes };
}

/** Returns the topology of a standalone server: itself, its primary and its replicas. */
function standaloneTopology(
  { config, engine, replication }: DataServer,
  endpoint: NodeAddress,
): KnownTopology {
  const { link, offset, replicas } = replication;
  const id = endpointText(endpoint);
  const primary = link === undefined ? undefined : { host: link.host, port: link.port };
  const here: KnownNode = {
    id,
    endpoint,
    offset,
    slots: [],
    isHere: true,
    role: link === undefined ? 'primary' : 'replica',
    primary: primary === undefined ? null : endpointText(primary),
    lag: link === undefined || link.state !== 'connected' ? null : link.readOffset - offset,
    state: engine.isLoading || link?.isSyncing === true ? 'loading' : 'online',
  };
  const nodes = [here];
  if (link !== undefined && primary !== undefined) {
    nodes.unshift({
      id: endpointText(primary),
      endpoint: primary,
      role: 'primary',
      primary: null,
      offset: null,
      lag: null,
      slots: [],
      isHere: false,
      state: link.state === 'connected' || link.isSyncing ? 'online' : 'suspected',
    });
  }
  for (const { ackOffset, host, isOnline, port } of replicas.all()) {
    const at = { host, port };
    nodes.push({
      id: endpointText(at),
      endpoint: at,
      role: 'replica',
      primary: id,
      slots: [],
      isHere: false,
      offset: isOnline ? ackOffset : null,
      lag: isOnline ? Math.max(0, offset - ackOffset) : null,
      state: isOnline ? 'online' : 'loading',
    });
  }
  const host = config.text('replica-announce-ip') || hostOf(link?.session.carrier.localAddress);
  const port = config.integer('replica-announce-port') || endpoint.port;
  const hereThere = endpointText({ host, port });
  const askAlso = primary === undefined ? undefined : endpointText(primary);
  return { kind: 'server', nodes, moves: [], askAlso, hereThere, names: new Map() };
}

function hostOf(address = ''): string {
  return address.slice(0, Math.max(0, address.lastIndexOf(':'))).replace(/[[\]]/g, '');
}

function clusterOf(cluster: Cluster, here: NodeAddress, isTls: boolean): KnownTopology {
  const { dataState, members, myself } = cluster;
  const offsetOf = (node: ClusterNode): number =>
    node === myself ? dataState.offset : node.offset;
  const nodes = members.all
    .filter(({ isInHandshake }) => !isInHandshake)
    .map((node): KnownNode => {
      const { address, id, primary } = node;
      const offset = offsetOf(node);
      const port = isTls && address.tlsPort !== 0 ? address.tlsPort : address.port;
      const lag = primary === undefined ? null : Math.max(0, offsetOf(primary) - offset);
      return {
        id,
        offset,
        lag,
        slots: node.slots.ranges(),
        isHere: node === myself,
        endpoint: address.host === '' ? here : { host: address.host, port },
        aliases: [address.host, node.hostname].flatMap((host) =>
          [address.port, address.tlsPort].flatMap((one) => (host && one ? `${host}:${one}` : [])),
        ),
        role: node.isReplica ? 'replica' : 'primary',
        primary: primary?.id ?? null,
        state: stateOf(node, offset),
      };
    });
  const moves = movesOf(cluster);
  const names = new Map(nodes.map(({ id, endpoint }) => [id, endpointText(endpoint)]));
  return { kind: 'cluster', nodes, moves, askAlso: undefined, hereThere: '', names };
}

function stateOf(node: ClusterNode, offset: number): KnownNode['state'] {
  if (node.hasFailed) return 'failed';
  if (node.is(nodeFlags.suspected)) return 'suspected';
  return node.isReplica && offset === 0 ? 'loading' : 'online';
}

/** Returns the slot migrations in which this node takes part. */
function movesOf({ myself, slotMigrations, slots }: Cluster): SlotMove[] {
  const moves: SlotMove[] = slotMigrations.jobs
    .filter(({ isRunning }) => isRunning)
    .map(({ ranges, sourceId, targetId }) => ({
      from: sourceId,
      to: targetId,
      slots: ranges,
      done: null,
    }));
  const others = new Set([...slots.migratingTo.values(), ...slots.importingFrom.values()]);
  for (const { id } of others) {
    const leaving = rangesTo(slots.migratingTo, id);
    const coming = rangesTo(slots.importingFrom, id);
    if (leaving.length > 0) moves.push({ from: myself.id, to: id, slots: leaving, done: null });
    if (coming.length > 0) moves.push({ from: id, to: myself.id, slots: coming, done: null });
  }
  return moves;
}

function rangesTo(moves: ReadonlyMap<number, ClusterNode>, id: string): SlotRange[] {
  const slots = [...moves].filter(([, node]) => node.id === id).map(([slot]) => slot);
  const ranges: [number, number][] = [];
  for (const slot of slots.sort((one, other) => one - other)) {
    const last = ranges.at(-1);
    if (last?.[1] === slot - 1) last[1] = slot;
    else ranges.push([slot, slot]);
  }
  return ranges;
}
