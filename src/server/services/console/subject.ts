/**
 * Defines `Subject`, through which the console reads the metrics, topology and failover journal of
 * the node that it runs in. Servers and Sentinels implement it differently.
 */
import type { ObservedEvent } from '../journal/timeline.ts';
import type { NodeAddress } from './remote-nodes.ts';

export type SlotRange = readonly [from: number, to: number];

/** This node's view of a node in the topology. */
export interface KnownNode {
  readonly id: string;
  readonly endpoint: NodeAddress;
  /** The other addresses by which a redirection may name the node. */
  readonly aliases?: readonly string[];
  readonly role: 'primary' | 'replica' | 'sentinel';
  /** The ID of the node's primary. */
  readonly primary: string | null;
  readonly offset: number | null;
  readonly lag: number | null;
  readonly state: 'online' | 'loading' | 'suspected' | 'failed';
  readonly slots: readonly SlotRange[];
  readonly isHere: boolean;
  /** Set in a Raft group. `stopRisk` says why the member is not safe to stop. */
  readonly member?: { readonly role: string; readonly stopRisk: string | null };
}

/** A slot migration. `from` and `to` are node IDs. */
export interface SlotMove {
  readonly from: string;
  readonly to: string;
  readonly slots: readonly SlotRange[];
  readonly done: number | null;
}

export interface KnownTopology {
  readonly kind: 'server' | 'cluster' | 'sentinel' | 'raft';
  /** Set in a Raft group, also in a shard. `problem` says why commands cannot run. */
  readonly group?: { readonly term: number; readonly problem: string | null };
  readonly nodes: readonly KnownNode[];
  readonly moves: readonly SlotMove[];
  /**
   * The ID of a node whose list of replicas the console reads, in order to discover more nodes. On
   * a replica outside cluster mode, this is the replica's primary.
   */
  readonly askAlso: string | undefined;
  /** This node's address as the `askAlso` node knows it. */
  readonly hereThere: string;
  /** Maps other node identifiers, such as run IDs, to addresses. */
  readonly names: ReadonlyMap<string, string>;
}

/** Metrics that depend on the kind of node; NaN if not applicable. */
export interface NodeMetrics {
  readonly memoryBytes: number;
  readonly lagBytes: number;
}

export interface Subject {
  readonly figures: () => NodeMetrics;
  /** Returns the topology as this node knows it. The user reaches this node at `here`. */
  readonly knownTopology: (here: NodeAddress) => KnownTopology;
  /** Returns this node's failover journal. */
  readonly journal: () => readonly ObservedEvent[];
}

/** The `host` of a server without a TCP port is the path of its socket. */
export function endpointText({ host, port }: NodeAddress): string {
  if (port === 0 && /^[/\\]/.test(host)) return host;
  return host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`;
}
