/** What the console needs to know about its node, which differs between kinds of node. */
import type { ObservedEvent } from '../journal/timeline.ts';
import type { NodeAddress } from './remote-nodes.ts';

export type SlotRange = readonly [from: number, to: number];

/** This node's view of a node in the topology. */
export interface KnownNode {
  readonly id: string;
  readonly endpoint: NodeAddress;
  readonly role: 'primary' | 'replica' | 'sentinel';
  /** The ID of its primary. */
  readonly primary: string | null;
  readonly offset: number | null;
  readonly lag: number | null;
  readonly state: 'online' | 'loading' | 'suspected' | 'failed';
  readonly slots: readonly SlotRange[];
  readonly isHere: boolean;
}

/** A slot migration. `from` and `to` are node IDs. */
export interface SlotMove {
  readonly from: string;
  readonly to: string;
  readonly slots: readonly SlotRange[];
  readonly done: number | null;
}

export interface KnownTopology {
  readonly kind: 'server' | 'cluster' | 'sentinel';
  readonly nodes: readonly KnownNode[];
  readonly moves: readonly SlotMove[];
  /** The ID of a node that can report more nodes. On a replica, this is its primary. */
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
  /** `here` is this node's address as the user reaches it. */
  readonly knownTopology: (here: NodeAddress) => KnownTopology;
  /** Returns this node's failover journal. */
  readonly journal: () => readonly ObservedEvent[];
}

export function endpointText({ host, port }: NodeAddress): string {
  return host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`;
}
